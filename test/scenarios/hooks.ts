// Scenarios of hooks. Each hook waits for a file, so that the scenario decides when it succeeds.
import { expect } from 'vitest';
import { onNode } from './profiles.ts';
import type { Scenario } from './scenario.ts';
import type { TestSet } from './test-set.ts';

/** Only the container `main` mounts `/data`, so the hook fails in any other. */
const waitingHook = (name: string) => ({
  command: [
    'sh',
    '-ec',
    `echo >>/data/${name}-calls; until [ -e /data/${name}-done ]; do sleep 1; done`,
  ],
});

async function called(db: TestSet, ordinal: number, hook: string, times = 1): Promise<void> {
  await db.namespace.until(`${hook} is called in ${db.podName(ordinal)} (${times})`, async () => {
    // The file is missing before the first call, and a kubelet that has just started refuses exec.
    const calls = await db.shell(ordinal, `wc -l </data/${hook}-calls`).catch(() => 0);
    return Number(calls) >= times;
  });
}

/** The member may be deleted before the command returns, so its result says nothing. */
async function finish(db: TestSet, ordinal: number, hook: string): Promise<void> {
  await db.namespace.until(`${hook} may finish`, async () => {
    const touched = await db.shell(ordinal, `touch /data/${hook}-done`).catch(() => undefined);
    return touched !== undefined || db.stops.includes(db.podName(ordinal));
  });
}

const LEADING = {
  leader: { selector: { matchLabels: { role: 'primary' } } },
  hooks: { handOver: waitingHook('hand-over') },
};

const LEAVING = {
  hooks: { leave: waitingHook('leave') },
  persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
};

export const hookScenarios: readonly Scenario[] = [
  {
    name: 'join-and-leave',
    rows: ['Decommission a member before it is removed'],
    async run({ cluster, db, namespace }) {
      const join = { command: ['sh', '-c', 'touch /data/joined'] };
      const spec = { ...LEAVING, hooks: { ...LEAVING.hooks, join } };
      await db.start(2, { spec, moreContainers: [{ name: 'exporter' }] });
      await namespace.until(
        'both have joined',
        () => namespace.set('db')?.status?.members === '0-1',
      );
      await db.shell(1, 'test -e /data/joined');
      const before = db.identities([0, 1]);

      await db.apply({ spec: { replicas: 1 } });
      await called(db, 1, 'leave');
      if (cluster.restartController) {
        await cluster.restartController();
        await called(db, 1, 'leave', 2);
      }
      expect(db.identities([0, 1])).toEqual(before);

      await finish(db, 1, 'leave');
      await db.settled([0]);
      await namespace.until('its PVC is deleted', () => !namespace.claim('data-db-1'));
      expect(db.identities([0])).toEqual(before.slice(0, 1));
    },
  },
  {
    name: 'leader',
    rows: ['Update the leader last'],
    async run({ cluster, db, namespace }) {
      await db.start(2, { spec: LEADING });
      // Without a leader, the highest ordinal would be updated first.
      await namespace.kubectl('label', 'pod', 'db-1', 'role=primary');
      const before = db.identities([1]);
      await db.apply({ version: '2' });
      await called(db, 1, 'hand-over');
      await cluster.restartController?.();
      expect(await db.versions([0, 1])).toEqual(['2', '1']);
      expect(db.identities([1])).toEqual(before);

      await namespace.kubectl('label', 'pod', 'db-0', 'role=primary');
      await finish(db, 1, 'hand-over');
      await db.settled([0, 1]);
      expect(await db.versions([0, 1])).toEqual(['2', '2']);
      expect(db.stops).toEqual(['db-0', 'db-1']);
    },
  },
  {
    name: 'verify',
    rows: ['Check each updated member'],
    async run({ cluster, db }) {
      const verify = { command: ['test', '-e', '/data/verified'] };
      await db.start(2, { spec: { hooks: { verify } } });
      await db.progress('Complete');
      await db.shell(0, 'touch /data/verified');
      const untouched = db.identities([0]);
      await db.apply({ version: '2' });
      await db.progress('VerifyFailed');
      await cluster.restartController?.();
      expect(await db.versions([0, 1])).toEqual(['1', '2']);
      expect(db.identities([0])).toEqual(untouched);

      await db.shell(1, 'touch /data/verified');
      await db.settled([0, 1]);
      expect(await db.versions([0, 1])).toEqual(['2', '2']);
    },
  },
  {
    name: 'drain-leader',
    rows: ['Switch over before a drain evicts the leader'],
    runsAlone: true,
    async run({ cluster, db, namespace, together, afterwards }) {
      const [, , , drained = ''] = cluster.nodes;
      const overrides = [0, 1].map((ordinal) => ({
        ordinals: [ordinal],
        template: { spec: onNode(cluster.nodes[2 + ordinal]) },
      }));
      await db.start(2, { spec: { ...LEADING, overrides } });
      await namespace.kubectl('label', 'pod', 'db-1', 'role=primary');
      await namespace.until('the leader is protected', async () =>
        (await namespace.kubectl('get', 'pdb', '-o', 'name')).includes('db-ordinal-leader'),
      );
      const before = db.identities([0, 1]);
      afterwards(() => cluster.api.kubectl(['uncordon', drained]));
      await together('cordon', () => cluster.api.kubectl(['cordon', drained]));

      await called(db, 1, 'hand-over');
      await expect(namespace.evict('db-1')).rejects.toThrow('disruption budget');
      await together('restart', async () => await cluster.restartController?.());
      expect(db.identities([0, 1])).toEqual(before);

      await namespace.kubectl('label', 'pod', 'db-0', 'role=primary');
      await namespace.kubectl('label', 'pod', 'db-1', 'role-');
      await finish(db, 1, 'hand-over');
      await together('drain', async () => {
        await cluster.api.kubectl(['drain', drained, '--pod-selector=app=db', '--timeout=180s']);
        await cluster.api.kubectl(['uncordon', drained]);
      });
      await db.running([0, 1]);
      await db.expectData([0, 1]);
      expect(db.stops).toEqual(['db-1']);
    },
  },
  {
    name: 'kubelet-restart',
    runsAlone: true,
    needsRealCluster: true,
    async run({ cluster, db, namespace, together }) {
      await db.start(2, { spec: LEAVING });
      const before = db.identities([0, 1]);
      await db.apply({ spec: { replicas: 1 } });
      await called(db, 1, 'leave');
      await together('restart', () =>
        Promise.all(cluster.nodes.map(async (node) => await cluster.restartKubelet?.(node))),
      );

      // The broken stream must count as a failure, so that the hook is called again.
      await namespace.until('the controller has seen the broken stream', async () => {
        return db.stops.length > 0 || (await namespace.events('HookFailed')).length > 0;
      });
      expect(db.stops).toEqual([]);
      await called(db, 1, 'leave', 2);
      expect(db.identities([0, 1])).toEqual(before);
      await db.expectData([0, 1]);

      await finish(db, 1, 'leave');
      await db.settled([0]);
    },
  },
];
