// The notes of `why` on a set's PVCs: edits that they lack, deletions that are to come, and claim
// templates that nothing mounts.
import { reportedStall } from '../../../../core/api/ordinal/accepted-spec.ts';
import { isDividedSet, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { validationErrorsOf } from '../../../../core/api/ordinal/ordinalset-validation.ts';
import { setWithRunningSpec } from '../../../../core/api/ordinal/running-spec.ts';
import { missingClaimWarnings } from '../../../../core/api/ordinal/stopped-claims.ts';
import {
  unmountedClaimTemplates,
  unmountedText,
} from '../../../../core/api/ordinal/unmounted-templates.ts';
import { asWarning, type Concern } from '../../../../core/base/pure/concern.ts';
import { memberPodsOf } from '../../../../statefulset/controller/plan/observed-set.ts';
import type { ClusterFacts } from '../facts.ts';
import { pendingDeletions } from '../forecast/pending-deletions.ts';
import { claimsText, truncatedListText, type Note } from '../reason.ts';
import { notesOnClaimEdits } from '../volumes/claim-edit-notes.ts';
import { notesOnDataOutside } from '../volumes/data-outside.ts';
import { snapshotOf } from './engine-view.ts';
import { laterSet } from './planned-set.ts';

export function notesOnData(set: AnySet, facts: ClusterFacts): Note[] {
  const running = setWithRunningSpec(set, facts);
  if (validationErrorsOf(running).length > 0) return [];
  const outside = notesOnDataOutside(memberPodsOf(set, facts.pods), facts);
  const unmounted = truncatedListText(unmountedClaimTemplates(running));
  const advice = 'Copy the data out of the pods before you add the mount.';
  return [
    ...notesOnClaimEdits(running, facts),
    ...notesOnDeletions(set, reportedStall(set) ? running : set, facts),
    ...missingClaimWarnings(set, facts.claims).map((warning) =>
      asWarning('missing-claim', warning),
    ),
    ...outside,
    ...(unmounted ? [asWarning('unmounted-claim', `${unmountedText(unmounted)} ${advice}`)] : []),
  ];
}

/**
 * The correction of a stalled set is assumed to leave its size and its retention policy as stored.
 */
function notesOnDeletions(set: AnySet, running: AnySet, facts: ClusterFacts): Concern[] {
  if (!set.spec || !running.spec || isDividedSet(set)) return [];
  const { replicas, ordinals, persistentVolumeClaimRetentionPolicy } = set.spec;
  const spec = { ...running.spec, replicas, ordinals, persistentVolumeClaimRetentionPolicy };
  const corrected = running === set ? set : { ...running, spec };
  if (validationErrorsOf(corrected).length > 0) return [];
  const started = laterSet(corrected, undefined, facts);
  const names = pendingDeletions(snapshotOf(started ?? corrected, facts));
  if (!names?.length) return [];
  const when =
    running !== set ? 'once the spec is corrected, ' : started ? 'after the start, ' : '';
  const whose = names.length > 1 ? ', which no remaining member uses' : ' of a removed member';
  return [
    asWarning(
      'pvc-deleted',
      `${when}the set deletes the ${claimsText(names)}${whose}; to keep that data, first set persistentVolumeClaimRetentionPolicy.whenScaled to Retain`,
    ),
  ];
}
