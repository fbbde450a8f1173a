// Waits as events: which member of a set waits for which, and what any other object waits for. Each
// wait has a key that is stable while it lasts, so that it is reported once.
import { isTerminating, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { reportedStall } from '../../../../core/api/ordinal/accepted-spec.ts';
import { type AnySet, isDividedSet } from '../../../../core/api/ordinal/any-set.ts';
import { podNameOf } from '../../../../core/api/ordinal/members.ts';
import { validationErrorsOf } from '../../../../core/api/ordinal/ordinalset-validation.ts';
import { ordinalOf, parsePodName } from '../../../../core/api/ordinal/pod-identity.ts';
import { plan } from '../../../../statefulset/controller/plan/plan.ts';
import type { GateName } from '../../../../statefulset/controller/plan/waits/gates.ts';
import type { ClusterFacts } from '../facts.ts';
import type { DerivedExplanation, Reason } from '../reason.ts';
import { snapshotOf } from '../sets/engine-view.ts';
import { objectDisplayName, type ClusterEvent } from './cluster-event.ts';

/** For each ordering gate: which end of an ordinal range is next, and the wording of the wait. */
const TURNS: Partial<Record<GateName, { next: 'first' | 'last'; what: string; until: string }>> = {
  EarlierSlot: { next: 'first', what: 'will not be created', until: 'is ready' },
  SlotsFirst: { next: 'last', what: 'will not be removed', until: 'is ready' },
  HigherCondemned: { next: 'last', what: 'will not be removed', until: 'is gone' },
  UpdateOrder: { next: 'last', what: 'will not be updated', until: 'is updated and ready' },
  UpdateBudget: { next: 'last', what: 'will not be updated', until: 'is ready' },
  RecreateOldPods: { next: 'first', what: 'will not be created', until: 'is gone' },
};

/**
 * Describes which member is next and which member it waits for. Needs only the set's pods and
 * revisions.
 */
export function describeNextMember(set: AnySet, facts: ClusterFacts): Map<string, ClusterEvent> {
  const told = new Map<string, ClusterEvent>();
  const isInvalid = validationErrorsOf(set).length > 0 || reportedStall(set) !== undefined;
  // Multi-cluster sets are skipped, because their pods in other clusters would look missing.
  if (isInvalid || isDividedSet(set) || set.metadata.deletionTimestamp !== undefined) return told;
  const snapshot = snapshotOf(set, facts);
  const going = new Set(snapshot.pods.filter(isTerminating).map(ordinalOf));
  for (const { gate, object, ordinals, waitsFor } of plan(snapshot).waits) {
    const turn = TURNS[gate];
    if (!turn || !waitsFor.object.startsWith('Pod/')) continue;
    const ordinal = ordinals?.[turn.next] ?? parsePodName(objectDisplayName(object)).ordinal;
    const name = podNameOf(set, ordinal);
    const other = objectDisplayName(waitsFor.object);
    const key = `${turn.what} ${other}`;
    if (name === other || going.has(ordinal) || told.has(key)) continue;
    told.set(key, {
      object: `Pod/${name}`,
      namespace: namespaceOf(set),
      owners: [`${set.kind}/${nameOf(set)}`],
      reason: gate,
      message: `${name} ${turn.what} until ${other} ${turn.until}`,
      isTrouble: false,
    });
  }
  return told;
}

/** Reasons to skip, because describe-change.ts reports them or they are normal progress. */
const UNTOLD = new Set(
  (
    'ContainerCrashes ContainerRestarts PodEnded PodEvicted JobFailed Cordoned PodStops JobRuns ' +
    'ContainerStarting PodStarting AboutToBeCreated RollingOut BeingDeleted Scaling NotSeenYet'
  ).split(' '),
);

function isWorthTelling({ reason, waitsFor, byItself }: Reason): boolean {
  // If the probe has not failed yet, the container is only starting.
  return !UNTOLD.has(reason) && waitsFor === undefined && !(reason === 'ProbeFails' && byItself);
}

/** Describes the remaining waits of the object and its members. */
export function describeWaits({
  object,
  namespace,
  waits,
  members,
}: DerivedExplanation): Map<string, ClusterEvent> {
  const told = new Map<string, ClusterEvent>();
  const parts = [{ object, waits }, ...members];
  for (const part of parts) {
    for (const wait of part.waits.filter(isWorthTelling)) {
      const { reason, message, byItself, about } = wait;
      if (reason === 'NodeLost' && object.startsWith('Node/')) continue;
      // The key omits the message's changing counters and its pod name, which is only an example.
      const cause = about === undefined ? message : message.slice(message.indexOf(': ') + 2);
      const stable = cause.split(/[:,]/, 1)[0]?.replace(/\b[0-9]+\b/g, '');
      // Each step of a download is news.
      const gist = reason === 'ImagePulling' ? cause : stable;
      told.set(`${namespace} ${part.object} ${reason} ${byItself} ${gist}`, {
        object: part.object,
        namespace,
        owners: part.object === object ? [] : [object],
        reason,
        message: `${objectDisplayName(part.object)}: ${message}`,
        isTrouble: !byItself,
      });
    }
  }
  return told;
}
