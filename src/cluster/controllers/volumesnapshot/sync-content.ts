// Syncs one VolumeSnapshotContent: takes or deletes its data through the backend.
import { isTerminating, keyOf, nameOf, uidOf } from '../../../core/api/meta/object.ts';
import {
  volumeSnapshotContents,
  type VolumeSnapshotContent,
} from '../../../core/api/snapshot/snapshot-resources.ts';
import { LOCAL_PROVISIONER, omitsUnchangedSince } from '../../../core/api/storage/volume-disk.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { ReconcileResult } from '../../../core/client/controller-context.ts';
import {
  volumeCapacityBytes,
  CONTENT_FINALIZER,
  isReady,
  withoutFinalizers,
} from './plan/snapshot-facts.ts';
import type { SnapshotBackend } from './snapshot-backend.ts';
import { RETRY_MS, type SnapshotContext } from './snapshot-kind.ts';

export interface ContentContext extends SnapshotContext {
  readonly backend: SnapshotBackend;
}

/** Nanoseconds per millisecond. */
export const NANOSECONDS_PER_MS = 1_000_000;

/**
 * Syncs one VolumeSnapshotContent. Throws StatusError, or the backend's error if the snapshot could
 * not be taken or removed.
 */
export async function syncContent(name: string, context: ContentContext): Promise<ReconcileResult> {
  const { store } = context;
  const content = await store.content(name);
  if (!content || content.spec.driver !== LOCAL_PROVISIONER) return {};
  if (isTerminating(content)) return await end(content, context);
  if (isReady(content) || content.spec.volumeSnapshotRef.uid === undefined) return {};
  const { snapshotHandle, volumeHandle = '' } = content.spec.source;
  if (snapshotHandle !== undefined) {
    const status = { ...content.status, snapshotHandle, readyToUse: true };
    await store.updateStatus(volumeSnapshotContents, { ...content, status });
    return {};
  }
  await take(content, volumeHandle, context);
  return {};
}

async function take(
  content: VolumeSnapshotContent,
  volumeName: string,
  context: ContentContext,
): Promise<void> {
  const { store, backend, recorder, clock } = context;
  const snapshotHandle = handleOf(content);
  const snapshot = await store.snapshot({
    namespace: content.spec.volumeSnapshotRef.namespace ?? '',
    name: content.spec.volumeSnapshotRef.name ?? '',
  });
  try {
    const volume = await store.volume(volumeName);
    if (!volume) throw new Error(`there is no volume ${volumeName}`);
    const isOwn = snapshot && uidOf(snapshot) === content.spec.volumeSnapshotRef.uid;
    const omitUnchangedSince = isOwn ? omitsUnchangedSince(snapshot.metadata) : undefined;
    const sources = [{ volume, handle: snapshotHandle }];
    const { takenAtMs, frozenMs } = await backend.take(sources, { omitUnchangedSince });
    const creationTime = Math.round(takenAtMs) * NANOSECONDS_PER_MS;
    const restoreSize = volumeCapacityBytes(volume);
    const status = { snapshotHandle, creationTime, readyToUse: true, restoreSize };
    await store.updateStatus(volumeSnapshotContents, { ...content, status });
    if (!snapshot) return;
    const what = `Snapshot ${keyOf(snapshot)} was successfully created by the CSI driver.`;
    const message = `${what} Writes to the volume waited for ${frozenMs} ms.`;
    recorder.event(snapshot, 'Normal', { reason: 'SnapshotCreated', message });
  } catch (cause) {
    const message = `Failed to create snapshot: ${errorMessage(cause)}`;
    const error = { time: formatTime(clock.now()), message };
    const status = { ...content.status, readyToUse: false, error };
    if (content.status?.error?.message !== message) {
      await store.updateStatus(volumeSnapshotContents, { ...content, status });
      const reason = 'SnapshotCreationFailed';
      if (snapshot) recorder.event(snapshot, 'Warning', { reason, message });
    }
    throw cause;
  }
}

/**
 * Finalizes a deleted content. It waits until the content's VolumeSnapshot is deleted too, because
 * users rely on that snapshot's data.
 */
async function end(
  content: VolumeSnapshotContent,
  { store, backend }: ContentContext,
): Promise<ReconcileResult> {
  const { namespace = '', name = '', uid } = content.spec.volumeSnapshotRef;
  const snapshot = await store.snapshot({ namespace, name });
  if (snapshot && uidOf(snapshot) === uid) {
    if (!isTerminating(snapshot)) return {};
    if (store.isInUse(snapshot)) return { requeueAfterMs: RETRY_MS };
  }
  if (content.spec.deletionPolicy === 'Delete') await backend.delete(handleOf(content));
  const free = withoutFinalizers(content, [CONTENT_FINALIZER]);
  if (free) await store.update(volumeSnapshotContents, free);
  return {};
}

function handleOf(content: VolumeSnapshotContent): string {
  const { snapshotHandle } = content.spec.source;
  const made = `snapshot-${content.spec.volumeSnapshotRef.uid ?? nameOf(content)}`;
  return content.status?.snapshotHandle ?? snapshotHandle ?? made;
}
