// The scenario of the MongoDB operator, with real members.
import { connectToPod } from 'ordinalset';
import { expect } from 'vitest';
import { PORT } from '../../operators/mongodb/names.ts';
import { Database } from '../databases/mongodb/world.ts';
import { placement } from './profiles.ts';
import type { Scenario } from './scenario.ts';
import type { TestNamespace } from './test-namespace.ts';

export const ARGS = [
  '--wiredTigerCacheSizeGB=0.25',
  '--setParameter=shutdownTimeoutMillisForSignaledShutdown=500',
  '--setParameter=diagnosticDataCollectionEnabled=false',
  // By default, each backup would copy 200 MiB of empty journal.
  '--wiredTigerEngineConfigString=log=(file_max=1MB,prealloc=false)',
];

/** The MongoDB `shop` of a namespace. It does not exist yet. */
export function mongodbIn(
  namespace: TestNamespace,
  pod: object = {},
  container: object = {},
): Database {
  const { cluster } = namespace;
  const resources = { requests: { cpu: '20m' }, limits: { cpu: '1', memory: '1Gi' } };
  const labels = { 'databases.ordinal.dev/mongodb': 'shop' };
  const containers = [{ name: 'mongod', resources, ...container }];
  const template = { spec: { ...placement(namespace.profile, labels), ...pod, containers } };
  return new Database(
    {
      plane: cluster.api,
      pollMs: 500,
      spec: { storage: '2Gi', args: ARGS, template },
      connect: (name, pod, signal) =>
        connectToPod(cluster.api.connection, { namespace: name, pod, port: PORT, signal }),
    },
    namespace.name,
  );
}

export async function startMongodb(namespace: TestNamespace): Promise<Database> {
  const shop = await mongodbIn(namespace).create({ members: 3 });
  await namespace.until('three members are ready', () => {
    return namespace.set('shop')?.status?.readyReplicas === 3;
  });
  return shop;
}

export const mongodbScenario: Scenario = {
  name: 'mongodb',
  runsAlone: true,
  images: ['mongodb'],
  async run({ cluster, namespace, together }) {
    const shop = await startMongodb(namespace);
    const { primary } = await shop.ready();
    await shop.at(primary, (run) => shop.insert(run, -1));

    const stopWriting = await shop.write();
    let acknowledged: number[];
    try {
      await shop.change({ args: [...ARGS, '--slowms=200'] });
      await namespace.until('the update has begun', () => namespace.stops.length > 0);
      await together('restart', async () => await cluster.restartController?.());
      await namespace.until('the last member is replaced', () => namespace.stops.length === 3);
      await shop.ready();
    } finally {
      acknowledged = await stopWriting();
    }
    expect(namespace.stops.at(-1)?.pod).toBe(primary);
    expect(namespace.stops.map(({ ready }) => ready.length)).toEqual([2, 2, 2]);
    expect(acknowledged.length).toBeGreaterThan(0);
    const rows = new Set(await shop.rows());
    expect([-1, ...acknowledged].filter((id) => !rows.has(id))).toEqual([]);
  },
};
