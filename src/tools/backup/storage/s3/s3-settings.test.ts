// Credentials from profiles and web identity, against an STS and an S3 server on loopback.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { startS3Server, type S3Server } from '../../testing/s3-server.ts';
import { startStsServer, type StsServer } from '../../testing/sts-server.ts';
import { s3Client } from './s3-client.ts';
import { s3Settings } from './s3-settings.ts';

const ROLE = 'arn:aws:iam::123456789012:role/backup';
let home: string;
let s3: S3Server;
let base: Record<string, string>;
let sts: StsServer;

beforeEach(async () => {
  home = mkdtempSync(join(tmpdir(), 'ordinal-aws-'));
  mkdirSync(join(home, '.aws'));
  s3 = await startS3Server('bucket');
  sts = await startStsServer(s3);
  base = { HOME: home, ...sts.environment };
  // The SDK also reads the variables of the process.
  for (const [name, value] of Object.entries(base)) vi.stubEnv(name, value);
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await sts.stop();
  await s3.stop();
  rmSync(home, { recursive: true });
});

async function uploadTwice(environment: Record<string, string>) {
  const settings = await s3Settings({ ...base, ...environment });
  const client = s3Client('bucket', settings);
  for (const key of ['one', 'two']) await client.put(key, Buffer.from(key));
  expect(s3.uploads.splice(0)).toEqual(['one', 'two']);
  return settings;
}

function webIdentity(token: string) {
  writeFileSync(join(home, 'token'), token);
  return { AWS_ROLE_ARN: ROLE, AWS_WEB_IDENTITY_TOKEN_FILE: join(home, 'token') };
}

it('a profile provides keys and the region, or a role to assume', async () => {
  const secret = s3.environment['AWS_SECRET_ACCESS_KEY'];
  const keys = `[default]\naws_access_key_id = me\naws_secret_access_key = ${secret}\n`;
  writeFileSync(join(home, '.aws/credentials'), keys);
  const role = `[profile nightly]\nrole_arn = ${ROLE}\nsource_profile = default\n`;
  writeFileSync(join(home, '.aws/config'), `[default]\nregion = eu-north-1\n${role}`);
  expect(await uploadTwice({})).toMatchObject({ region: 'eu-north-1' });
  expect(sts.requests).toEqual([]);
  await uploadTwice({ AWS_PROFILE: 'nightly' });
  expect(sts.requests.map((query) => query.get('Action'))).toEqual(['AssumeRole']);
});

it('with keys in the environment, requests are signed for the region of the profile', async () => {
  const config = '[default]\r\nregion = eu-north-1\r\n[profile far]\r\nregion = ap-south-1\r\n';
  writeFileSync(join(home, '.aws/config'), config);
  const { AWS_REGION: _, ...keys } = s3.environment;
  const regionWith = async (variables: Record<string, string>) => {
    let region: string | undefined;
    s3.refuse = ({ headers }) => void (region = headers.authorization?.split('/')[2]);
    await uploadTwice({ ...keys, ...variables });
    return region;
  };
  expect(await regionWith({})).toBe('eu-north-1');
  expect(await regionWith({ AWS_PROFILE: 'far' })).toBe('ap-south-1');
  expect(await regionWith({ AWS_PROFILE: 'far', AWS_DEFAULT_REGION: 'auto' })).toBe('auto');
});

it("a profile's S3 endpoint under services takes precedence over its general endpoint", async () => {
  const endpoint = s3.environment['AWS_ENDPOINT_URL'];
  const profile = `[default]\nservices = own\nendpoint_url = ${base['AWS_ENDPOINT_URL_STS']}\n`;
  const services = `[services own]\ns3 =\n  endpoint_url = ${endpoint}\n`;
  writeFileSync(join(home, '.aws/config'), profile + services);
  expect(await s3Settings({ HOME: home })).toMatchObject({ endpoint });
});

it('a web identity token is exchanged once, and again before the credentials expire', async () => {
  await uploadTwice(webIdentity('jwt'));
  expect(
    sts.requests.map((query) => [query.get('RoleArn'), query.get('WebIdentityToken')]),
  ).toEqual([[ROLE, 'jwt']]);
  sts.lifetimeMs = 30_000;
  await uploadTwice(webIdentity('jwt'));
  expect(sts.requests).toHaveLength(3);
});

it('missing or rejected credentials are reported in the error', async () => {
  await expect(uploadTwice({})).rejects.toThrow('there are no credentials for S3');
  await expect(uploadTwice({ AWS_PROFILE: 'typo' })).rejects.toThrow('profile typo does not exist');
  await expect(uploadTwice(webIdentity('expired'))).rejects.toThrow(`${ROLE}: token expired`);
});
