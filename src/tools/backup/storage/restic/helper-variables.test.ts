import { existsSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { statusError } from '../../../../core/api/meta/status-error.ts';
import type { Client } from '../../../../core/client/client.ts';
import { operationContextOf } from '../../../../core/volume-copy/operation-context.ts';
import { startS3Server } from '../../testing/s3-server.ts';
import { startStsServer } from '../../testing/sts-server.ts';
import { withInlinedFileContents, withTemporaryCredentialFiles } from './file-variables.ts';
import { helperVariables } from './helper-variables.ts';

/** `existing` is the kind of the object `ordinal-restic` that the namespace has. */
function variablesFor(
  base: string,
  environment: Record<string, string>,
  { existing = '', shareCredentials = false } = {},
) {
  const resource = ({ kind }: { kind: string }) => ({
    get: () =>
      kind === existing ? Promise.resolve({}) : Promise.reject(statusError('NotFound', kind)),
  });
  const location = {
    base,
    environment,
    work: operationContextOf({ shareCredentials }),
    keyOf: () => 'key',
  };
  return helperVariables(location, {
    client: { resource } as unknown as Client,
    namespace: 'shop',
    owner: 'shop',
  });
}

test('scoped STS credentials use the AWS partition of the bucket, and include their expiry time', async () => {
  const s3 = await startS3Server('bucket');
  const sts = await startStsServer(s3);
  onTestFinished(() => sts.stop().then(() => s3.stop()));
  const environment = { ...s3.environment, ...sts.environment };
  const { variables } = await variablesFor('s3:s3.us-gov-west-1.amazonaws.com/bucket', environment);
  expect(sts.requests[0]?.get('Policy')).toContain('arn:aws-us-gov:s3:::bucket/volumes-shop/*');
  expect(Date.parse(variables['AWS_CREDENTIAL_EXPIRATION']!)).toBeGreaterThan(0);
});

test('secrets are passed on only with --share-credentials, which overrides the ServiceAccount', async () => {
  const own = {
    GOOGLE_APPLICATION_CREDENTIALS: '{"key": "secret"}',
    RESTIC_TLS_CLIENT_CERT: '-----BEGIN secret',
    HTTPS_PROXY: 'http://me:secret@proxy',
  };
  const given = (shareCredentials: boolean) =>
    variablesFor(
      'gs:bucket:/',
      { ...own, KUBERNETES_SERVICE_HOST: 'api' },
      { existing: 'ServiceAccount', shareCredentials },
    );
  expect(JSON.stringify((await given(false)).variables)).not.toContain('secret');
  expect((await given(true)).variables).toMatchObject(own);
});

test('--share-credentials cannot share a workload identity, so the advice is to create the ServiceAccount', async () => {
  const { advice } = await variablesFor(
    'azure:c:/',
    { AZURE_CLIENT_ID: 'id' },
    { shareCredentials: true },
  );
  expect(advice).toContain('create the ServiceAccount ordinal-restic');
});

test('inline CA contents become a temporary file, and a list of CA files is joined into one inline value', async () => {
  const pem = '-----BEGIN CERTIFICATE-----';
  const path = await withTemporaryCredentialFiles(
    { RESTIC_CACERT: pem },
    async ({ RESTIC_CACERT: file = '' }) => {
      expect(await withInlinedFileContents({ RESTIC_CACERT: `${file},${file}` })).toEqual({
        RESTIC_CACERT: `${pem}\n${pem}`,
      });
      return file;
    },
  );
  expect(existsSync(path)).toBe(false);
});
