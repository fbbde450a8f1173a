// Decides what each PVC of a group gets in the target cluster: a copy, or the storage that it has.
import type {
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import {
  isJsonObject,
  nameOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { compareQuantities, parseQuantity } from '../../../../core/api/meta/quantity.ts';
import { dataOriginOf } from '../../../../core/api/ordinal/data-origin.ts';
import { annotationOf, COPY_OF_ANNOTATION } from '../../../../core/api/ordinal/move-record.ts';
import { COPIED_FROM_ANNOTATION } from '../new-objects.ts';
import { namesakeOf } from './workloads.ts';

export interface ClaimEnds {
  readonly claim: PersistentVolumeClaim;
  /** The PVC of that name in the target cluster. */
  readonly there?: PersistentVolumeClaim | undefined;
  /** The volumes, as far as the user may read them. */
  readonly volume?: PersistentVolume | undefined;
  /** That of `there`, or else a free one with the name that the source's volume has. */
  readonly volumeThere?: PersistentVolume | undefined;
}

function storageOf(volume: PersistentVolume | undefined): string | undefined {
  const { nfs, csi } = volume?.spec ?? {};
  if (nfs) return `${nfs.server}:${nfs.path.replace(/\/+$/, '')}`;
  return csi && `${csi.driver} ${csi.volumeHandle}`;
}

export const hasSharedStorage = ({ volume, volumeThere }: ClaimEnds) =>
  storageOf(volume) !== undefined && storageOf(volume) === storageOf(volumeThere);

/**
 * Whether a move has left the target's PVC, and its data lives on in the source's. After a new
 * installation at the source, it may have the only copy of the earlier data.
 */
export function isLeftByMove({ claim, there }: ClaimEnds): boolean {
  if (!there || annotationOf(there, COPY_OF_ANNOTATION) === undefined) return false;
  return (
    !there.spec?.volumeName ||
    annotationOf(there, COPIED_FROM_ANNOTATION) === uidOf(claim) ||
    dataOriginOf(claim).claims.includes(uidOf(there))
  );
}

export interface RenderedRelease {
  readonly objects: readonly KubernetesObject[];
  /** The user's values, and then those of the chart. */
  readonly values: readonly unknown[];
}

function pathsOf(values: unknown, isIt: (key: string, value: unknown) => boolean): string[] {
  if (!isJsonObject(values)) return [];
  return Object.entries(values).flatMap(([key, value]) =>
    isIt(key, value) ? [key] : pathsOf(value, isIt).map((path) => `${key}.${path}`),
  );
}

/** Helm cannot change the class of a PVC or shrink it, so its next upgrade would fail. */
export function valueWarningsOf(
  { objects, values }: RenderedRelease,
  { claims, target }: { claims: readonly PersistentVolumeClaim[]; target: string },
): string[] {
  return claims.flatMap((claim) => {
    const { spec } = (namesakeOf(claim, objects) ?? {}) as Partial<PersistentVolumeClaim>;
    const [old, size] = [spec, claim.spec].map((one) => one?.resources?.requests?.['storage']);
    const isLarger =
      old !== undefined &&
      size !== undefined &&
      compareQuantities(parseQuantity(size), parseQuantity(old)) > 0;
    const [oldClass, newClass = ''] = [spec?.storageClassName, claim.spec?.storageClassName];
    const changes = [
      isLarger && { what: 'size', keys: /size|storage|capacity/i, old, now: size },
      typeof oldClass === 'string' &&
        oldClass !== newClass && {
          what: 'StorageClass',
          keys: /class/i,
          old: oldClass,
          now: newClass,
        },
    ].filter((change) => change !== false);
    return changes.map(({ what, keys, ...change }) => {
      const isIt = (key: string, value: unknown) => keys.test(key) && value === change.old;
      const paths = [...new Set(values.flatMap((layer) => pathsOf(layer, isIt)))];
      const value = paths.length > 0 ? `the value ${paths.join(' or ')}` : 'its value';
      return `the PVC ${nameOf(claim)} has the ${what} "${change.now}" in ${target}, where the chart has "${change.old}"; change ${value} in your next \`helm upgrade\` there, or that fails`;
    });
  });
}
