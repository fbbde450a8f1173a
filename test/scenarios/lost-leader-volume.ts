// Two replicated databases are stopped while a client writes, and start without the volume of their
// leader. Every acknowledged write must be there.
import { expect } from 'vitest';
import { runCommand } from '../e2e/support/kubectl.ts';
import { outputOf } from './cluster.ts';
import { mongodbIn } from './mongodb.ts';
import { moreRows, placedExample, primaryOf, writerPod } from './postgresql.ts';
import type { Scenario } from './scenario.ts';
import { isRunning, type TestNamespace } from './test-namespace.ts';
import { TestSet } from './test-set.ts';

/** In the last stop, the leader gets its signal late, as it does from a slow kubelet. */
const STOPS = ['first', 'second', 'third', 'late'] as const;
const BE_LATE = 'touch /tmp/late';
const lifecycle = {
  preStop: { exec: { command: ['sh', '-c', '[ ! -e /tmp/late ] || sleep 15'] } },
};

/** Stops the database, deletes the PVC of the member that was its leader, and starts it. */
async function loseVolume(namespace: TestNamespace, word: string, leader: string): Promise<void> {
  const setStopped = (stopped: boolean) =>
    namespace.kubectl('patch', word, '--type=merge', '-p', JSON.stringify({ spec: { stopped } }));
  await setStopped(true);
  await namespace.until('no member has a pod', () =>
    namespace.podNames().every((pod) => pod === 'writer'),
  );
  await namespace.kubectl('delete', 'pvc', `data-${leader}`, '--timeout=120s');
  await setStopped(false);
}

function expectAll(acknowledged: readonly unknown[], rows: readonly unknown[], stop: string): void {
  const found = new Set(rows);
  const missing = acknowledged.filter((id) => !found.has(id));
  expect(missing, `of ${acknowledged.length} writes, lost in the ${stop} stop`).toEqual([]);
  process.stdout.write(`all ${acknowledged.length} writes have outlasted the ${stop} stop\n`);
}

/** Waits for a primary. If Patroni chooses none, it runs the command that `why` prints for that. */
async function regainPrimary(namespace: TestNamespace): Promise<void> {
  const hasPrimary = () =>
    namespace.podNames((pod) => pod.metadata.labels?.['role'] === 'master').length > 0;
  const isReported = () =>
    namespace.set('postgresql')?.status?.conditions?.some(({ type }) => type === 'NoLeader');
  await namespace.until('there is a primary, or NoLeader', () => hasPrimary() || isReported());
  if (hasPrimary()) return;
  const { api } = namespace.cluster;
  const { stdout } = await api.tryOrdinal(['why', 'oset/postgresql', '-n', namespace.name]);
  process.stdout.write(stdout);
  const [failover] = /kubectl .* failover .*/.exec(stdout) ?? [];
  if (!failover) throw new Error('why names no step that gives the set a leader');
  const argv = ['sh', '-c', failover];
  outputOf(argv, await runCommand(argv, { env: api.variablesFor([]) }));
}

const common = { profiles: ['hardened'], runsAlone: true, timeoutMs: 1_800_000 } as const;

const postgresql: Scenario = {
  ...common,
  name: 'postgresql-lost-leader',
  needsImages: true,
  images: ['postgresql'],
  async run({ namespace }) {
    const db = new TestSet(namespace, 'postgresql');
    const sql = (pod: string, query: string) =>
      namespace.shell(pod, `psql -h /tmp -U postgres -Atc "${query}"`, 'postgresql');
    const { objects, image } = placedExample(namespace);
    const set = objects.find(({ kind }) => kind === 'OrdinalSet');
    Object.assign(set?.spec?.template.spec?.containers[0] ?? {}, { lifecycle });
    await namespace.apply([...objects, writerPod(namespace, image)]);
    await namespace.until('the writer runs', () => isRunning(namespace.pod('writer')));

    await db.running([0, 1, 2]);
    for (const stop of STOPS) {
      const primary = await primaryOf(namespace);
      await namespace.until('both replicas stream, and one is synchronous', async () => {
        const states = "select sync_state from pg_stat_replication where state = 'streaming'";
        return (await sql(primary, `${states} order by 1`)) === 'async\nsync';
      });
      await moreRows(namespace);
      if (stop === 'late') await namespace.shell(primary, BE_LATE, 'postgresql');
      await loseVolume(namespace, 'oset/postgresql', primary);
      await regainPrimary(namespace);
      await db.running([0, 1, 2]);
      const acknowledged = await moreRows(namespace);
      const rows = await sql(await primaryOf(namespace), 'select id from ledger');
      expectAll(acknowledged, rows.split('\n'), stop);
    }
  },
};

const mongodb: Scenario = {
  ...common,
  name: 'mongodb-lost-leader',
  needsImages: true,
  images: ['mongodb'],
  async run({ namespace }) {
    const shop = await mongodbIn(namespace, {}, { lifecycle }).create({ members: 3 });
    for (const stop of STOPS) {
      const { primary } = await shop.ready();
      // The numbers of a writer start at 0.
      await shop.deleteRows();
      const stopWriting = await shop.write();
      let acknowledged: number[];
      try {
        await namespace.until('rows arrive', async () => (await shop.countIn(primary)) > 20);
        if (stop === 'late') await namespace.shell(primary, BE_LATE, 'mongod');
        await loseVolume(namespace, 'mongodb/shop', primary);
      } finally {
        acknowledged = await stopWriting();
      }
      expect(acknowledged.length).toBeGreaterThan(0);
      await new TestSet(namespace, 'shop').running([0, 1, 2]);
      expectAll(acknowledged, await shop.rows(), stop);
    }
  },
};

export const lostLeaderVolumeScenarios = [postgresql, mongodb];
