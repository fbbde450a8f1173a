// The life of examples/postgresql.yaml under a writer, in a hardened and placed namespace: an
// update, a drain, a backup, the loss of the set with its PVCs, and a restore.
import { readFileSync } from 'node:fs';
import type { OrdinalSet } from 'ordinalset';
import { expect } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { deleteWithClaims, TIMEOUT } from './backups.ts';
import { hardening, placement, POOL_LABEL } from './profiles.ts';
import type { Scenario } from './scenario.ts';
import { isRunning, type TestNamespace } from './test-namespace.ts';
import { TestSet, withMemory } from './test-set.ts';

const EXAMPLE = new URL('../../examples/postgresql.yaml', import.meta.url);

/** It prints the number of each row whose insertion was acknowledged. */
const WRITER = `
sql() { psql -qAt -v ON_ERROR_STOP=1 -c "$1"; }
until sql 'create table if not exists ledger (id int primary key)'; do sleep 1; done
id=1
while :; do sql "insert into ledger values ($id)" && echo $id; id=$((id + 1)); sleep 0.2; done`;

/** The example as it is, plus what places its pods. */
export function placedExample({ profile }: TestNamespace) {
  const documents = parseAllDocuments(readFileSync(EXAMPLE, 'utf8'));
  const objects = documents.map((document) => document.toJS() as OrdinalSet);
  const pod = objects.find(({ kind }) => kind === 'OrdinalSet')?.spec?.template.spec;
  Object.assign(pod ?? {}, placement(profile, { app: 'postgresql' }));
  return { objects, image: pod?.containers[0]?.image };
}

export function writerPod({ profile }: TestNamespace, image: string | undefined) {
  const env = [
    { name: 'PGHOST', value: 'postgresql' },
    { name: 'PGUSER', value: 'postgres' },
    { name: 'PGCONNECT_TIMEOUT', value: '2' },
    { name: 'PGPASSWORD', valueFrom: { secretKeyRef: { name: 'postgresql', key: 'superuser' } } },
  ];
  const { pod, container } = hardening(profile);
  const command = ['sh', '-c', WRITER];
  const containers = [{ name: 'main', image, command, env, ...container, ...withMemory('64Mi') }];
  const spec = { ...pod, containers, terminationGracePeriodSeconds: 0 };
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'writer' }, spec };
}

export function primaryOf(namespace: TestNamespace): Promise<string> {
  return namespace.until('there is one primary', () => {
    const [primary, second] = namespace.podNames(
      (pod) => isRunning(pod) && pod.metadata.labels?.['role'] === 'master',
    );
    return second === undefined && primary;
  });
}

/** Waits until more rows are acknowledged, and returns all of them. */
export async function moreRows(namespace: TestNamespace): Promise<string[]> {
  const acknowledged = async () =>
    (await namespace.kubectl('logs', 'writer')).split('\n').filter((line) => /^\d+$/.test(line));
  const { length } = await acknowledged();
  return await namespace.until('more rows are acknowledged', async () => {
    const rows = await acknowledged();
    return rows.length > length + 3 && rows;
  });
}

/** The three members fill the pool, so the first node joins it to take the evicted one. */
async function drainPrimary(db: TestSet): Promise<void> {
  const { namespace } = db;
  const { api, nodes } = namespace.cluster;
  const primary = await primaryOf(namespace);
  const spare = nodes[0] ?? '';
  const drained = namespace.pod(primary)?.spec?.nodeName ?? '';
  await api.kubectl(['label', 'node', spare, POOL_LABEL]);
  try {
    await api.kubectl(['drain', drained, '--delete-emptydir-data', '--force', '--timeout=180s']);
    await namespace.until('it has moved', () => namespace.pod(primary)?.spec?.nodeName === spare);
    await db.running([0, 1, 2]);
  } finally {
    await api.kubectl(['uncordon', drained]);
    await api.kubectl(['label', 'node', spare, 'pool-']);
  }
}

export const postgresqlScenario: Scenario = {
  name: 'postgresql',
  changing: /^(?!.*PG_VERSION$)/,
  profiles: ['production'],
  runsAlone: true,
  // A volume of the embedded cluster cannot follow its member to another node.
  needsRealCluster: true,
  images: ['postgresql', 'node'],
  async run({ cluster, namespace, directory }) {
    const db = new TestSet(namespace, 'postgresql');
    const { objects, image } = placedExample(namespace);
    await namespace.apply([...objects, writerPod(namespace, image)]);
    await db.running([0, 1, 2]);
    await namespace.until('the writer runs', () => isRunning(namespace.pod('writer')));
    await moreRows(namespace);

    const primary = await primaryOf(namespace);
    const patch = { spec: { template: { metadata: { annotations: { version: '2' } } } } };
    await namespace.kubectl(
      'patch',
      'oset/postgresql',
      '--type=merge',
      '-p',
      JSON.stringify(patch),
    );
    await namespace.until('the update has begun', () => db.stops.length > 0);
    await cluster.restartController?.();
    await namespace.until('the last member is replaced', () => db.stops.length === 3);
    await db.running([0, 1, 2]);
    expect(db.stops.at(-1)).toBe(primary);
    await moreRows(namespace);

    await drainPrimary(db);
    const acknowledged = await moreRows(namespace);
    await namespace.kubectl('label', 'configmap/postgresql-sync', 'saved=yes');
    await namespace.ordinal('backup', directory, 'oset/postgresql', ...TIMEOUT);

    await namespace.kubectl('delete', 'pod', 'writer');
    await deleteWithClaims({ namespace, word: 'oset/postgresql' });
    await namespace.kubectl('delete', 'configmaps', '--selector=app=postgresql');
    await namespace.ordinal('restore', directory, 'oset/postgresql', ...TIMEOUT);
    // Without Patroni's record, a replica that was behind could become the primary.
    expect(await namespace.kubectl('get', 'configmaps', '--selector=saved')).toContain('-sync');
    await db.running([0, 1, 2]);
    const query = 'psql -h /tmp -U postgres -Atc "select id from ledger"';
    const restored = await namespace.shell(await primaryOf(namespace), query, 'postgresql');
    const rows = new Set(restored.split('\n'));
    expect(acknowledged.filter((id) => !rows.has(id))).toEqual([]);
  },
};
