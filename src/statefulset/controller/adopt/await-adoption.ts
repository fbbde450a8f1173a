// Keeps the OrdinalSet that `ordinal adopt` has created from acting until the StatefulSet has
// released the current revision. Otherwise it would take its own template for the current one, and
// a lost pod below the partition would return with that (OS-506).
import { controllerOf, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import { isStopped, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { ordinalsOf, podNameOf } from '../../../core/api/ordinal/members.ts';
import { controllerRevisions } from '../../../core/api/resources.ts';
import type { Clock } from '../../../core/base/clock.ts';
import type { Client } from '../../../core/client/client.ts';
import { ADOPTED_REVISION } from '../plan/revisions.ts';
import type { SetCaches } from '../set-caches.ts';
import type { SetKind } from '../set-kind.ts';
import { writeStatus } from '../status/write-status.ts';

/** The polling interval, because the release of a revision triggers no sync. */
export const ADOPTION_MS = 300;

export async function awaitsAdoption(
  set: AnySet,
  {
    client,
    clock,
    caches,
    kind,
  }: { client: Client; clock: Clock; caches: SetCaches; kind: SetKind },
): Promise<boolean> {
  // OS-211: the set must not report `Stopped` while the StatefulSet still has its pods.
  if (isStopped(set) && kind.faultsOf(set).length === 0 && hasUnreleasedPod(set, caches))
    return true;
  const name = set.metadata.annotations?.[ADOPTED_REVISION];
  if (name === undefined || set.kind !== 'OrdinalSet' || set.status?.currentRevision) return false;
  // An invalid set is reported first, so that the command takes the conversion back.
  if (kind.faultsOf(set).length > 0) return false;
  if (caches.revisions(set).some(({ metadata }) => metadata.name === name)) return false;
  const revision = await client
    .resource(controllerRevisions)
    .get({ namespace: namespaceOf(set), name })
    .catch(ignoring(isNotFound));
  if (!revision) return false;
  const status = { replicas: 0, ...set.status, observedGeneration: set.metadata.generation };
  await writeStatus(set, status, { resource: kind.resource, client, clock, cached: () => set });
  return true;
}

function hasUnreleasedPod(set: AnySet, { pods }: SetCaches): boolean {
  return ordinalsOf(set).some((ordinal) => {
    const pod = pods.get({ namespace: namespaceOf(set), name: podNameOf(set, ordinal) });
    const owner = pod && controllerOf(pod);
    return owner?.kind === 'StatefulSet' && owner.name === nameOf(set);
  });
}
