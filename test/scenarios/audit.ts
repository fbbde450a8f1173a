// `ordinal audit` names eight planted risks, and nothing once its advice has been followed.
import { expect } from 'vitest';
import type { AuditReport } from '../../src/tools/audit/report/report.ts';
import { ON_POOL, onNode } from './profiles.ts';
import type { Scenario } from './scenario.ts';
import type { TestNamespace } from './test-namespace.ts';
import { sized, TestSet } from './test-set.ts';

const MEMBERS = [0, 1, 2];
const FILL = `set -- $(df -k /data | tail -1 | tr -s ' ' | cut -d' ' -f3,4)
  dd if=/dev/zero of=/data/ballast bs=1024 count=$((($1 + $2) * 97 / 100 - $1)); sync`;

/** It has no pods, because the audit reads only its template. */
function postgresql(volume: object) {
  const labels = { app: 'pg' };
  const volumeMounts = [{ name: 'data', mountPath: '/var/lib/postgresql/data' }];
  const containers = [{ name: 'main', image: 'localhost/postgres:17', volumeMounts }];
  const template = {
    metadata: { labels },
    spec: { containers, volumes: [{ name: 'data', ...volume }] },
  };
  const spec = { replicas: 0, selector: { matchLabels: labels }, template };
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'pg' }, spec };
}

export const budget = (maxUnavailable: number) => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name: 'db' },
  spec: { maxUnavailable, selector: { matchLabels: { app: 'db' } } },
});

const claim = (name: string) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], ...sized('128Mi') },
});

/** Leaves an unused PVC and a Released volume. */
async function leaveVolumes(namespace: TestNamespace): Promise<void> {
  await namespace.kubectl('delete', 'statefulset/old', '--cascade=foreground');
  const retain = '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}';
  await namespace.kubectl(
    'patch',
    `pv/${namespace.claim('data-old-1')?.spec?.volumeName}`,
    '-p',
    retain,
  );
  await namespace.kubectl('delete', 'pvc/data-old-1');
}

/** The advised command gives the member its Released volume back, with the data. */
async function bindAgain(old: TestSet, { findings }: AuditReport): Promise<void> {
  const released = findings.find(({ rule }) => rule === 'volume-released');
  const [line = ''] = released?.steps[0]?.commands ?? [];
  expect(line).toMatch(/ reassign pv\/\S+ --to data-old-1 /);
  await follow(old.namespace, line);
  await old.apply({});
  await old.running([0, 1]);
  await old.expectData([0, 1]);
}

/** Runs a command as the audit has printed it. Ours begins with `node` and the program's path. */
function follow({ cluster: { api } }: TestNamespace, line = '') {
  const [program, ...words] = line.replaceAll("'", '').split(' ');
  return program === 'kubectl' ? api.kubectl(words) : api.ordinal(words.slice(1));
}

const firstCommandOf = ({ findings }: AuditReport) => findings[0]?.steps[0]?.commands[0];

/** Runs the new schedule, and keeps the volume of its backups, both as advised. */
async function backUp(namespace: TestNamespace): Promise<void> {
  await follow(namespace, firstCommandOf(await reports(namespace, ['no-backup'])));
  const retain = firstCommandOf(await reports(namespace, ['backup-beside-data']));
  await follow(namespace, retain);
  try {
    expect((await reports(namespace, [])).notExamined).toEqual([]);
  } finally {
    // The volume must not outlive the test.
    await follow(namespace, retain?.replace('Retain', 'Delete'));
  }
}

/** Waits until the audit finds exactly these rules. */
async function reports(namespace: TestNamespace, rules: readonly string[]) {
  let last: AuditReport | undefined;
  const isReported = async () => {
    const { stdout } = await namespace.cluster.api.tryOrdinal([
      'audit',
      '-n',
      namespace.name,
      '--output=json',
    ]);
    last = JSON.parse(stdout) as AuditReport;
    return [...new Set(last.findings.map(({ rule }) => rule))].sort().join() === rules.join();
  };
  await namespace
    .until(`the audit finds ${rules.join(', ') || 'nothing'}`, isReported)
    .catch((cause: unknown) => {
      throw new Error(JSON.stringify(last?.findings), { cause });
    });
  return last!;
}

export const auditScenario: Scenario = {
  name: 'audit',
  alsoWithoutController: true,
  // Its members move to other nodes with their volumes, which local volumes cannot do.
  needsRealCluster: true,
  needsImages: true,
  images: ['node', 'controller'],
  profiles: ['hardened'],
  async run({ cluster, db, namespace }) {
    const container = { readinessProbe: { exec: { command: ['true'] } } };
    const old = new TestSet(namespace, 'old');
    await Promise.all([
      db.start(3, { pod: onNode(cluster.nodes[1]), container }),
      old.start(2, { kind: 'StatefulSet' }).then(() => leaveVolumes(namespace)),
    ]);
    await db.shell(0, FILL);
    await namespace.apply([postgresql({ emptyDir: {} }), budget(0)]);
    const before = await reports(namespace, [
      'data-not-on-pvc',
      'eviction-blocked',
      'members-on-one-node',
      'no-backup',
      'pvc-unused',
      'volume-nearly-full',
      'volume-released',
    ]);
    expect(before.volumes.slice(0, 2)).toMatchObject([
      { status: 'emptyDir', findings: ['data-not-on-pvc'] },
      { reclaimPolicy: 'Delete', deletedBy: ['deleting the PVC'] },
    ]);

    await bindAgain(old, before);
    await leaveVolumes(namespace);

    const commands = before.findings.flatMap(({ steps }) => steps.at(-1)?.commands ?? []);
    expect(commands).toHaveLength(3);
    for (const line of commands) await follow(namespace, line);
    await namespace.kubectl('delete', 'deployment/pg');
    await namespace.apply([
      postgresql({ persistentVolumeClaim: { claimName: 'pg' } }),
      budget(1),
      claim('backups'),
    ]);
    const apart = {
      labelSelector: { matchLabels: { app: 'db' } },
      topologyKey: 'kubernetes.io/hostname',
    };
    const affinity = {
      podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] },
    };
    await db.apply({ pod: { tolerations: ON_POOL.tolerations, affinity } });
    if (namespace.setKind === 'OrdinalSet') await cluster.restartController?.();
    await db.settled(MEMBERS);
    const options = ['--image=localhost/ordinal:test', '--no-verify'];
    const schedule = await namespace.ordinal(
      'integration',
      'backup',
      'pvc/backups',
      db.word,
      ...options,
    );
    await cluster.api.apply(schedule);
    try {
      await backUp(namespace);
    } finally {
      await cluster.api.kubectl(['delete', '-f', '-', '--wait=false'], schedule);
    }
  },
};
