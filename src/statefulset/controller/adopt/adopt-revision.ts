// Carries the current revision over when a set is converted during a rollout (OS-506). A new set
// would take its own template for the current one, and recreate lost pods with it.
import { nameOf, namespacedName } from '../../../core/api/meta/object.ts';
import { ignoring, isConflict, isForbidden } from '../../../core/api/meta/status-error.ts';
import { ordinalSets, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { statefulSets } from '../../../core/api/resources.ts';
import type { Clock } from '../../../core/base/clock.ts';
import type { Client } from '../../../core/client/client.ts';
import { poll } from '../../../core/client/poll.ts';
import { ADOPTED_REVISION } from '../plan/revisions.ts';

const POLLING = { timeoutMs: 20_000, intervalMs: 100 };

/** The current revision of a set that is in a rollout. */
export function inProgressRevision({ status }: AnySet): string | undefined {
  return status?.currentRevision === status?.updateRevision ? undefined : status?.currentRevision;
}

/** A StatefulSet is told its current revision through its status, which few users may write. */
export async function mayWriteStatus(adopter: AnySet, client: Client): Promise<boolean> {
  try {
    await client.resource(statefulSets).updateStatus(adopter, { dryRun: true });
    return true;
  } catch (error) {
    if (isForbidden(error)) return false;
    if (isConflict(error)) return true;
    throw error;
  }
}

/** Called when the old set is gone. Resolves with a warning if the new set did not take it. */
export async function transferRevision(
  adopter: AnySet,
  revision: string,
  { client, clock }: { client: Client; clock: Clock },
): Promise<string | undefined> {
  const name = namespacedName(adopter);
  const api = client.resource<AnySet>(adopter.kind === 'OrdinalSet' ? ordinalSets : statefulSets);
  const look = async () => {
    const set = await api.get(name);
    // Its controller keeps the name only once it has adopted the revision, which precedes the pods.
    const isToWrite = set.status?.currentRevision !== revision && !hasTaken(set, revision);
    if (set.kind === 'StatefulSet' && set.status?.replicas && isToWrite) {
      // The controller restores the generation, which shows that it has read this status.
      const status = { ...set.status, currentRevision: revision, observedGeneration: 0 };
      await api.updateStatus({ ...set, status }).catch(ignoring(isConflict));
    }
    return set;
  };
  const { timedOut } = await poll(look, (set) => hasTaken(set, revision), { clock, ...POLLING });
  if (timedOut) {
    return `${adopter.kind} ${nameOf(adopter)} does not have the current revision ${revision}, so a lost pod may return with the new template.`;
  }
  if (adopter.kind !== 'OrdinalSet') return undefined;
  const body = { metadata: { annotations: { [ADOPTED_REVISION]: null } } };
  await api.patch(name, { type: 'merge', body });
  return undefined;
}

/** Also true if the rollout has ended in the meantime. */
function hasTaken({ spec, status }: AnySet, revision: string): boolean {
  if (status?.currentRevision === undefined || !status.observedGeneration) return false;
  return status.currentRevision === revision || (status.updatedReplicas ?? 0) === spec?.replicas;
}
