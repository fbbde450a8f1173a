// Returns the lesson's cluster to the state in which it started. It deletes everything instead of
// looking for changes, because a learner may have edited anything, or written files.
import { findObjectsWithFaults, healTarget } from '../../cluster/faults/inject-faults.ts';
import type { PersistentVolumeClaim, StorageClass } from '../../core/api/generated/types.ts';
import { jsonEqual } from '../../core/api/meta/json-equal.ts';
import {
  isTerminating,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { createMergePatch } from '../../core/api/meta/patch/merge-patch.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { namespaces, nodes, storageClasses } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';
import { discoverKinds } from '../../core/client/served-kinds.ts';
import {
  deleteClaim,
  isRetained,
  listVolumes,
  patchVolume,
  RETAIN,
} from '../../core/volume-guard/guard.ts';
import { NAMESPACE, type LessonObjects } from './lesson-objects.ts';

/** What the cluster had before the first experiment. */
export interface InitialState {
  readonly classes: readonly StorageClass[];
  /** The labels and annotations of the lesson's namespace. */
  readonly marks: Marks;
  /** The objects outside that namespace, as `NAMESPACE/KIND/NAME`. */
  readonly objects: ReadonlySet<string>;
}

type Marks = Pick<KubernetesObject['metadata'], 'labels' | 'annotations'>;

/** Kubernetes puts these into a namespace. */
const BUILT_IN = new Set([
  'Service/kubernetes',
  'Endpoints/kubernetes',
  'EndpointSlice/kubernetes',
  'ServiceAccount/default',
  'ConfigMap/kube-root-ca.crt',
]);

const isAdmission = ({ group }: ResourceDefinition) => group === 'admissionregistration.k8s.io';

interface Found {
  readonly resource: ResourceDefinition;
  readonly object: KubernetesObject;
}

const titleOf = ({ resource, object }: Found) => `${resource.kind}/${nameOf(object)}`;
const keyOf = (found: Found) => `${namespaceOf(found.object)}/${titleOf(found)}`;
const isInLesson = ({ object }: Found) => namespaceOf(object) === NAMESPACE;

async function kindsOf(client: Client): Promise<ResourceDefinition[]> {
  const { kinds } = await discoverKinds(client, undefined, ['list', 'delete']);
  const all = kinds.flatMap(([preferred]) => preferred ?? []);
  return all.filter(({ kind }) => !['Event', 'StorageClass'].includes(kind));
}

async function listObjects(client: Client, kinds: readonly ResourceDefinition[]) {
  const lists = kinds.map(async (resource): Promise<Found[]> => {
    const list = await client.resource(resource).list().catch(ignoring(isNotFound));
    return (list?.items ?? []).map((object) => ({ resource, object }));
  });
  return (await Promise.all(lists)).flat().filter((found) => !BUILT_IN.has(titleOf(found)));
}

async function marksOfNamespace(client: Client): Promise<Marks> {
  const { metadata } = await client.resource(namespaces).get({ name: NAMESPACE });
  return { labels: metadata.labels ?? {}, annotations: metadata.annotations ?? {} };
}

export async function readInitialState(client: Client): Promise<InitialState> {
  const found = await listObjects(client, await kindsOf(client));
  const { items } = await client.resource(storageClasses).list();
  const objects = new Set(found.filter((one) => !isInLesson(one)).map(keyOf));
  return { classes: items.map(asManifest), marks: await marksOfNamespace(client), objects };
}

export async function emptyCluster(stage: LessonObjects, initial: InitialState): Promise<void> {
  const { client } = stage.cluster;
  const kinds = await kindsOf(client);
  const removeAll = async (wanted: readonly ResourceDefinition[]) => {
    let first: ReadonlySet<string> | undefined;
    // What returns at once outside the learner's namespaces belongs to the cluster itself.
    const isLeft = ({ object }: Found) =>
      first?.has(uidOf(object)) !== false || !/^(kube-.*)?$/.test(namespaceOf(object));
    await stage.until('the objects of earlier experiments are gone', async () => {
      const added = (await listObjects(client, wanted)).filter(
        (one) => !initial.objects.has(keyOf(one)),
      );
      first ??= new Set(added.map(({ object }) => uidOf(object)));
      const left = added.filter(isLeft);
      for (const found of left) await remove(client, found).catch(ignoring(isNotFound));
      return left.length === 0;
    });
  };
  // These come first, because they could refuse the other requests.
  await removeAll(kinds.filter(isAdmission));
  // A node that is off cannot thaw its pods, and the list has the nodes first.
  for (const { target } of await findObjectsWithFaults(client))
    await healTarget(client, target).catch(ignoring(isNotFound));
  await reopenNodes(client);
  const metadata = createMergePatch(await marksOfNamespace(client), initial.marks);
  await client
    .resource(namespaces)
    .patch({ name: NAMESPACE }, { type: 'merge', body: { metadata } });
  await keepFolders(client);
  await removeAll(kinds.filter(({ namespaced }) => namespaced));
  await removeAll(kinds.filter(({ namespaced }) => !namespaced));
  await restoreClasses(client, initial.classes);
}

/** The files of a PersistentVolume that the learner has created must outlive its PVC. */
async function keepFolders(client: Client): Promise<void> {
  for (const volume of (await listVolumes(client)) ?? []) {
    const isProvisioned = nameOf(volume) === `pvc-${volume.spec?.claimRef?.uid}`;
    if (!isProvisioned && !isRetained(volume)) await patchVolume(client, volume, { spec: RETAIN });
  }
}

/** Neither a finalizer nor a long grace period that the learner has added may hold it up. */
async function remove(client: Client, { resource, object }: Found): Promise<void> {
  const api = client.resource(resource);
  const name = {
    name: nameOf(object),
    ...(resource.namespaced && { namespace: namespaceOf(object) }),
  };
  const { finalizers = [], deletionGracePeriodSeconds = 0 } = object.metadata;
  if (isTerminating(object) && deletionGracePeriodSeconds <= 1) {
    const own = finalizers.filter((finalizer) => /(^|\.)(kubernetes|k8s)\.io\//.test(finalizer));
    if (own.length < finalizers.length)
      await api.patch(name, { type: 'merge', body: { metadata: { finalizers: own } } });
  } else if (resource.kind === 'PersistentVolumeClaim') {
    const reason = { is: 'own-copy', of: 'the lesson' } as const;
    await deleteClaim(client, object as PersistentVolumeClaim, { reason });
  } else {
    await api.delete(name, { gracePeriodSeconds: 1, propagationPolicy: 'Background' });
  }
}

/** The node controller removes its own taints, such as that of a cordon. */
async function reopenNodes(client: Client): Promise<void> {
  const api = client.resource(nodes);
  for (const node of (await api.list()).items) {
    const { unschedulable, taints = [] } = node.spec ?? {};
    const own = taints.filter(({ key }) => key.startsWith('node.kubernetes.io/'));
    if (!unschedulable && own.length === taints.length) continue;
    const spec = { unschedulable: null, ...(own.length < taints.length && { taints: own }) };
    await api.patch({ name: nameOf(node) }, { type: 'merge', body: { spec } });
  }
}

const asManifest = ({ metadata, ...fields }: StorageClass): StorageClass => ({
  ...fields,
  metadata: { name: metadata.name, annotations: metadata.annotations ?? {} },
});

async function restoreClasses(client: Client, initial: readonly StorageClass[]): Promise<void> {
  const api = client.resource(storageClasses);
  const present = (await api.list()).items.map(asManifest);
  const notIn = (list: readonly StorageClass[]) => (one: StorageClass) =>
    !list.some((other) => jsonEqual(one, other));
  for (const changed of present.filter(notIn(initial))) await api.delete({ name: nameOf(changed) });
  for (const missing of initial.filter(notIn(present))) await api.create(missing);
}
