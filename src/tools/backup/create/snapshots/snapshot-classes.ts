// Finds the class for the snapshots of a PVC: one of the driver of its volume. Ordinal's own driver
// has default classes. Third-party drivers often have no default, so their classes are named.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import {
  ignoring,
  isForbidden,
  isNotFoundOrForbidden,
  isNotFound,
} from '../../../../core/api/meta/status-error.ts';
import { persistentVolumes } from '../../../../core/api/resources.ts';
import { volumeGroupSnapshotClasses } from '../../../../core/api/snapshot/group-snapshot-resources.ts';
import {
  volumeSnapshotClasses,
  type VolumeSnapshotClass,
  isDefaultClass,
} from '../../../../core/api/snapshot/snapshot-resources.ts';
import {
  isLocallyProvisioned,
  LOCAL_PROVISIONER,
  STORAGE_PROVISIONER,
} from '../../../../core/api/storage/volume-disk.ts';
import type { Client } from '../../../../core/client/client.ts';

/** A VolumeSnapshotClass. If `name` is absent, the driver's default class is used. */
export interface SnapshotClass {
  readonly name?: string;
  /**
   * The volume was provisioned statically and this user cannot read it, so we do not know whether
   * it supports snapshots.
   */
  readonly isGuess?: boolean;
  /** The class's `deletionPolicy` is `Retain`. */
  readonly retains?: boolean;
}

export interface SnapshotClasses {
  /** A string is the reason why the PVC can have no snapshot. */
  ofClaim(claim: PersistentVolumeClaim): Promise<SnapshotClass | string>;
  /** The class for a group snapshot of the PVCs. Undefined if there is none. */
  ofGroup(claims: readonly PersistentVolumeClaim[]): Promise<SnapshotClass | undefined>;
}

export function snapshotClasses(client: Client): SnapshotClasses {
  const read = async (kind: typeof volumeSnapshotClasses) => {
    try {
      return (await client.resource(kind).list()).items;
    } catch (error) {
      if (isForbidden(error)) return 'forbidden';
      if (isNotFound(error)) return 'not-served';
      throw error;
    }
  };
  /** Read once, however many PVCs there are. */
  let ofVolumes: ReturnType<typeof read> | undefined;
  return {
    async ofClaim(claim) {
      const driver = await snapshotDriverOf(client, claim);
      if (driver === LOCAL_PROVISIONER) return {};
      const known = await (ofVolumes ??= read(volumeSnapshotClasses));
      if (known === 'not-served') return 'the cluster does not serve the VolumeSnapshot API';
      if (driver === NO_DRIVER) return 'its PersistentVolume has no CSI driver';
      if (driver === undefined) return { isGuess: true };
      // A user who may not read classes can still use the default one.
      if (known === 'forbidden') return {};
      return chooseClass(driver, known) ?? `there is no VolumeSnapshotClass for ${driver}`;
    },
    async ofGroup(claims) {
      const drivers = claims.map((claim) => snapshotDriverOf(client, claim));
      const [driver, ...others] = new Set(await Promise.all(drivers));
      if (driver === undefined || others.length > 0) return undefined;
      if (driver === LOCAL_PROVISIONER) return {};
      const known = await read(volumeGroupSnapshotClasses);
      return typeof known === 'string' ? undefined : chooseClass(driver, known);
    },
  };
}

/** Undefined for a PVC whose volume was not provisioned dynamically. */
export const claimProvisionerOf = ({ metadata }: PersistentVolumeClaim): string | undefined =>
  metadata.annotations?.[STORAGE_PROVISIONER];

const NO_DRIVER = '';

/**
 * The volume decides, because the PVC of an in-tree volume, as of `gp2` on EKS, names the CSI
 * driver that it was migrated to, which takes no snapshot of it.
 */
async function snapshotDriverOf(client: Client, claim: PersistentVolumeClaim) {
  const named = claimProvisionerOf(claim);
  if (named === LOCAL_PROVISIONER || (named && !claim.spec?.volumeName)) return named;
  return (await driverOfVolume(client, claim)) ?? named;
}

/** Undefined if this user may not read the PersistentVolume. */
async function driverOfVolume(client: Client, { spec }: PersistentVolumeClaim) {
  const volume = await client
    .resource(persistentVolumes)
    .get({ name: spec?.volumeName ?? '' })
    .catch(ignoring(isNotFoundOrForbidden));
  return (
    volume &&
    (isLocallyProvisioned(volume) ? LOCAL_PROVISIONER : (volume.spec?.csi?.driver ?? NO_DRIVER))
  );
}

/** The default class of the driver, or else its first one. */
function chooseClass(
  driver: string,
  classes: readonly VolumeSnapshotClass[],
): SnapshotClass | undefined {
  const own = classes.filter((snapshotClass) => snapshotClass.driver === driver);
  const chosen = own.find(isDefaultClass) ?? own[0];
  return (
    chosen && { name: nameOf(chosen), ...(chosen.deletionPolicy === 'Retain' && { retains: true }) }
  );
}
