// A restore must not give a healthy member the template of a stuck rollout, unless the rollout is
// stuck because it needs the data of the backup.
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import { isControlledBy, keyOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { healthOf } from '../../../../core/workload/plan/pod-health.ts';
import { isRollback } from '../../../stops/plan/next-pod.ts';
import type { StopFacts } from '../../../stops/plan/stop-facts.ts';
import { notesOtherRevisions, setVersionsToRestore } from '../../objects/rollouts.ts';
import type { ReadBackup } from '../../read/read-backup.ts';

export function undoesFailedUpgrade(facts: StopFacts, backup: ReadBackup): boolean {
  const { set } = facts;
  return set !== undefined && (isRollback(facts) || awaitsEarlierData(set, facts, backup));
}

/**
 * Whether the set is back at the template that all members had in the backup, and crashes with it.
 * A newer version has then probably converted the data, and the restore is the remedy.
 */
function awaitsEarlierData(
  set: AnySet,
  { pods = [], nowMs = 0 }: StopFacts,
  { objects, info }: ReadBackup,
) {
  const stored = objects.find(
    (object): object is AnySet => object.kind === set.kind && keyOf(object) === keyOf(set),
  );
  if (!stored || !jsonEqual(stored.spec?.template, set.spec?.template)) return false;
  if (setVersionsToRestore(stored, objects).earlier || notesOtherRevisions(info, stored))
    return false;
  return pods
    .filter((pod) => isControlledBy(pod, set) && revisionOf(pod) === set.status?.updateRevision)
    .some((pod) => healthOf(pod, nowMs).crashes);
}
