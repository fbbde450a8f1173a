// Protects a PVC from deletion while a snapshot is taken of its volume.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { matches, selectorFromObject } from '../../../core/api/meta/labels.ts';
import { isTerminating, uidOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import { volumeGroupSnapshots } from '../../../core/api/snapshot/group-snapshot-resources.ts';
import { volumeSnapshots } from '../../../core/api/snapshot/snapshot-resources.ts';
import {
  CLAIM_FINALIZER,
  isReady,
  withFinalizers,
  withoutFinalizers,
} from './plan/snapshot-facts.ts';
import type { SnapshotStore } from './snapshot-store.ts';

export const hasSnapshotSourceFinalizer = ({ metadata }: PersistentVolumeClaim) =>
  metadata.finalizers?.includes(CLAIM_FINALIZER) === true;

export async function addSnapshotSourceFinalizer(
  claim: PersistentVolumeClaim,
  store: SnapshotStore,
): Promise<void> {
  const held = withFinalizers(claim, [CLAIM_FINALIZER]);
  if (held) await store.update(persistentVolumeClaims, held);
}

/** Removes the PVC's finalizer, unless a snapshot other than `done` still needs it. */
export async function removeSnapshotSourceFinalizer(
  { namespace, name }: { namespace: string; name: string },
  done: KubernetesObject,
  store: SnapshotStore,
): Promise<void> {
  const claim = await store.claim({ namespace, name });
  const released = claim && withoutFinalizers(claim, [CLAIM_FINALIZER]);
  if (!released) return;
  const waits = (object: KubernetesObject & { status?: { readyToUse?: boolean } }) =>
    uidOf(object) !== uidOf(done) && !isReady(object) && !isTerminating(object);
  const snapshots = await store.list(volumeSnapshots, { namespace });
  if (
    snapshots.some(
      (snapshot) => snapshot.spec.source.persistentVolumeClaimName === name && waits(snapshot),
    )
  )
    return;
  const groups = await store.list(volumeGroupSnapshots, { namespace });
  const selects = ({ spec }: (typeof groups)[number]) =>
    matches(selectorFromObject(spec.source.selector), claim.metadata.labels);
  if (groups.some((snapshot) => waits(snapshot) && selects(snapshot))) return;
  await store.update(persistentVolumeClaims, released);
}
