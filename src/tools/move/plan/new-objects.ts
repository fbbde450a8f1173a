// Builds the objects that a move creates in the target cluster: the empty set, PVCs and a PDB.
import type {
  PersistentVolumeClaim,
  PodDisruptionBudget,
} from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import { compareQuantities, parseQuantity } from '../../../core/api/meta/quantity.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { firstUidOf } from '../../../core/api/ordinal/first-uid.ts';
import { podNameOf } from '../../../core/api/ordinal/members.ts';
import {
  COPY_OF_ANNOTATION,
  OVERRIDDEN_FIELDS,
  overriddenFieldsOf,
  PLACEHOLDER_FOR_ANNOTATION,
  placeholderReferenceTo,
  annotationOf,
} from '../../../core/api/ordinal/move-record.ts';
import { memberClaims } from '../../../core/api/ordinal/overrides.ts';
import {
  UNEXAMINED,
  isUnexamined,
  type LossReason,
} from '../../../core/volume-guard/plan/reason.ts';
import { drainBudgetNameOf } from './budgets.ts';
import { specForRunning } from './shape.ts';

type ClaimShape = Pick<PersistentVolumeClaim, 'spec'>;

export interface TargetStorageClasses {
  /** The target cluster's StorageClasses, if they are known. */
  readonly known: readonly string[] | undefined;
  /** The class that the user chose for all PVCs. */
  readonly chosen: string | undefined;
}

/** A class that the target does not have is replaced by its default one. */
function withClass<T extends ClaimShape>(claim: T, { known, chosen }: TargetStorageClasses): T {
  const { storageClassName: own, ...spec } = claim.spec ?? {};
  const name = chosen ?? (own && known?.includes(own) === false ? undefined : own);
  return { ...claim, spec: name === undefined ? spec : { ...spec, storageClassName: name } };
}

/**
 * Builds the set for the target cluster, without members. `portable` is the original set without
 * its cluster-specific fields.
 */
export function emptyTargetSet(
  set: AnySet,
  portable: AnySet,
  classes: TargetStorageClasses,
): AnySet {
  const isHeld = (field: string) => (OVERRIDDEN_FIELDS as readonly string[]).includes(field);
  const rest = Object.entries(set.spec ?? {}).filter(([field]) => !isHeld(field));
  const { volumeClaimTemplates, overrides } = set.spec ?? {};
  const inClasses = <T extends ClaimShape>(claims?: readonly T[]) =>
    claims && { volumeClaimTemplates: claims.map((claim) => withClass(claim, classes)) };
  const spec: object = {
    ...Object.fromEntries(rest),
    ...inClasses(volumeClaimTemplates),
    ...(overrides && {
      overrides: overrides.map((override) => ({
        ...override,
        ...inClasses(override.volumeClaimTemplates),
      })),
    }),
    ...specForRunning(set.kind, overriddenFieldsOf(set), []),
  };
  const annotations = {
    ...portable.metadata.annotations,
    [PLACEHOLDER_FOR_ANNOTATION]: placeholderReferenceTo(set),
  };
  return {
    ...portable,
    metadata: { ...portable.metadata, annotations },
    spec: spec as AnySet['spec'],
  };
}

/** The PVC's effective size. Its capacity may exceed its request. */
export function effectiveSizeOf({ spec, status }: PersistentVolumeClaim): string | number {
  const asked = spec?.resources?.requests?.['storage'] ?? '0';
  const given = status?.capacity?.['storage'] ?? asked;
  return compareQuantities(parseQuantity(given), parseQuantity(asked)) > 0 ? given : asked;
}

/** On a PVC that a move writes: the UID of the PVC in the other cluster whose data it gets. */
export const COPIED_FROM_ANNOTATION = 'ordinal.dev/copied-from';

/**
 * Returns why `target` may be overwritten with the data of `source`. Without such a reason, the
 * caller must first check that `target` is empty.
 */
export function reasonToOverwrite(
  target: PersistentVolumeClaim,
  { source, original }: { source: PersistentVolumeClaim; original: AnySet },
): LossReason | undefined {
  if (isUnexamined(target)) return undefined;
  if (annotationOf(target, COPY_OF_ANNOTATION) === firstUidOf(original))
    return { is: 'own-copy', of: 'the move' };
  // Moves by earlier versions of Ordinal did not record the source PVC, so a missing annotation
  // counts as a match.
  const isLeftBehind =
    (annotationOf(source, COPIED_FROM_ANNOTATION) ?? uidOf(target)) === uidOf(target);
  return isLeftBehind ? { is: 'stored', at: 'the side where the member ran last' } : undefined;
}

/** Builds the PVC as the target's set would, but large enough for the data. */
export function claimFor(
  portable: PersistentVolumeClaim,
  to: {
    set: AnySet;
    ordinal: number;
    room: string | number;
    original: AnySet;
    classes: TargetStorageClasses;
    /** A provisioner has created the source's volume, so the template's selector was ignored. */
    wasProvisioned?: boolean;
  },
): PersistentVolumeClaim {
  const { set, ordinal, room, original, classes, wasProvisioned } = to;
  const { name = '', namespace = '', labels = {}, annotations } = portable.metadata;
  const template = memberClaims(set, ordinal).findLast(
    (claim) => `${nameOf(claim)}-${podNameOf(set, ordinal)}` === name,
  );
  const { selector: _here, volumeAttributesClassName: _too, ...own } = portable.spec ?? {};
  const { selector, ...ofTemplate } = template?.spec ?? {};
  const spec = template?.spec ? ofTemplate : withClass({ spec: own }, classes).spec;
  const asked = template?.spec?.resources?.requests?.['storage'] ?? room;
  const storage = compareQuantities(parseQuantity(asked), parseQuantity(room)) > 0 ? asked : room;
  // The data source is dropped, because the PVC gets its data from the move.
  const { dataSource: _none, dataSourceRef: _neither, ...plain } = spec ?? {};
  const selecting = selector && !wasProvisioned && { selector };
  const marks = {
    ...annotations,
    [COPY_OF_ANNOTATION]: firstUidOf(original),
    [COPIED_FROM_ANNOTATION]: uidOf(portable),
    [UNEXAMINED]: 'move',
  };
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace, labels, annotations: marks },
    spec: { ...plain, ...selecting, resources: { requests: { storage: String(storage) } } },
  };
}

/** A PDB that prevents the eviction of any ready member. */
export function drainBlockingBudget(set: AnySet): PodDisruptionBudget {
  const owner = { apiVersion: set.apiVersion, kind: set.kind, name: nameOf(set), uid: uidOf(set) };
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: {
      namespace: namespaceOf(set),
      name: drainBudgetNameOf(set),
      ownerReferences: [owner],
    },
    spec: {
      minAvailable: 2 ** 31 - 1,
      selector: set.spec?.selector ?? {},
      unhealthyPodEvictionPolicy: 'AlwaysAllow',
    },
  };
}
