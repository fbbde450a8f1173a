// Names, predicates and object builders for volume group snapshots.
import type { PersistentVolume } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../../../core/api/meta/object.ts';
import type {
  VolumeGroupSnapshot,
  VolumeGroupSnapshotClass,
  VolumeGroupSnapshotContent,
  VolumeSnapshotInfo,
} from '../../../../core/api/snapshot/group-snapshot-resources.ts';
import type {
  VolumeSnapshot,
  VolumeSnapshotContent,
} from '../../../../core/api/snapshot/snapshot-resources.ts';
import { withOmissionAnnotation } from '../../../../core/api/storage/volume-disk.ts';
import { CONTENT_FINALIZER, MEMBER_FINALIZER, SNAPSHOT_FINALIZERS } from './snapshot-facts.ts';

export const GROUP_FINALIZER =
  'groupsnapshot.storage.kubernetes.io/volumegroupsnapshot-bound-protection';
export const GROUP_CONTENT_FINALIZER =
  'groupsnapshot.storage.kubernetes.io/volumegroupsnapshotcontent-bound-protection';
const GROUP_HANDLE = 'groupsnapshot.storage.k8s.io/volumeGroupSnapshotHandle';

/** Name of the content that is made for a group. */
export const groupContentName = (group: VolumeGroupSnapshot) => `groupsnapcontent-${uidOf(group)}`;

const UID_LENGTH = 36;
const MEMBER = 'snapshot-';

/** The handle of one volume's snapshot, from which the volume's name can be recovered. */
export const memberHandle = (groupUid: string, volumeName: string) =>
  `${MEMBER}${groupUid}-${volumeName}`;

/** The volume that a snapshot of a group was taken of. */
export const volumeOfHandle = (handle: string) => handle.slice(MEMBER.length + UID_LENGTH + 1);

export function groupContentFor(
  group: VolumeGroupSnapshot,
  {
    volumes,
    snapshotClass,
  }: { volumes: readonly PersistentVolume[]; snapshotClass: VolumeGroupSnapshotClass },
): VolumeGroupSnapshotContent {
  return {
    apiVersion: group.apiVersion,
    kind: 'VolumeGroupSnapshotContent',
    metadata: { name: groupContentName(group), finalizers: [GROUP_CONTENT_FINALIZER] },
    spec: {
      deletionPolicy: snapshotClass.deletionPolicy,
      driver: snapshotClass.driver,
      source: { volumeHandles: volumes.map((volume) => nameOf(volume)) },
      volumeGroupSnapshotClassName: nameOf(snapshotClass),
      volumeGroupSnapshotRef: {
        apiVersion: group.apiVersion,
        kind: 'VolumeGroupSnapshot',
        namespace: namespaceOf(group),
        name: nameOf(group),
        uid: uidOf(group),
      },
    },
  };
}

export interface GroupSnapshotMember {
  readonly group: VolumeGroupSnapshot;
  readonly content: VolumeGroupSnapshotContent;
  readonly info: VolumeSnapshotInfo;
}

/** Name of the snapshot of one volume. */
const memberName = ({ info }: Pick<GroupSnapshotMember, 'info'>) => info.snapshotHandle ?? '';

export const memberContentName = (handle: string) => handle.replace(MEMBER, 'snapcontent-');

/**
 * Builds the VolumeSnapshotContent for one volume of a group. Its status (`memberContentStatus`) is
 * written before the content is bound to its snapshot.
 */
export function memberContent(
  { group, content, info }: GroupSnapshotMember,
  volume: PersistentVolume | undefined,
): VolumeSnapshotContent {
  const { volumeGroupSnapshotHandle = '' } = content.status ?? {};
  return {
    apiVersion: 'snapshot.storage.k8s.io/v1',
    kind: 'VolumeSnapshotContent',
    metadata: {
      name: memberContentName(memberName({ info })),
      annotations: { [GROUP_HANDLE]: volumeGroupSnapshotHandle },
      finalizers: [CONTENT_FINALIZER],
    },
    spec: {
      deletionPolicy: content.spec.deletionPolicy,
      driver: content.spec.driver,
      source: { volumeHandle: info.volumeHandle ?? '' },
      sourceVolumeMode: volume?.spec?.volumeMode ?? 'Filesystem',
      volumeSnapshotRef: {
        kind: 'VolumeSnapshot',
        namespace: namespaceOf(group),
        name: memberName({ info }),
      },
    },
  };
}

export function memberContentStatus({
  content,
  info: { volumeHandle: _volume, ...known },
}: GroupSnapshotMember): NonNullable<VolumeSnapshotContent['status']> {
  const { volumeGroupSnapshotHandle } = content.status ?? {};
  return { ...known, ...(volumeGroupSnapshotHandle ? { volumeGroupSnapshotHandle } : {}) };
}

/**
 * Builds the VolumeSnapshot for one volume of a group. `claimName` is empty if the volume no longer
 * exists.
 */
export function memberSnapshot(
  { group, info }: GroupSnapshotMember,
  claimName: string,
): VolumeSnapshot {
  const { apiVersion, kind } = group;
  return {
    apiVersion: 'snapshot.storage.k8s.io/v1',
    kind: 'VolumeSnapshot',
    metadata: withOmissionAnnotation(group.metadata, {
      namespace: namespaceOf(group),
      name: memberName({ info }),
      ownerReferences: [{ apiVersion, kind, name: nameOf(group), uid: uidOf(group) }],
      finalizers: [MEMBER_FINALIZER, ...SNAPSHOT_FINALIZERS],
    }),
    spec: { source: { persistentVolumeClaimName: claimName } },
  };
}
