// Names and predicates for snapshots and their contents.
import type {
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import {
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import {
  formatQuantity,
  parseQuantity,
  quantityToNumber,
} from '../../../../core/api/meta/quantity.ts';
import {
  type SnapshotReference,
  type VolumeSnapshot,
  type VolumeSnapshotClass,
  type VolumeSnapshotContent,
  isDefaultClass,
} from '../../../../core/api/snapshot/snapshot-resources.ts';
import { LOCAL_PROVISIONER } from '../../../../core/api/storage/volume-disk.ts';
import { assert } from '../../../../core/base/pure/assert.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';

/** The finalizer on a PVC while a snapshot is being taken of it. */
export const CLAIM_FINALIZER = 'snapshot.storage.kubernetes.io/pvc-as-source-protection';
export const SNAPSHOT_FINALIZERS = [
  'snapshot.storage.kubernetes.io/volumesnapshot-as-source-protection',
  'snapshot.storage.kubernetes.io/volumesnapshot-bound-protection',
];
export const CONTENT_FINALIZER =
  'snapshot.storage.kubernetes.io/volumesnapshotcontent-bound-protection';
/** The finalizer on a snapshot that belongs to a group snapshot. */
export const MEMBER_FINALIZER = 'snapshot.storage.kubernetes.io/volumesnapshot-in-group-protection';

export const isReady = ({ status }: { status?: { readyToUse?: boolean } }) =>
  status?.readyToUse === true;

export const isGroupSnapshotMember = ({ metadata }: VolumeSnapshot) =>
  metadata.finalizers?.includes(MEMBER_FINALIZER) === true;

/** Name of the content that is made for a snapshot. */
export const contentName = (snapshot: VolumeSnapshot) => `snapcontent-${uidOf(snapshot)}`;

/**
 * The named class, or the default class of our driver if no name is given. Undefined if that class
 * does not exist.
 */
export function classOf(
  name: string | undefined,
  classes: readonly VolumeSnapshotClass[],
): VolumeSnapshotClass | undefined {
  if (name !== undefined) return classes.find((snapshotClass) => nameOf(snapshotClass) === name);
  return classes.find(
    (snapshotClass) => snapshotClass.driver === LOCAL_PROVISIONER && isDefaultClass(snapshotClass),
  );
}

/**
 * True if the snapshot belongs to a third-party driver, and is left to the snapshot controller that
 * is installed with that driver.
 */
export function isOfThirdPartyDriver(
  content: { readonly spec: { readonly driver: string } } | undefined,
  snapshotClass: VolumeSnapshotClass | undefined,
): boolean {
  return (
    (content?.spec ?? snapshotClass ?? { driver: LOCAL_PROVISIONER }).driver !== LOCAL_PROVISIONER
  );
}

/** The status message while the snapshot cannot be taken yet. */
export const waitingMessage = (why: string) => `${WAITING}${why}`;
const WAITING = 'No snapshot yet: ';

/**
 * True if `message` should replace the status message `present`. Another snapshot controller's
 * message is never replaced, because the two controllers would overwrite each other forever.
 */
export const shouldReplaceMessage = (message: string, present: string | undefined) =>
  present === undefined || (present !== message && present.startsWith(WAITING));

export function contentFor(
  snapshot: VolumeSnapshot,
  {
    volumes: [volume],
    snapshotClass,
  }: { volumes: readonly PersistentVolume[]; snapshotClass: VolumeSnapshotClass },
): VolumeSnapshotContent {
  assert(volume, 'a snapshot is of a volume');
  return {
    apiVersion: 'snapshot.storage.k8s.io/v1',
    kind: 'VolumeSnapshotContent',
    metadata: { name: contentName(snapshot), finalizers: [CONTENT_FINALIZER] },
    spec: {
      deletionPolicy: snapshotClass.deletionPolicy,
      driver: snapshotClass.driver,
      source: { volumeHandle: nameOf(volume) },
      sourceVolumeMode: volume.spec?.volumeMode ?? 'Filesystem',
      volumeSnapshotClassName: nameOf(snapshotClass),
      volumeSnapshotRef: {
        apiVersion: 'snapshot.storage.k8s.io/v1',
        kind: 'VolumeSnapshot',
        namespace: namespaceOf(snapshot),
        name: nameOf(snapshot),
        uid: uidOf(snapshot),
      },
    },
  };
}

/** True if the reference has the snapshot's name, whatever its UID. */
export const refersByName = ({ namespace, name }: SnapshotReference, snapshot: KubernetesObject) =>
  namespace === namespaceOf(snapshot) && name === nameOf(snapshot);

/** True if the content also refers back to this snapshot's UID. Only such a binding is trusted. */
export const isBound = (reference: SnapshotReference, snapshot: KubernetesObject) =>
  refersByName(reference, snapshot) && reference.uid === uidOf(snapshot);

/** The status of a snapshot, which is that of its content. */
export function statusFrom(content: VolumeSnapshotContent): NonNullable<VolumeSnapshot['status']> {
  const { readyToUse = false, creationTime, restoreSize, error } = content.status ?? {};
  const time = creationTime === undefined ? undefined : formatTime(Number(creationTime) / 1e6);
  return {
    boundVolumeSnapshotContentName: nameOf(content),
    readyToUse,
    ...(time === undefined ? {} : { creationTime: time }),
    ...(restoreSize === undefined ? {} : { restoreSize: sizeText(restoreSize) }),
    ...(error === undefined ? {} : { error }),
  };
}

/** Formats a size as a binary quantity, such as `1Gi`. */
const sizeText = (bytes: number) => formatQuantity({ ...parseQuantity(bytes), format: 'BinarySI' });

export const volumeCapacityBytes = ({ spec }: PersistentVolume) =>
  quantityToNumber(parseQuantity(spec?.capacity?.['storage'] ?? '0'));

/** True while the PVC is being restored from the snapshot. */
export function isRestoringFrom(claim: PersistentVolumeClaim, snapshot: VolumeSnapshot): boolean {
  const source = claim.spec?.dataSource;
  const isMeant = source?.kind === 'VolumeSnapshot' && source.name === nameOf(snapshot);
  return isMeant && namespaceOf(claim) === namespaceOf(snapshot) && claim.status?.phase !== 'Bound';
}

export function withFinalizers<T extends KubernetesObject>(
  object: T,
  finalizers: readonly string[],
): T | undefined {
  const present = object.metadata.finalizers ?? [];
  const missing = finalizers.filter((finalizer) => !present.includes(finalizer));
  if (missing.length === 0) return undefined;
  return { ...object, metadata: { ...object.metadata, finalizers: [...present, ...missing] } };
}

export function withoutFinalizers<T extends KubernetesObject>(
  object: T,
  finalizers: readonly string[],
): T | undefined {
  const present = object.metadata.finalizers ?? [];
  const left = present.filter((finalizer) => !finalizers.includes(finalizer));
  if (left.length === present.length) return undefined;
  return { ...object, metadata: { ...object.metadata, finalizers: left } };
}
