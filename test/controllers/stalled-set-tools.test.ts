// What plan, backup, restore and adopt do with a bad edit of an OrdinalSet.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { findCondition } from '../../src/core/api/meta/conditions.ts';
import { isObserved } from '../../src/core/api/meta/object.ts';
import { ordinalSets } from '../../src/core/api/ordinal/any-set.ts';
import { RESTORED_INVALID } from '../../src/core/api/ordinal/mistakes-policy.ts';
import { namespaces, persistentVolumeClaims, pods } from '../../src/core/api/resources.ts';
import { systemClock as clock } from '../../src/core/base/clock.ts';
import { type Warning, warningLine } from '../../src/core/base/pure/warning.ts';
import { backup, openCluster, restore } from '../../src/index.ts';
import { adoptSet } from '../../src/statefulset/controller/adopt/adopt-set.ts';
import { undo } from '../../src/statefulset/rollout/rollout.ts';
import { forecast } from '../../src/tools/explain/forecast.ts';
import { noteText } from '../../src/tools/explain/published.ts';
import { why } from '../../src/tools/explain/why.ts';
import { editedSet } from '../scenarios/mistaken-edits.ts';
import { claimOf, useCluster } from './control-plane.ts';

const cluster = useCluster({ controllers: '*' });
const root = mkdtempSync(join(tmpdir(), 'ordinal-stalled-'));
afterAll(() => rmSync(root, { recursive: true }));

const open = () => openCluster({ kubeconfig: cluster.kubeconfig });

type Edit = Parameters<typeof editedSet>[1];

/** Creates a set whose member has a bound PVC. */
async function runningSet(edit: Edit = () => {}): Promise<string> {
  const namespace = await cluster.namespace('stalled');
  await cluster.create(
    persistentVolumeClaims,
    claimOf(namespace, 'data-db-0', { volumeName: 'disk' }),
  );
  await cluster.create(ordinalSets, editedSet(namespace, edit));
  await cluster.eventually(
    async () => !!(await cluster.get(pods, { namespace, name: 'db-0' })),
    true,
  );
  return namespace;
}

const planOf = async (namespace: string, edit: Edit) =>
  (await forecast(open().client, [editedSet(namespace, edit)], { clock, namespace }))[0];

const rename: Edit = ({ spec, main }) => {
  spec.volumeClaimTemplates![0]!.metadata!.name = 'datadir';
  main.volumeMounts = [{ name: 'datadir', mountPath: '/data' }];
};

test('plan refuses a renamed claim template, and names the annotation that allows the change', async () => {
  expect((await planOf(await runningSet(), rename))?.refusal).toContain('=data:datadir');
});

test('plan says that the set would stall if Pod Security refuses its new pods', async () => {
  const name = await runningSet();
  const body = { metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'baseline' } } };
  await cluster.client.resource(namespaces).patch({ name }, { type: 'merge', body });
  const planned = await planOf(name, ({ pod }) => (pod.hostPID = true));
  expect(planned?.notes).toEqual([expect.stringMatching(/would stall.*PodSecurity/)]);
});

test('plan warns about a multi-cluster set whose Role lets it elect a leader through the Kubernetes API', async () => {
  const namespace = await cluster.namespace('elects');
  const clusters = [{ context: 'a', ordinals: 0 }, { context: 'b' }];
  const apiVersion = 'rbac.authorization.k8s.io/v1';
  const metadata = { namespace, name: 'db' };
  const rules = [{ apiGroups: [''], resources: ['endpoints'], verbs: ['patch'] }];
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'db' };
  const subjects = [{ kind: 'ServiceAccount', name: 'default' }];
  const manifests = [
    editedSet(namespace, ({ spec }) => (spec.clusters = clusters)),
    { apiVersion, kind: 'Role', metadata, rules },
    { apiVersion, kind: 'RoleBinding', metadata, roleRef, subjects },
  ];
  const [planned] = await forecast(open().client, manifests, { clock, namespace });
  expect(planned?.notes?.map(noteText).join()).toContain(
    'elect their leader through the Kubernetes API (Role db)',
  );
});

test('adopt reports that the set is stalled if that prevents removing an unsupported field', async () => {
  const namespace = await runningSet(({ spec }) => (spec.minAvailable = 1));
  const name = { namespace, name: 'db' };
  const spec = { serviceName: 'No Name' };
  await cluster.client.resource(ordinalSets).patch(name, { type: 'merge', body: { spec } });
  const stalled = async () =>
    findCondition((await cluster.get(ordinalSets, name))?.status?.conditions, 'Stalled')?.status;
  await cluster.eventually(stalled, 'True');
  const adopting = adoptSet({ client: cluster.client, clock, ...name, from: 'OrdinalSet' });
  await expect(adopting).rejects.toMatchObject({ action: expect.stringContaining('is stalled') });
});

test('for a stored rename, why names each held field, and undo names the remedy', async () => {
  const namespace = await runningSet();
  const name = { namespace, name: 'db' };
  const { spec } = editedSet(namespace, (parts) => {
    rename(parts);
    parts.main.resources = { limits: { memory: '2GB' } };
    Object.assign(parts.spec, { replicas: 0, minReadySeconds: 5 });
  });
  const isSeen = async () => isObserved((await cluster.get(ordinalSets, name))!);
  await cluster.eventually(isSeen, true);
  const body = { metadata: { annotations: { [RESTORED_INVALID]: 'true' } }, spec };
  await cluster.client.resource(ordinalSets).patch(name, { type: 'merge', body });
  await cluster.eventually(isSeen, true);

  const [explained] = await why(cluster.client, { clock, namespace });
  const [scaling, others = ''] = explained?.notes?.map(noteText) ?? [];
  expect(scaling).toContain('spec.replicas is stored as 0, but 1 stays in effect');
  expect(others.match(/spec\.[^,]+/g)?.toSorted()).toEqual([
    'spec.minReadySeconds',
    'spec.template',
    'spec.volumeClaimTemplates[data]',
    'spec.volumeClaimTemplates[datadir]',
  ]);
  const { signal } = new AbortController();
  const target = {
    client: cluster.client,
    clock,
    resource: ordinalSets,
    ...name,
    signal,
    warn() {},
  };
  await expect(undo(target, undefined)).rejects.toMatchObject({
    action: expect.stringContaining('apply the earlier manifest'),
  });
});

test('the admission policy does not block restoring a set that has never been valid', async () => {
  const namespace = await cluster.namespace('invalid');
  const set = editedSet(namespace, ({ main, spec }) => {
    spec.replicas = 0;
    main.resources = { limits: { memory: '2GB' } };
  });
  const api = cluster.client.resource(ordinalSets);
  const name = { namespace, name: 'db' };
  await api.create({ ...set, metadata: { ...name, annotations: { [RESTORED_INVALID]: 'true' } } });
  await api.patch(name, { type: 'merge', body: { metadata: { annotations: null } } });
  const warnings: string[] = [];
  const near = { ...open(), namespace };
  await backup(near, { to: root, set: 'oset/db' });
  await restore(near, {
    from: root,
    newName: 'copy',
    warn: (...warning: Warning) => void warnings.push(warningLine(...warning)),
  });
  expect(JSON.stringify(await api.get({ namespace, name: 'copy' }))).toContain('2GB');
  expect(warnings.join()).toContain('was invalid when it was backed up');
});
