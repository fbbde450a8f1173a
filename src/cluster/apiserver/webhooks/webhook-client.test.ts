import { afterEach, beforeEach, expect, test } from 'vitest';
import { systemClock } from '../../../core/base/clock.ts';
import { createMemoryStore } from '../../storage/memory-store.ts';
import { startWebhookServer, type WebhookServer } from '../testing/webhook-server.ts';
import { createWebhookClient } from './webhook-client.ts';

let server: WebhookServer;
const paths: string[] = [];

beforeEach(async () => {
  paths.length = 0;
  server = await startWebhookServer((_, path) => {
    paths.push(path);
    return { allowed: true };
  });
});
afterEach(() => server.stop());

function call(
  config: { url: string; caBundle?: string },
  moreAuthorities?: () => string,
): Promise<unknown> {
  const dialNode = () => {
    throw new Error('there are no nodes');
  };
  const network = { store: createMemoryStore(), dialNode, moreAuthorities };
  const client = createWebhookClient({ ...network, clock: systemClock });
  const review = { request: { uid: 'u' } };
  return client.call({ config, review, timeoutMs: 10_000, signal: new AbortController().signal });
}

const allowed = { response: { uid: 'u', allowed: true } };

test("API-930: caBundle may be the webhook's own serving certificate", async () => {
  const { url } = server.clientConfig();
  expect(await call({ url, caBundle: server.ownBundle })).toMatchObject(allowed);
});

test("API-930: only certificates signed by the caBundle are trusted, and only if they match the webhook's host name", async () => {
  const other = await startWebhookServer(() => undefined, ['other.example.com']);
  const { url } = server.clientConfig();
  const refused = 'tls: failed to verify certificate: x509: ';
  await expect(call({ url, caBundle: other.caBundle })).rejects.toThrow(
    `${refused}certificate signed by unknown authority`,
  );
  await expect(call(other.clientConfig())).rejects.toThrow(refused);
  await other.stop();
});

test('API-930: without a bundle the CAs of the machine are trusted', async () => {
  const { url, caBundle } = server.clientConfig();
  const ca = Buffer.from(caBundle, 'base64').toString();
  expect(await call({ url }, () => ca)).toMatchObject(allowed);
  await expect(call({ url }, () => '')).rejects.toThrow('tls: failed to verify certificate');
  await expect(call({ url })).rejects.toThrow('tls: failed to verify certificate');
});

test("API-930: duplicate and trailing slashes are removed from a webhook's path before the call", async () => {
  for (const path of ['//a//b/', '/', '/a%20b']) await call(server.clientConfig(path));
  expect(paths).toEqual(['/a/b', '/', '/a%20b']);
});
