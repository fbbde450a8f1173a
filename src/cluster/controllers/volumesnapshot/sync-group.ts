// The parts specific to group snapshots; the rest is in snapshot-kind.ts. Once all volumes are
// copied, each gets its own VolumeSnapshot.
import type { PersistentVolume, PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { formatSelector, selectorFromObject } from '../../../core/api/meta/labels.ts';
import {
  isTerminating,
  keyOf,
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
} from '../../../core/api/meta/object.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import {
  volumeGroupSnapshotClasses,
  volumeGroupSnapshotContents,
  volumeGroupSnapshots,
  type VolumeGroupSnapshot,
  type VolumeGroupSnapshotContent,
} from '../../../core/api/snapshot/group-snapshot-resources.ts';
import {
  volumeSnapshotContents,
  volumeSnapshots,
  type VolumeSnapshot,
} from '../../../core/api/snapshot/snapshot-resources.ts';
import type { ReconcileResult } from '../../../core/client/controller-context.ts';
import { hasSnapshotSourceFinalizer, removeSnapshotSourceFinalizer } from './claim-protection.ts';
import {
  GROUP_CONTENT_FINALIZER,
  GROUP_FINALIZER,
  groupContentFor,
  groupContentName,
  memberContent,
  memberContentStatus,
  memberSnapshot,
  type GroupSnapshotMember,
} from './plan/group-facts.ts';
import { isBound, isReady, statusFrom } from './plan/snapshot-facts.ts';
import {
  syncSnapshotKind,
  type SnapshotContext,
  type SnapshotKind,
  type SourceVolumes,
} from './snapshot-kind.ts';
import type { SnapshotStore } from './snapshot-store.ts';

/** Throws StatusError. */
export async function syncGroup(key: string, context: SnapshotContext): Promise<ReconcileResult> {
  return await syncSnapshotKind(groupSnapshots, key, context);
}

const groupSnapshots: SnapshotKind<VolumeGroupSnapshot, VolumeGroupSnapshotContent> = {
  snapshots: volumeGroupSnapshots,
  contents: volumeGroupSnapshotContents,
  classes: volumeGroupSnapshotClasses,
  finalizers: [GROUP_FINALIZER],
  finalizersAtEnd: [GROUP_FINALIZER],
  contentFinalizer: GROUP_CONTENT_FINALIZER,
  words: { noun: 'group snapshot', title: 'GroupSnapshot' },
  namesOf: (group) => ({
    bound: group.status?.boundVolumeGroupSnapshotContentName,
    given: group.spec.source.volumeGroupSnapshotContentName,
    made: groupContentName(group),
    className: group.spec.volumeGroupSnapshotClassName,
  }),
  referenceOf: ({ spec }) => spec.volumeGroupSnapshotRef,
  withClass: (group, volumeGroupSnapshotClassName) => ({
    ...group,
    spec: { volumeGroupSnapshotClassName, ...group.spec },
  }),
  withReference: (content, volumeGroupSnapshotRef) => ({
    ...content,
    spec: { ...content.spec, volumeGroupSnapshotRef },
  }),
  sourcesOf,
  contentFor: groupContentFor,
  statusFrom: groupStatusFrom,
  async complete(group, content, store) {
    for (const info of content.status?.volumeSnapshotInfoList ?? []) {
      await provideMember({ group, content, info }, store);
    }
  },
  isHeldBack,
  releaseClaims,
};

async function sourcesOf(group: VolumeGroupSnapshot, store: SnapshotStore): Promise<SourceVolumes> {
  const claims = await claimsOf(group, store);
  if (claims.length === 0) {
    const selector = formatSelector(selectorFromObject(group.spec.source.selector));
    const missing = `label selector ${selector} for group snapshot not applied to any PVC`;
    return { missing };
  }
  const volumes: PersistentVolume[] = [];
  for (const claim of claims) {
    const volume = await store.volumeOf(claim);
    if (!volume) {
      const what = `the PVC ${nameOf(claim)} is not yet bound to a PV`;
      return { missing: `${what}, will not attempt to take a group snapshot` };
    }
    volumes.push(volume);
  }
  return { claims, volumes };
}

async function claimsOf(
  group: VolumeGroupSnapshot,
  store: SnapshotStore,
): Promise<readonly PersistentVolumeClaim[]> {
  const { selector } = group.spec.source;
  if (!selector) return [];
  const labelSelector = formatSelector(selectorFromObject(selector));
  return await store.list(persistentVolumeClaims, { namespace: namespaceOf(group), labelSelector });
}

function groupStatusFrom(
  content: VolumeGroupSnapshotContent,
): NonNullable<VolumeGroupSnapshot['status']> {
  const { readyToUse = false, creationTime, error } = content.status ?? {};
  return {
    boundVolumeGroupSnapshotContentName: nameOf(content),
    readyToUse,
    ...(creationTime === undefined ? {} : { creationTime }),
    ...(error === undefined ? {} : { error }),
  };
}

/** Creates one volume's content and then its snapshot. Each step is idempotent. */
async function provideMember(member: GroupSnapshotMember, store: SnapshotStore): Promise<void> {
  const volume = await store.volume(member.info.volumeHandle ?? '');
  let content = await store.createOnce(volumeSnapshotContents, memberContent(member, volume));
  if (!isReady(content)) {
    const status = memberContentStatus(member);
    content = await store.updateStatus(volumeSnapshotContents, { ...content, status });
  }
  const wanted = memberSnapshot(member, volume?.spec?.claimRef?.name ?? '');
  const snapshot = await store.createOnce(volumeSnapshots, wanted);
  if (!isBound(content.spec.volumeSnapshotRef, snapshot)) {
    const volumeSnapshotRef = { ...content.spec.volumeSnapshotRef, uid: uidOf(snapshot) };
    const spec = { ...content.spec, volumeSnapshotRef };
    content = await store.update(volumeSnapshotContents, { ...content, spec });
  }
  if (isReady(snapshot)) return;
  const status = { ...statusFrom(content), volumeGroupSnapshotName: nameOf(member.group) };
  await store.updateStatus(volumeSnapshots, { ...snapshot, status });
}

/**
 * True while the group still has member snapshots. Deletes them, unless a PVC is being restored
 * from one.
 */
async function isHeldBack(
  group: VolumeGroupSnapshot,
  _own: VolumeGroupSnapshotContent | undefined,
  { store, recorder }: SnapshotContext,
): Promise<boolean> {
  const members = await membersOf(group, store);
  const used = members.find((snapshot) => store.isInUse(snapshot));
  if (used) {
    const what = `Snapshot ${keyOf(used)} belonging to VolumeGroupSnapshot ${keyOf(group)}`;
    const message = `${what} is being used to restore a PVC`;
    recorder.event(group, 'Warning', { reason: 'SnapshotDeletePending', message });
    return true;
  }
  for (const snapshot of members.filter((member) => !isTerminating(member))) {
    await store.remove(volumeSnapshots, namespacedName(snapshot));
  }
  return members.length > 0;
}

/** Checks all PVCs of the namespace, because their labels may no longer match the group. */
async function releaseClaims(group: VolumeGroupSnapshot, store: SnapshotStore): Promise<void> {
  const namespace = namespaceOf(group);
  for (const claim of await store.list(persistentVolumeClaims, { namespace })) {
    if (hasSnapshotSourceFinalizer(claim))
      await removeSnapshotSourceFinalizer({ namespace, name: nameOf(claim) }, group, store);
  }
}

async function membersOf(
  group: VolumeGroupSnapshot,
  store: SnapshotStore,
): Promise<readonly VolumeSnapshot[]> {
  const snapshots = await store.list(volumeSnapshots, { namespace: namespaceOf(group) });
  return snapshots.filter(({ metadata }) =>
    metadata.ownerReferences?.some(({ uid }) => uid === uidOf(group)),
  );
}
