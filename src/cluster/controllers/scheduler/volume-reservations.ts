// Remembers the volumes that the scheduler has reserved for PVCs, until the informer shows the
// reservation.
import type { CSINodeDriver, PersistentVolume } from '../../../core/api/generated/types.ts';
import { nameOf, splitKey } from '../../../core/api/meta/object.ts';
import { csiNodes } from '../../../core/api/other-resources.ts';
import {
  persistentVolumeClaims,
  persistentVolumes,
  storageClasses,
} from '../../../core/api/resources.ts';
import { classOf } from '../../../core/api/storage/match-volume.ts';
import type { InformerFactory } from '../../../core/client/informer.ts';
import type { ClusterState } from './plan/cluster-state.ts';
import type { VolumeView } from './plan/pod-volumes.ts';

const BY_CLASS = 'storage class';

export type VolumeInformers = ReturnType<typeof createVolumeInformers>;

export function createVolumeInformers(factory: InformerFactory) {
  const volumes = factory.informer(persistentVolumes);
  volumes.addIndex(BY_CLASS, (volume) => [classOf(volume)]);
  return {
    claims: factory.informer(persistentVolumeClaims),
    volumes,
    classes: factory.informer(storageClasses),
    csiNodes: factory.informer(csiNodes),
  };
}

export class VolumeReservations {
  /** Claim key by volume name. */
  readonly #promised = new Map<string, string>();

  reserve(volumeName: string, claimKey: string): void {
    this.#promised.set(volumeName, claimKey);
  }

  release(volumeName: string): void {
    this.#promised.delete(volumeName);
  }

  /** Drops the reservation once the informer shows the volume's claimRef. */
  onVolume(volume: PersistentVolume): void {
    if (volume.spec?.claimRef) this.release(nameOf(volume));
  }

  claimOf(volumeName: string): string | undefined {
    return this.#promised.get(volumeName);
  }
}

export function createVolumeView(
  { claims, volumes, classes, csiNodes: driversOfNodes }: VolumeInformers,
  state: ClusterState,
  reservations: VolumeReservations,
): VolumeView {
  return {
    claim: (key) => claims.lister.get(splitKey(key)),
    volume: (name) => volumes.lister.get({ name }),
    volumesOf: (storageClass) => volumes.lister.byIndex(BY_CLASS, storageClass),
    storageClass: (name) => classes.lister.get({ name }),
    drivers(name) {
      // Go serializes an empty list of drivers as null.
      const drivers = driversOfNodes.lister.get({ name })?.spec.drivers as CSINodeDriver[] | null;
      return new Map(
        (drivers ?? []).map(({ name: driver, allocatable }) => [
          driver,
          allocatable?.count ?? Infinity,
        ]),
      );
    },
    reservation: (name) => reservations.claimOf(name),
    isUsedByOther: (claimKey, podKey) => state.isUsedByOther(claimKey, podKey),
  };
}
