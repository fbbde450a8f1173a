// A restore must not give a healthy member the template of a stuck rollout, unless the rollout is
// stuck because it needs the data of the backup.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import { isControlledBy, keyOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { containerStatusesOf } from '../../../../core/workload/plan/working-pods.ts';
import { isRollback } from '../../../stops/plan/next-pod.ts';
import type { StopFacts } from '../../../stops/plan/stop-facts.ts';
import { revisionOfPod } from '../../objects/member-revisions.ts';
import { notesOtherRevisions, setVersionsToRestore } from '../../objects/rollouts.ts';
import type { ReadBackup } from '../../read/read-backup.ts';

export function undoesFailedUpgrade(facts: StopFacts, backup: ReadBackup): boolean {
  const { set, pods = [] } = facts;
  return set !== undefined && (isRollback(facts) || awaitsEarlierData(set, pods, backup));
}

/**
 * Whether the set is back at the template that all members had in the backup, and crashes with it.
 * A newer version has then probably converted the data, and the restore is the remedy.
 */
function awaitsEarlierData(set: AnySet, all: readonly Pod[], { objects, info }: ReadBackup) {
  const stored = objects.find(
    (object): object is AnySet => object.kind === set.kind && keyOf(object) === keyOf(set),
  );
  if (!stored || !jsonEqual(stored.spec?.template, set.spec?.template)) return false;
  if (setVersionsToRestore(stored, objects).earlier || notesOtherRevisions(info, stored))
    return false;
  return all
    .filter((pod) => isControlledBy(pod, set) && revisionOfPod(pod) === set.status?.updateRevision)
    .flatMap(containerStatusesOf)
    .some(({ restartCount, state }) => restartCount > 0 || !!state?.terminated?.exitCode);
}
