// A member moves to another node with its volume, after a restore has chosen its helper's node.
import { createClient, restore } from 'ordinalset';
import { expect } from 'vitest';
import { TIMEOUT } from './backups.ts';
import { counted } from './scenario-ledger.ts';
import type { Scenario, Stage } from './scenario.ts';

async function moveMember({ namespace, db }: Stage): Promise<void> {
  const nodeOfMember = () => namespace.pod('db-0')?.spec?.nodeName;
  const node = nodeOfMember()!;
  await namespace.kubectl('cordon', node);
  try {
    await namespace.deletePod('db-0');
    await namespace.until('db-0 has another node', () => (nodeOfMember() ?? node) !== node);
    await db.running([0]);
  } finally {
    await namespace.kubectl('uncordon', node);
  }
}

export const movedMemberScenario: Scenario = {
  name: 'moved-member',
  needsRealCluster: true,
  runsAlone: true,
  profiles: ['placed'],
  images: ['node'],
  async run(stage) {
    const { cluster, namespace, db, location } = stage;
    await db.start(1);
    const saved = db.copyIn(namespace);
    await namespace.ordinal('backup', location, db.word, ...TIMEOUT);
    await db.writeData([0]);

    const { transport } = cluster.api.client;
    let moved: Promise<void> | undefined;
    const client = createClient({
      async request(request) {
        if (request.method === 'POST' && request.path.endsWith('/jobs'))
          await (moved ??= moveMember(stage));
        return await transport.request(request);
      },
      watch: (request, handler) => transport.watch(request, handler),
      close: async () => {},
    });
    const opened = { client, connection: cluster.api.connection, namespace: namespace.name };
    const set = db.word;
    const options = { from: location, set, inPlace: true, minReadyMs: 1000, timeoutMs: 180_000 };
    await counted('the restore', () => restore(opened, options));
    expect(moved).toBeDefined();
    await saved.running([0]);
    await saved.expectData([0]);
  },
};
