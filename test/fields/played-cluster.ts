// Simulates the node and the storage of a control plane that has neither, and reads its pods.
import {
  isConditionTrue,
  persistentVolumeClaims,
  pods,
  storageClasses,
  type Client,
  type KubernetesObject,
  type PersistentVolumeClaim,
  type Pod,
  type ResourceDefinition,
} from 'ordinalset';
import type { ResourceClient } from '../../src/core/client/client.ts';
import type { Subject } from './rows.ts';

export const WITHOUT_NODES = '*,-scheduler,-persistentvolume-binder';
const LONG_AGO = '2026-01-01T00:00:00Z';

/** Patches the status of each object for which `statusOf` returns one. */
async function keepStatus<T extends KubernetesObject>(
  api: ResourceClient<T>,
  statusOf: (object: T) => object | undefined,
): Promise<void> {
  const play = (object: T) => {
    const { namespace = '', name = '', uid } = object.metadata;
    const status = statusOf(object);
    if (!status) return;
    const patch = { type: 'strategic', body: { metadata: { uid }, status } } as const;
    // The object may be gone by now.
    api.patch({ namespace, name, subresource: 'status' }, patch).catch(() => {});
  };
  await api.watch({}, { event: ({ object }) => play(object as unknown as T), end() {} });
}

/** Pods run at once, and have long been ready, unless their image is `broken`. */
export const playPods = (client: Client) =>
  keepStatus<Pod>(client.resource(pods), ({ metadata, spec, status }) => {
    if (status?.observedGeneration === metadata.generation) return undefined;
    const { name = '', image = '', resources } = spec?.containers[0] ?? {};
    const ready = image !== 'broken';
    const state = ready
      ? { running: { startedAt: LONG_AGO } }
      : { waiting: { reason: 'ImagePullBackOff' } };
    return {
      observedGeneration: metadata.generation,
      phase: 'Running',
      conditions: [
        { type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime: LONG_AGO },
      ],
      containerStatuses: [{ name, image, imageID: '', ready, restartCount: 0, state, resources }],
    };
  });

/** PVCs are bound at once, and get the size that they request. */
export async function playVolumes(client: Client): Promise<void> {
  await client.resource(storageClasses).create({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'played' },
    provisioner: 'example.com/played',
    allowVolumeExpansion: true,
  });
  await keepStatus<PersistentVolumeClaim>(client.resource(persistentVolumeClaims), (claim) => {
    const storage = claim.spec?.resources?.requests?.['storage'];
    const isDone = claim.status?.capacity?.['storage'] === storage;
    return isDone ? undefined : { phase: 'Bound', capacity: { storage } };
  });
}

export const podsAre = (names: string) => async (db: Subject) =>
  (await db.list(pods)).map(({ metadata }) => metadata.name).join(' ') === names;

/** True if there are objects, and the JSON of each has this text. */
const allHave = (objects: readonly object[], text: string) =>
  objects.length > 0 && objects.every((object) => JSON.stringify(object).includes(text));

export const podsHave = (text: string) => async (db: Subject) => allHave(await db.list(pods), text);

export const claimsHave = (text: string) => async (db: Subject) =>
  allHave(await db.list(persistentVolumeClaims), text);

export const has =
  (resource: ResourceDefinition, name: string, text: string) => async (db: Subject) =>
    JSON.stringify((await db.get(resource, name)) ?? '').includes(text);

export const isReady = (pod: Pod | undefined) => isConditionTrue(pod?.status?.conditions, 'Ready');
