// Syncs one VolumeGroupSnapshotContent: snapshots all its volumes at one moment, or deletes them.
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { isTerminating, keyOf, nameOf, uidOf } from '../../../core/api/meta/object.ts';
import {
  volumeGroupSnapshotContents,
  volumeGroupSnapshots,
  type VolumeGroupSnapshot,
  type VolumeGroupSnapshotContent,
} from '../../../core/api/snapshot/group-snapshot-resources.ts';
import { volumeSnapshotContents } from '../../../core/api/snapshot/snapshot-resources.ts';
import { LOCAL_PROVISIONER, omitsUnchangedSince } from '../../../core/api/storage/volume-disk.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { ReconcileResult } from '../../../core/client/controller-context.ts';
import {
  GROUP_CONTENT_FINALIZER,
  memberContentName,
  memberHandle,
  volumeOfHandle,
} from './plan/group-facts.ts';
import { volumeCapacityBytes, isReady, withoutFinalizers } from './plan/snapshot-facts.ts';
import type { SnapshotStore } from './snapshot-store.ts';
import { NANOSECONDS_PER_MS, type ContentContext } from './sync-content.ts';

/**
 * Syncs one VolumeGroupSnapshotContent. Throws StatusError, or the backend's error if the snapshots
 * could not be taken or removed.
 */
export async function syncGroupContent(
  name: string,
  context: ContentContext,
): Promise<ReconcileResult> {
  const { store } = context;
  const content = await store.find(volumeGroupSnapshotContents, { name });
  if (!content || content.spec.driver !== LOCAL_PROVISIONER) return {};
  if (isTerminating(content)) return await end(content, context);
  const { uid } = content.spec.volumeGroupSnapshotRef;
  if (isReady(content) || uid === undefined) return {};
  const kept = content.spec.source.groupSnapshotHandles;
  if (!kept) {
    await take(content, uid, context);
    return {};
  }
  const volumeSnapshotInfoList = kept.volumeSnapshotHandles.map((snapshotHandle) => ({
    volumeHandle: volumeOfHandle(snapshotHandle),
    snapshotHandle,
    readyToUse: true,
  }));
  const { volumeGroupSnapshotHandle } = kept;
  const status = { volumeGroupSnapshotHandle, readyToUse: true, volumeSnapshotInfoList };
  await store.updateStatus(volumeGroupSnapshotContents, { ...content, status });
  return {};
}

async function take(
  content: VolumeGroupSnapshotContent,
  groupUid: string,
  { store, backend, recorder, clock }: ContentContext,
): Promise<void> {
  const group = await groupOf(content, store);
  try {
    const volumes = await volumesOf(content, store);
    const sources = volumes.map((volume) => ({
      volume,
      handle: memberHandle(groupUid, nameOf(volume)),
    }));
    const isOwn = group && uidOf(group) === groupUid;
    const omitUnchangedSince = isOwn ? omitsUnchangedSince(group.metadata) : undefined;
    const { takenAtMs, frozenMs } = await backend.take(sources, { omitUnchangedSince });
    const status = {
      volumeGroupSnapshotHandle: groupUid,
      creationTime: formatTime(takenAtMs),
      readyToUse: true,
      volumeSnapshotInfoList: sources.map(({ volume, handle }) => ({
        volumeHandle: nameOf(volume),
        snapshotHandle: handle,
        creationTime: Math.round(takenAtMs) * NANOSECONDS_PER_MS,
        readyToUse: true,
        restoreSize: volumeCapacityBytes(volume),
      })),
    };
    await store.updateStatus(volumeGroupSnapshotContents, { ...content, status });
    if (!group) return;
    const what = `GroupSnapshot ${keyOf(group)} was successfully created by the CSI driver.`;
    const message = `${what} Writes to its ${volumes.length} volumes waited for ${frozenMs} ms.`;
    recorder.event(group, 'Normal', { reason: 'GroupSnapshotCreated', message });
  } catch (cause) {
    const message = `Failed to create group snapshot: ${errorMessage(cause)}`;
    if (content.status?.error?.message !== message) {
      const error = { time: formatTime(clock.now()), message };
      const status = { ...content.status, readyToUse: false, error };
      await store.updateStatus(volumeGroupSnapshotContents, { ...content, status });
      const reason = 'GroupSnapshotCreationFailed';
      if (group) recorder.event(group, 'Warning', { reason, message });
    }
    throw cause;
  }
}

async function volumesOf(
  content: VolumeGroupSnapshotContent,
  store: SnapshotStore,
): Promise<PersistentVolume[]> {
  const volumes: PersistentVolume[] = [];
  for (const name of content.spec.source.volumeHandles ?? []) {
    const volume = await store.volume(name);
    if (!volume) throw new Error(`there is no volume ${name}`);
    volumes.push(volume);
  }
  return volumes;
}

/**
 * Finalizes a deleted group content once its group snapshot is deleted too. With the policy Delete,
 * removes the members' remaining contents and data.
 */
async function end(
  content: VolumeGroupSnapshotContent,
  { store, backend }: ContentContext,
): Promise<ReconcileResult> {
  const { uid = '' } = content.spec.volumeGroupSnapshotRef;
  const group = await groupOf(content, store);
  if (group && uidOf(group) === uid && !isTerminating(group)) return {};
  const { volumeHandles = [], groupSnapshotHandles } = content.spec.source;
  const handles =
    groupSnapshotHandles?.volumeSnapshotHandles ??
    volumeHandles.map((name) => memberHandle(uid, name));
  for (const handle of content.spec.deletionPolicy === 'Delete' ? handles : []) {
    await store.remove(volumeSnapshotContents, { name: memberContentName(handle) });
    await backend.delete(handle);
  }
  const free = withoutFinalizers(content, [GROUP_CONTENT_FINALIZER]);
  if (free) await store.update(volumeGroupSnapshotContents, free);
  return {};
}

function groupOf(
  { spec }: VolumeGroupSnapshotContent,
  store: SnapshotStore,
): Promise<VolumeGroupSnapshot | undefined> {
  const { namespace = '', name = '' } = spec.volumeGroupSnapshotRef;
  return store.find(volumeGroupSnapshots, { namespace, name });
}
