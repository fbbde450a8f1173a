// What the snapshot controllers read and write.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { ignoring, isAlreadyExists, isNotFound } from '../../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../../core/api/resources.ts';
import {
  volumeSnapshotContents,
  volumeSnapshots,
  type VolumeSnapshot,
} from '../../../core/api/snapshot/snapshot-resources.ts';
import type { Client, ListSelection, ObjectName } from '../../../core/client/client.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { isRestoringFrom } from './plan/snapshot-facts.ts';

export type SnapshotStore = ReturnType<typeof createSnapshotStore>;

/** Snapshots are rare, so decisions use live reads. All methods throw StatusError. */
export function createSnapshotStore({ client, informers }: ControllerContext) {
  const objects = objectsOf(client);
  const claimInformer = informers.informer(persistentVolumeClaims);
  const volume = (name: string) => objects.find(persistentVolumes, { name });
  return {
    ...objects,
    claimInformer,
    snapshotInformer: informers.informer(volumeSnapshots),
    contentInformer: informers.informer(volumeSnapshotContents),
    /** True while a PVC is being restored from the snapshot. */
    isInUse: (snapshot: VolumeSnapshot) =>
      claimInformer.lister.list().some((claim) => isRestoringFrom(claim, snapshot)),
    snapshot: (name: ObjectName) => objects.find(volumeSnapshots, name),
    content: (name: string) => objects.find(volumeSnapshotContents, { name }),
    claim: (name: ObjectName) => objects.find(persistentVolumeClaims, name),
    volume,
    /** The volume of a bound PVC. */
    volumeOf: async ({ spec, status }: PersistentVolumeClaim) =>
      status?.phase === 'Bound' ? await volume(spec?.volumeName ?? '') : undefined,
  };
}

function objectsOf(client: Client) {
  return {
    /** Returns undefined for a missing object or an empty name. */
    async find<T extends KubernetesObject>(
      resource: ResourceDefinition<T>,
      name: ObjectName,
    ): Promise<T | undefined> {
      if (name.name === '') return undefined;
      return await client.resource(resource).get(name).catch(ignoring(isNotFound));
    },
    /** Returns an empty list if the CRD is not installed. */
    async list<T extends KubernetesObject>(
      resource: ResourceDefinition<T>,
      selection: ListSelection = {},
    ): Promise<readonly T[]> {
      try {
        return (await client.resource(resource).list(selection)).items;
      } catch (error) {
        if (isNotFound(error)) return [];
        throw error;
      }
    },
    /** Creates the object, or returns the existing one. */
    async createOnce<T extends KubernetesObject>(
      resource: ResourceDefinition<T>,
      object: T,
    ): Promise<T> {
      try {
        return await client.resource(resource).create(object);
      } catch (error) {
        if (!isAlreadyExists(error)) throw error;
        const { namespace, name = '' } = object.metadata;
        return await client.resource(resource).get(namespace ? { namespace, name } : { name });
      }
    },
    update: <T extends KubernetesObject>(resource: ResourceDefinition<T>, object: T) =>
      client.resource(resource).update(object),
    updateStatus: <T extends KubernetesObject>(resource: ResourceDefinition<T>, object: T) =>
      client.resource(resource).updateStatus(object),
    /** Succeeds also if the object does not exist. */
    async remove<T extends KubernetesObject>(
      resource: ResourceDefinition<T>,
      name: ObjectName,
    ): Promise<void> {
      try {
        await client.resource(resource).delete(name);
      } catch (error) {
        if (!isNotFound(error)) throw error;
      }
    },
  };
}
