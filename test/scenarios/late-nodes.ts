// No node accepts pods for two minutes, as in a cluster whose nodes come on demand. Meanwhile a
// stopped PostgreSQL with a broken edit starts, and a set is restored into an empty namespace.
import { setTimeout } from 'node:timers/promises';
import { expect } from 'vitest';
import { moreRows, placedExample, primaryOf, writerPod } from './postgresql.ts';
import type { Scenario } from './scenario.ts';
import { isRunning } from './test-namespace.ts';
import { TestSet } from './test-set.ts';

const TAINT = 'example.com/not-yet';
/** The length of the outage is the subject of this scenario. */
const WITHOUT_NODES_MS = 120_000;
const NEVER_READY = { exec: { command: ['false'] } };

export const lateNodesScenario: Scenario = {
  name: 'late-nodes',
  changing: /^(?!.*PG_VERSION$)/,
  profiles: ['hardened'],
  runsAlone: true,
  needsRealCluster: true,
  images: ['postgresql', 'node'],
  timeoutMs: 1_800_000,
  async run({ cluster, namespace, db, directory, otherNamespace, afterwards }) {
    const postgresql = new TestSet(namespace, 'postgresql');
    const patch = (...args: string[]) => namespace.kubectl('patch', 'oset/postgresql', ...args);
    const setStopped = (stopped: boolean) =>
      patch('--type=merge', '-p', JSON.stringify({ spec: { stopped } }));
    const { objects, image } = placedExample(namespace);
    await namespace.apply([...objects, writerPod(namespace, image)]);
    await db.start(1);
    await namespace.ordinal('backup', directory, db.word, '--timeout=10m');
    await postgresql.running([0, 1, 2]);
    await namespace.until('the writer runs', () => isRunning(namespace.pod('writer')));
    await moreRows(namespace);
    await namespace.kubectl('wait', 'oset/postgresql', '--for=condition=Ready');
    await setStopped(true);
    await postgresql.running([]);
    const path = '/spec/template/spec/containers/0/readinessProbe';
    await patch('--type=json', '-p', JSON.stringify([{ op: 'add', path, value: NEVER_READY }]));

    const empty = await otherNamespace();
    const taint = (how: string) => cluster.api.kubectl(['taint', 'nodes', '--all', how]);
    afterwards(() => taint(`${TAINT}-`).catch(() => {}));
    await taint(`${TAINT}:NoSchedule`);
    await setStopped(false);
    const restore = ['restore', directory, db.word, '--timeout=10m', '-n', namespace.name];
    const restoring = cluster.api.tryOrdinal([...restore, '--new-namespace', empty.name]);
    await setTimeout(WITHOUT_NODES_MS);
    expect(postgresql.stops).toHaveLength(3);
    await taint(`${TAINT}-`);

    const { code, stderr } = await restoring;
    expect(code, stderr).toBe(0);
    expect(stderr).toContain('waits for a new node');
    const restored = new TestSet(empty, 'db');
    await restored.running([0]);
    const rowsOf = (set: TestSet) => set.shell(0, 'sha256sum </data/files/rows');
    expect(await rowsOf(restored)).toBe(await rowsOf(db));

    const isBroken = (ordinal: number) =>
      postgresql.pod(ordinal)?.spec?.containers[0]?.readinessProbe?.exec?.command?.[0] === 'false';
    await namespace.until('one member runs the broken template', () =>
      [0, 1, 2].some((one) => isBroken(one) && postgresql.pod(one)?.status?.phase === 'Running'),
    );
    const acknowledged = await moreRows(namespace);
    expect(
      [0, 1, 2].filter((one) => !isBroken(one) && isRunning(postgresql.pod(one))),
    ).toHaveLength(2);
    expect(postgresql.stops).toHaveLength(4);
    const query = 'psql -h /tmp -U postgres -Atc "select id from ledger"';
    const found = await namespace.shell(await primaryOf(namespace), query, 'postgresql');
    const rows = new Set(found.split('\n'));
    expect(acknowledged.filter((id) => !rows.has(id))).toEqual([]);
  },
};
