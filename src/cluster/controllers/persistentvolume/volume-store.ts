// What the binder reads and writes: claims, volumes, classes, and which volumes are being bound.
import { claimKeys } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolume, PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { keyOf, nameOf } from '../../../core/api/meta/object.ts';
import {
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  storageClasses,
} from '../../../core/api/resources.ts';
import {
  volumeSnapshotContents,
  volumeSnapshots,
} from '../../../core/api/snapshot/snapshot-resources.ts';
import { classOf } from '../../../core/api/storage/match-volume.ts';
import type { Client } from '../../../core/client/client.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { WriteThroughCache } from './write-through-cache.ts';

const BY_CLASS = 'storage class';
const BY_CLAIM = 'claim of volume';
const UNBOUND_BY_CLASS = 'storage class of unbound claim';
const BY_MOUNTED_CLAIM = 'mounted claim';

export type VolumeStore = ReturnType<typeof createVolumeStore>;

export function createVolumeStore({
  client,
  informers,
}: Pick<ControllerContext, 'client' | 'informers'>) {
  const claimInformer = informers.informer(persistentVolumeClaims);
  const volumeInformer = informers.informer(persistentVolumes);
  const podInformer = informers.informer(pods);
  const classInformer = informers.informer(storageClasses);
  const nodeInformer = informers.informer(nodes);
  volumeInformer.addIndex(BY_CLASS, (volume) => [classOf(volume)]);
  volumeInformer.addIndex(BY_CLAIM, ({ spec }) =>
    spec?.claimRef ? [`${spec.claimRef.namespace ?? ''}/${spec.claimRef.name ?? ''}`] : [],
  );
  claimInformer.addIndex(UNBOUND_BY_CLASS, (claim) =>
    claim.status?.phase === 'Bound' ? [] : [classOf(claim)],
  );
  podInformer.addIndex(BY_MOUNTED_CLAIM, claimKeys);
  const claims = new WriteThroughCache(claimInformer);
  const volumes = new WriteThroughCache(volumeInformer);
  /** Maps the name of each volume that is being bound to the key of its PVC. */
  const taken = new Map<string, string>();

  return {
    informers: { claimInformer, volumeInformer, podInformer, classInformer, nodeInformer },
    claims,
    volumes,
    taken,
    classes: classInformer.lister,
    nodes: nodeInformer.lister,
    connect() {
      const stops = [claims.connect(), volumes.connect()];
      return () => {
        for (const stop of stops) stop();
      };
    },
    /**
     * The PVs of the PVC's StorageClass, and the PVs of any class that are reserved for this PVC.
     */
    candidates(claim: PersistentVolumeClaim): PersistentVolume[] {
      const { lister } = volumeInformer;
      const found = [
        ...lister.byIndex(BY_CLASS, classOf(claim)),
        ...lister.byIndex(BY_CLAIM, keyOf(claim)),
      ];
      return [...new Set(found)].map((volume) => volumes.newest(volume));
    },
    unboundClaims: (className: string) => claimInformer.lister.byIndex(UNBOUND_BY_CLASS, className),
    podsOf: (claimKey: string) => podInformer.lister.byIndex(BY_MOUNTED_CLAIM, claimKey),
    volumesOf: (claimKey: string) => volumeInformer.lister.byIndex(BY_CLAIM, claimKey),
    ...createWrites(client, { claims, volumes }),
  };
}

/** Writes go through the caches, so that the next step sees them. All throw StatusError. */
function createWrites(
  client: Client,
  caches: {
    readonly claims: WriteThroughCache<PersistentVolumeClaim>;
    readonly volumes: WriteThroughCache<PersistentVolume>;
  },
) {
  const { claims, volumes } = caches;
  const claimApi = client.resource(persistentVolumeClaims);
  const volumeApi = client.resource(persistentVolumes);
  return {
    updateClaim: async (claim: PersistentVolumeClaim) => claims.wrote(await claimApi.update(claim)),
    updateClaimStatus: async (claim: PersistentVolumeClaim) =>
      claims.wrote(await claimApi.updateStatus(claim)),
    updateVolume: async (volume: PersistentVolume) => volumes.wrote(await volumeApi.update(volume)),
    updateVolumeStatus: async (volume: PersistentVolume) =>
      volumes.wrote(await volumeApi.updateStatus(volume)),
    createVolume: async (volume: PersistentVolume) => volumes.wrote(await volumeApi.create(volume)),
    /** Reads that bypass the caches. */
    liveVolume: (name: string) => volumeApi.get({ name }),
    liveSnapshot: (name: { namespace: string; name: string }) =>
      client.resource(volumeSnapshots).get(name),
    liveSnapshotContent: (name: string) => client.resource(volumeSnapshotContents).get({ name }),
    liveClaim: (name: { namespace: string; name: string }) => claimApi.get(name),
    /** Throws StatusError: 404 if the volume was already deleted, and 409 if it was recreated. */
    async deleteVolume(volume: PersistentVolume): Promise<void> {
      const { uid } = volume.metadata;
      await volumeApi.delete(
        { name: nameOf(volume) },
        uid === undefined ? {} : { preconditions: { uid } },
      );
    },
  };
}
