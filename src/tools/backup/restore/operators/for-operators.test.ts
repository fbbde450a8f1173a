// What a restore creates of the objects of operators, also from backups without a status.
import { expect, test } from 'vitest';
import { controllerReference, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { withoutClusterFields } from '../../objects/stored-objects.ts';
import { dependsOnMissing } from '../objects/object-needs.ts';
import { operatorHealth } from '../plan/operator-health.ts';
import { prepareForOperators, withMergePatches } from './for-operators.ts';
import { manualStopAdvice } from './manual-stop.ts';

function make(type: string, content: object = {}, owner?: KubernetesObject): KubernetesObject {
  const [kind = '', ...group] = type.split('.');
  const ownerReferences = owner ? [controllerReference(owner)] : [];
  const metadata = { namespace: 'shop', name: 'db', uid: type, generation: 2, ownerReferences };
  return { apiVersion: group[0] ? `${group.join('.')}/v1` : 'v1', kind, metadata, ...content };
}
const plan = (...objects: KubernetesObject[]) =>
  prepareForOperators(objects.map((object) => ({ object })));
const condition = (type: string, status = 'True', more = {}) => ({
  status: { conditions: [{ type, status, ...more }] },
});
const CLUSTER = 'Cluster.postgresql.cnpg.io';

test.each([
  ['PerconaXtraDBClusterRestore.pxc.percona.com', {}, true],
  ['Restore.velero.io', { status: { phase: 'InProgress' } }, true],
  ['ReplicationDestination.volsync.backube', { spec: { trigger: { manual: 'once' } } }, true],
  ['ReplicationDestination.volsync.backube', { spec: { trigger: { schedule: '@daily' } } }, false],
  ['Backup.k8s.mariadb.com', { spec: { schedule: {} }, ...condition('Complete') }, false],
  ['DbRestore.example.com', { status: { phase: 'Failed' } }, true],
  ['DbRestore.example.com', condition('Complete'), true],
  ['DbRestore.example.com', condition('Complete', 'False'), false],
  ['DbRestore.example.com', {}, false],
  ['DbBackup.example.com', { spec: { schedule: '@daily' }, status: { phase: 'Done' } }, false],
  ['ClickHouseInstallation.example.com', { status: { status: 'Completed' } }, false],
])('a %s with %j is skipped by a restore: %s', (type, content, isLeftOut) => {
  expect(!!plan(withoutClusterFields(make(type, content)))[0]!.skipped).toBe(isLeftOut);
});

test('the Job of a one-time operator resource such as a Backup is skipped, but its PVC is restored', () => {
  const action = make('Backup.k8s.mariadb.com');
  const parts = ['Job.batch', 'PersistentVolumeClaim'].map((type) => make(type, {}, action));
  expect(plan(...parts, action).map(({ skipped }) => !!skipped)).toEqual([true, false, true]);
});

test('a one-time request such as spec.bootstrapFrom is removed only if the backup has no status for the object', () => {
  const spec = { replicas: 1, bootstrapFrom: { backupRef: { name: 'march' } } };
  const old = make('MariaDB.k8s.mariadb.com', { spec });
  expect(plan(old)[0]!.object).toHaveProperty('spec', { replicas: 1 });
  expect(plan(old)[0]!.caveat).toContain('spec.bootstrapFrom');
  const stored = withoutClusterFields({ ...old, ...condition('BackupRestored') });
  expect(plan(stored)[0]!.object).toMatchObject({ spec, ...condition('BackupRestored') });
});

test('a Kafka stays paused if the backup has no status', () => {
  const { object, caveat } = plan(make('Kafka.kafka.strimzi.io'))[0]!;
  expect(object.metadata.annotations).toEqual({ 'strimzi.io/pause-reconciliation': 'true' });
  expect(caveat).toContain('--subresource status');
});

test('a CloudNativePG Cluster is not restored without its PVC, and its pods are left to the operator', () => {
  const cluster = make(CLUSTER);
  const claim = make('PersistentVolumeClaim', {}, cluster);
  expect(dependsOnMissing(cluster, claim, [cluster, claim])).toBe(true);
  expect(plan(make('Pod', {}, cluster))[0]!.skipped?.by).toBe('operator');
});

test('the advice for the pods of Strimzi names their Kafka', () => {
  const pod = make('Pod', {}, make('StrimziPodSet.core.strimzi.io'));
  const metadata = { labels: { 'strimzi.io/cluster': 'orders' } };
  expect(manualStopAdvice(withMergePatches(pod, { metadata }))).toContain(
    'kubectl annotate kafka orders',
  );
});

test.each([
  [CLUSTER, {}, condition('Ready'), 'healthy'],
  [CLUSTER, {}, {}, 'silent'],
  [CLUSTER, {}, { status: { phase: 'Setting up primary' } }, 'unhealthy'],
  [CLUSTER, condition('Ready'), condition('Ready'), 'silent'],
  [CLUSTER, condition('Ready'), condition('Ready', 'True', { lastTransitionTime: 'x' }), 'healthy'],
  [CLUSTER, {}, condition('Ready', 'True', { observedGeneration: 1 }), 'silent'],
  ['PerconaXtraDBCluster.pxc.percona.com', {}, { status: { state: 'error' } }, 'unhealthy'],
  ['PerconaXtraDBCluster.pxc.percona.com', {}, { spec: { pause: true } }, 'unknown'],
  ['Db.example.com', {}, condition('Ready', 'False'), 'unhealthy'],
  ['Db.example.com', {}, { status: { phase: 'Running' } }, 'unknown'],
])(
  'the health of a %s that changes from %j to %j is reported as %s',
  (type, before, now, state) => {
    expect(operatorHealth(make(type, now), make(type, before)).state).toBe(state);
  },
);
