// What is particular to a snapshot of one volume; the rest is in snapshot-kind.ts.
import { isTerminating, keyOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import {
  volumeGroupSnapshots,
  type VolumeGroupSnapshot,
} from '../../../core/api/snapshot/group-snapshot-resources.ts';
import {
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
  type VolumeSnapshot,
  type VolumeSnapshotContent,
} from '../../../core/api/snapshot/snapshot-resources.ts';
import type { ReconcileResult } from '../../../core/client/controller-context.ts';
import { removeSnapshotSourceFinalizer } from './claim-protection.ts';
import {
  CONTENT_FINALIZER,
  contentFor,
  contentName,
  isGroupSnapshotMember,
  MEMBER_FINALIZER,
  SNAPSHOT_FINALIZERS,
  statusFrom,
} from './plan/snapshot-facts.ts';
import {
  syncSnapshotKind,
  type SnapshotContext,
  type SnapshotKind,
  type SourceVolumes,
} from './snapshot-kind.ts';
import type { SnapshotStore } from './snapshot-store.ts';

/** Throws StatusError. */
export async function syncSnapshot(
  key: string,
  context: SnapshotContext,
): Promise<ReconcileResult> {
  return await syncSnapshotKind(singleSnapshots, key, context);
}

const singleSnapshots: SnapshotKind<VolumeSnapshot, VolumeSnapshotContent> = {
  snapshots: volumeSnapshots,
  contents: volumeSnapshotContents,
  classes: volumeSnapshotClasses,
  finalizers: SNAPSHOT_FINALIZERS,
  finalizersAtEnd: [...SNAPSHOT_FINALIZERS, MEMBER_FINALIZER],
  contentFinalizer: CONTENT_FINALIZER,
  words: { noun: 'snapshot', title: 'Snapshot' },
  namesOf: (snapshot) => ({
    bound: snapshot.status?.boundVolumeSnapshotContentName,
    given: snapshot.spec.source.volumeSnapshotContentName,
    made: contentName(snapshot),
    className: snapshot.spec.volumeSnapshotClassName,
  }),
  referenceOf: ({ spec }) => spec.volumeSnapshotRef,
  withClass: (snapshot, volumeSnapshotClassName) => ({
    ...snapshot,
    spec: { volumeSnapshotClassName, ...snapshot.spec },
  }),
  withReference: (content, volumeSnapshotRef) => ({
    ...content,
    spec: { ...content.spec, volumeSnapshotRef },
  }),
  isMadeByOthers: isGroupSnapshotMember,
  sourcesOf,
  contentFor,
  statusFrom,
  isHeldBack,
  async releaseClaims(snapshot, store) {
    const { persistentVolumeClaimName: name = '' } = snapshot.spec.source;
    if (name === '') return;
    await removeSnapshotSourceFinalizer(
      { namespace: namespaceOf(snapshot), name },
      snapshot,
      store,
    );
  },
};

async function sourcesOf(snapshot: VolumeSnapshot, store: SnapshotStore): Promise<SourceVolumes> {
  const name = snapshot.spec.source.persistentVolumeClaimName ?? '';
  const claim = await store.claim({ namespace: namespaceOf(snapshot), name });
  if (!claim) return { missing: `there is no PVC ${name}` };
  const volume = await store.volumeOf(claim);
  if (!volume) return { missing: `the PVC ${name} is not bound` };
  return { claims: [claim], volumes: [volume] };
}

/** Deletion waits for the snapshot's group, and for a PVC that is being restored from it. */
async function isHeldBack(
  snapshot: VolumeSnapshot,
  own: VolumeSnapshotContent | undefined,
  { store, recorder }: SnapshotContext,
): Promise<boolean> {
  const group = await groupOf(snapshot, store);
  if (!group && !(own && store.isInUse(snapshot))) return false;
  const message = group
    ? `deletion of the individual volume snapshot ${keyOf(snapshot)} is not allowed as it ` +
      `belongs to group snapshot ${keyOf(group)}. Deleting the group snapshot will trigger the ` +
      'deletion of all the individual volume snapshots that are part of the group.'
    : 'Snapshot is being used to restore a PVC';
  recorder.event(snapshot, 'Warning', { reason: 'SnapshotDeletePending', message });
  return true;
}

/** The snapshot's group, unless that is being deleted. */
async function groupOf(
  snapshot: VolumeSnapshot,
  store: SnapshotStore,
): Promise<VolumeGroupSnapshot | undefined> {
  const owner = snapshot.metadata.ownerReferences?.find(
    ({ kind }) => kind === volumeGroupSnapshots.kind,
  );
  if (!owner || !isGroupSnapshotMember(snapshot)) return undefined;
  const name = { namespace: namespaceOf(snapshot), name: owner.name };
  const group = await store.find(volumeGroupSnapshots, name);
  return group && uidOf(group) === owner.uid && !isTerminating(group) ? group : undefined;
}
