// Explains a set from its stop until its earlier members are back (OS-208 … OS-211).
import { nameOf } from '../../../../core/api/meta/object.ts';
import { isStopped, type AnySet, type AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { podNameOf } from '../../../../core/api/ordinal/members.ts';
import { setWithRunningSpec } from '../../../../core/api/ordinal/running-spec.ts';
import { missingClaimWarnings } from '../../../../core/api/ordinal/stopped-claims.ts';
import { quoted } from '../../../../core/base/pure/command.ts';
import { asWarning, type Concern } from '../../../../core/base/pure/concern.ts';
import { recordedFailure } from '../../../../core/workload/plan/revision-data.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { earlierMembers } from '../../../../statefulset/controller/plan/stop/stop-record.ts';
import { patchCommand } from '../command.ts';
import { makeReason, truncatedListText, type Note, type Reason } from '../reason.ts';
import { editedObjectOf } from './edited-object.ts';
import { heldFields } from './held-fields.ts';

/** The summary of a stopped set. Undefined for any other. */
export function stoppedSummary(set: AnySet, pods: readonly unknown[]): string | undefined {
  if (!isStopped(set)) return undefined;
  return pods.length === 0 ? 'stopped' : 'stopping';
}

export function explainStop({ set }: Snapshot): Reason[] {
  if (isStopped(set)) return [];
  const message = `the members that ran before the stop (${set.status?.stop?.members}) are starting, and changes wait for them`;
  return [makeReason('Starting', { message, opens: 'wait for those members', byItself: true })];
}

export function notesOnStop(snapshot: Snapshot): Note[] {
  const { set } = snapshot;
  if (!isStopped(set)) return [];
  const start = patchCommand(editedObjectOf(set), { spec: { stopped: false } });
  const waiting = waitingFields(snapshot);
  const hasClaims = missingClaimWarnings(set, snapshot.namedClaims).length === 0;
  return [
    `the set is stopped (spec.stopped)${hasClaims ? ', and its members keep their PVCs' : ''}; to start it, apply its manifest with stopped: false, or run ${quoted(start)}`,
    ...(waiting.length > 0
      ? [`these changes wait until the set has started: ${truncatedListText(waiting)}`]
      : []),
    ...notesOnUnfinishedRollout(snapshot),
  ];
}

/** The members return with the revisions that they had, also with one that did not work. */
function notesOnUnfinishedRollout(snapshot: Snapshot): Concern[] {
  const { set, revisions } = snapshot;
  if (!set.status?.stop || set.status.stop.wereReady) return [];
  const ofMembers = [...earlierMembers(snapshot).revisions];
  const newer = ofMembers.filter(([, one]) => nameOf(one) !== nameOf(revisions.current));
  const failed = newer.filter(([, one]) => recordedFailure(one) !== undefined);
  const named = failed.length > 0 ? failed : newer;
  const revision = named[0]?.[1];
  if (!revision) return [];
  const pods = truncatedListText(named.map(([ordinal]) => podNameOf(set, ordinal)));
  const failure = recordedFailure(revision);
  const state =
    failure === undefined
      ? 'a rollout was unfinished at the stop, and not all members were ready'
      : `a rollout was broken before the stop (${failure})`;
  const remedy =
    nameOf(revision) === nameOf(revisions.update)
      ? 'if that template is at fault, correct it before you start the set'
      : 'the edit that waits replaces it after the start';
  return [
    asWarning(
      'start-restores-revision',
      `${state}. The start brings back the revision ${nameOf(revision)} in ${pods}; ${remedy}`,
    ),
  ];
}

function waitingFields({ set, revisions }: Snapshot): string[] {
  const running = setWithRunningSpec(set, { revisions: revisions.known });
  if (running === set) return [];
  // A scale-down waits too, so the earlier whenScaled stays in effect.
  const { persistentVolumeClaimRetentionPolicy }: Partial<AnySetSpec> =
    set.status?.accepted?.spec ?? {};
  const spec = running.spec && { ...running.spec, persistentVolumeClaimRetentionPolicy };
  return heldFields(set, { ...set, spec })
    .map(({ field }) => field)
    .filter((field) => !field.endsWith('.whenDeleted'));
}
