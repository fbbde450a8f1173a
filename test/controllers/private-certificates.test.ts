// The error for a storage server with a private CA names the variable that trusts it.
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { issueServer, makeAuthority } from '../../src/core/pki/certificate-authority.ts';
import { operationContextOf } from '../../src/core/volume-copy/operation-context.ts';
import { openLocation } from '../../src/tools/backup/storage/open-location.ts';

async function startServer(): Promise<string> {
  const nowMs = Date.now();
  const ca = makeAuthority(nowMs, 'private');
  const { certificate: cert, key } = issueServer(ca, { names: ['127.0.0.1'], nowMs });
  const server = createServer({ cert, key }, (_, response) => response.writeHead(403).end());
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function list(location: string, variables: Record<string, string>) {
  const environment = { PATH: process.env['PATH'], ...variables };
  const work = operationContextOf({ timeoutMs: 15_000 });
  return await (await openLocation(location, environment, work)).place.list();
}

test('S3 is trusted with NODE_EXTRA_CA_CERTS', async () => {
  const keys = { AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test' };
  const listing = list('s3://bucket/prod', { ...keys, AWS_ENDPOINT_URL: await startServer() });
  await expect(listing).rejects.toHaveProperty(
    'action',
    expect.stringContaining('NODE_EXTRA_CA_CERTS'),
  );
});

test.skipIf(spawnSync('restic', ['version']).status !== 0)(
  'restic is trusted with RESTIC_CACERT',
  async () => {
    const listing = list(`restic:rest:${await startServer()}/prod`, { RESTIC_PASSWORD: 'test' });
    await expect(listing).rejects.toHaveProperty(
      'action',
      expect.stringContaining('RESTIC_CACERT'),
    );
  },
  60_000,
);
