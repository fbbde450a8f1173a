// A start that completes after its ready message: no client may notice that.
import { Resolver } from 'node:dns/promises';
import { setImmediate } from 'node:timers/promises';
import { afterEach, expect, test } from 'vitest';
import { DEFAULT_VERSION } from '../api/emulated-version.ts';
import { customResourceDefinitions } from '../api/other-resources.ts';
import { systemClock } from '../base/clock.ts';
import { silentLogger } from '../base/logger.ts';
import { systemRandom } from '../base/random.ts';
import { createHttpTransport } from '../client/connection/http-transport.ts';
import { createClient } from '../client/create-client.ts';
import { createMemoryStore } from '../storage/memory-store.ts';
import type { EmbeddedOptions } from './embedded-options.ts';
import { startEmbedded, type Embedded } from './embedded.ts';
import { withoutNodes } from './without-nodes.ts';

const DEFINITION = { name: 'ordinalsets.apps.ordinal.dev' };

let embedded: Embedded;
afterEach(() => embedded.stop());

async function start(more: Partial<EmbeddedOptions> = {}): Promise<void> {
  const listeners = [{ address: '127.0.0.1', port: 0 }];
  embedded = await startEmbedded({
    ...withoutNodes(),
    clock: systemClock,
    random: systemRandom,
    logger: silentLogger,
    store: createMemoryStore(),
    listen: { host: '127.0.0.1', port: 0 },
    dns: { listeners, forwarder: undefined, podAddress: '127.0.0.1' },
    controllers: new Set(['ordinalset']),
    featureGates: new Map(),
    emulatedVersion: DEFAULT_VERSION,
    completesLater: true,
    ...more,
  });
}

test('the first request finds the CRDs', async () => {
  await start();
  const inProcess = embedded.client.resource(customResourceDefinitions);
  expect((await inProcess.list()).items).toEqual([]);

  const { server, certificates } = embedded;
  const tools = { userAgent: 'test', clock: systemClock, logger: silentLogger };
  const login = { server, ca: certificates.ca, token: certificates.adminToken };
  const transport = createHttpTransport({ ...login, ...tools });
  const definitions = createClient(transport).resource(customResourceDefinitions);
  expect((await definitions.get(DEFINITION)).metadata).toMatchObject(DEFINITION);
  await transport.close();
});

test('a DNS query waits for the Services', async () => {
  await start();
  const resolver = new Resolver({ timeout: 60_000, tries: 1 });
  resolver.setServers([`127.0.0.1:${embedded.dnsPorts[0]}`]);
  const answer = resolver.resolve4('kubernetes.default.svc.cluster.local');
  // The server reads the query in the next turn of the event loop.
  await setImmediate();
  await setImmediate();
  await embedded.prepare();
  expect(await answer).toEqual(['10.96.0.1']);
});

test('a store that has data is complete when the start returns', async () => {
  const store = createMemoryStore();
  await store.start();
  await store.put('/other', () => Buffer.from('{}'));
  await start({ store: Object.assign(store, { start: async () => {} }) });
  const definition = await embedded.client.resource(customResourceDefinitions).get(DEFINITION);
  expect(definition.metadata).toMatchObject(DEFINITION);
});

test('a container runtime that does not work fails the start', async () => {
  const runtime = { start: () => Promise.reject(new Error('no bridge')) };
  const nodes = [{ name: 'a', runtime, stateDir: '/nowhere', address: '127.0.0.1' }];
  await expect(start({ nodes: nodes as never })).rejects.toThrow('no bridge');
});
