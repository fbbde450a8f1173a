// Explains why a StatefulSet has not converged. The planner reports what waits for what. For
// members that wait for no other member, the reason is sought outside the set.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { helmReleaseOf, helmRollbackText } from '../../../../core/api/meta/helm-release.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { reportedStall, type Stall } from '../../../../core/api/ordinal/accepted-spec.ts';
import {
  isDividedSet,
  isStoppedOrStarting,
  type AnySet,
} from '../../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals, isClaimOfSet, podNameOf } from '../../../../core/api/ordinal/members.ts';
import { validationErrorsOf } from '../../../../core/api/ordinal/ordinalset-validation.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { setWithRunningSpec } from '../../../../core/api/ordinal/running-spec.ts';
import {
  nameCollisionsOf,
  claimCollisionMessage,
} from '../../../../core/api/ordinal/same-claims.ts';
import { quoted } from '../../../../core/base/pure/command.ts';
import { memberPodsOf, plannedSet } from '../../../../statefulset/controller/plan/observed-set.ts';
import { plan } from '../../../../statefulset/controller/plan/plan.ts';
import type { Plan, Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { podWaitKey } from '../../../../statefulset/controller/plan/waits/waits.ts';
import { kubectl } from '../command.ts';
import { explainLeftoverRecords } from '../databases/leftover-records.ts';
import { withSaveFirst } from '../databases/save-first.ts';
import { explainStrandedReplicas } from '../databases/stranded-replicas.ts';
import type { ClusterFacts } from '../facts.ts';
import { withHelmRemedies, withSteps } from '../helm-remedies.ts';
import { explainDividedSet } from '../kinds/explain-divided.ts';
import { explainCutOff } from '../network/cut-off-members.ts';
import { explainPeerDnsWait } from '../network/explain-peers.ts';
import { explainSetService, notesOnSetService } from '../network/explain-set-service.ts';
import { explainPod, stateOf, stateSince } from '../pods/explain-pod.ts';
import { overdue } from '../pods/first-minutes.ts';
import { explainNextStart } from '../pods/next-start.ts';
import {
  makeReason,
  severityOf,
  type DerivedExplanation,
  type MemberReport,
  type Note,
  type Reason,
} from '../reason.ts';
import { notesOnReleasedVolumes } from '../volumes/deleted-claims.ts';
import { notesOnData } from './data-notes.ts';
import { editedObjectOf } from './edited-object.ts';
import { snapshotOf } from './engine-view.ts';
import { notesOnBudgets } from './explain-budgets.ts';
import { explainCreation } from './explain-creation.ts';
import { explainWait, blocksOnlyOwnPod, rangeOf } from './explain-gate.ts';
import { belowHold, explainHold } from './explain-hold.ts';
import { explainLeader } from './explain-leader.ts';
import { explainOldData, notesOnLeaving } from './explain-leaving.ts';
import { notesOnKeptClaims, troubleOfHelper } from './explain-migration.ts';
import { explainMove } from './explain-move.ts';
import { explainRival } from './explain-rival.ts';
import { explainRollback } from './explain-rollback.ts';
import { explainSetWaits } from './explain-set-waits.ts';
import { explainStop, notesOnStop, stoppedSummary } from './explain-stop.ts';
import { explainBlockedVerification } from './explain-verification.ts';
import { withoutSpreading } from './failing-member.ts';
import { notesOnHeldFields } from './held-fields.ts';
import { mergeMembers } from './merge-members.ts';
import { explainOutdated } from './outdated-pods.ts';
import { explainRepelled } from './repelling-pods.ts';
import { explainReplacement, hasNewTemplate, isStuck } from './replacement.ts';
import { undoStep } from './undo-step.ts';

/** Explains what each member of a set waits for. The function is pure. */
export function explainSet(set: AnySet, facts: ClusterFacts): ExplainedSet {
  const explained = withDangers(set, facts, withCutOff(set, facts, explainMembers(set, facts)));
  const notes = [
    ...(explained.notes ?? []),
    ...notesOnData(set, facts),
    ...notesOnKeptClaims(set, facts),
    ...notesOnSetService(set, facts, explained.waits),
  ];
  const safe = withSteps(explained, (step) => withSaveFirst(step, facts.pods));
  return withHelmRemedies(set, notes.length > 0 ? { ...safe, notes } : safe);
}

/** Adds what endangers the data although all members may be ready. */
function withDangers(set: AnySet, facts: ClusterFacts, explained: ExplainedSet): ExplainedSet {
  const reasons = [
    explainLeader(set, facts) ?? [],
    explainRival(set, facts) ?? [],
    explainNextStart(set, facts),
    explainStrandedReplicas(set, facts),
    explainLeftoverRecords(set, facts),
  ].flat();
  if (reasons.length === 0) return explained;
  const severity = explained.severity === 'down' ? 'down' : 'degraded';
  return { ...explained, severity, waits: [...reasons, ...explained.waits], isSettled: false };
}

/** It follows the reasons of the last member that runs and is not ready. */
function withCutOff(set: AnySet, facts: ClusterFacts, explained: ExplainedSet): ExplainedSet {
  const last = explained.members.findLast(({ state }) => state === 'not ready');
  const cause = last && explainCutOff(set, facts);
  if (!cause) return explained;
  const members = explained.members.map((member) =>
    member === last ? { ...member, waits: [...member.waits, cause] } : member,
  );
  return { ...explained, members };
}

function withHeldFields(set: AnySet, facts: ClusterFacts, explained: ExplainedSet): ExplainedSet {
  const notes = [...notesOnHeldFields(set, facts), ...(explained.notes ?? [])];
  return notes.length > 0 ? { ...explained, notes } : explained;
}

type ExplainedSet = DerivedExplanation & { readonly isSettled: boolean };

function explainMembers(set: AnySet, facts: ClusterFacts): ExplainedSet {
  const faults = [
    ...validationErrorsOf(set),
    ...(set.kind === 'OrdinalSet' ? claimFaults(set, facts) : []),
  ];
  const stall =
    faults.length > 0
      ? { reason: 'InvalidSpec' as const, message: faults.join('; ') }
      : reportedStall(set);
  // A divided set explains a missing link better, together with its clusters.
  if (stall && (faults.length > 0 || !isDividedSet(set)))
    return withHeldFields(set, facts, explainStalled(set, stall, facts));
  if (isDividedSet(set)) return withHeldFields(set, facts, explainDividedSet(set, facts));
  const snapshot = snapshotOf(set, facts);
  const decided = plan(snapshot);
  if (isStoppedOrStarting(set)) return explainStopped(snapshot, decided, facts);
  const pods = new Map(snapshot.pods.map((pod) => [ordinalOf(pod), pod]));
  const gates = gatesByOrdinal(snapshot, decided, facts);
  const creations = creationsOf(snapshot, decided, facts);
  const outdated = explainOutdated(snapshot, facts);
  const deadlock = explainBlockedVerification(snapshot);
  const holds = [...deadlock, ...explainHold(snapshot, facts)];
  const revised = (reason: Reason) => belowHold(withoutSpreading(reason, snapshot, facts), holds);
  const owing = decided.waits.flatMap((wait) =>
    wait.gate === 'LeaveNeedsPod' ? rangeOf(wait).first : [],
  );
  const reports = ordinalsOf(set, [...pods.keys(), ...owing]).map((ordinal): MemberReport => {
    const pod = pods.get(ordinal);
    const own = pod ? explainMember(pod, snapshot, facts) : (creations.get(ordinal) ?? []);
    const overriding = outdated.get(ordinal);
    // A pod that blocks its own replacement is not reported as waiting for others.
    const others = own.some(isStuck) ? [] : (gates.get(ordinal) ?? []);
    const reasons = overriding
      ? [overriding, ...(pod ? explainPod(pod, facts) : [])]
      : [...own, ...others];
    const state = stateOf(pod);
    const since = pod && state !== 'ready' ? stateSince(pod) : undefined;
    return {
      object: podWaitKey(podNameOf(set, ordinal)),
      ordinals: { first: ordinal, last: ordinal },
      state,
      ...(since === undefined ? {} : { since }),
      waits: reasons.map(revised),
    };
  });
  const members = mergeMembers(reports);
  const whole = [...explainSetWaits(snapshot, decided), ...holds];
  const isQuiet = whole.length === 0 && members.every((member) => member.waits.length === 0);
  const service = explainSetService(set, facts, isQuiet);
  const peers = explainPeerDnsWait(snapshot, members, facts);
  const move = explainMove(set);
  // The note advises a rollback, which in that deadlock may return to the template that crashes.
  const failure = deadlock.length > 0 ? [] : notesOnFailure(set, facts);
  const notes: Note[] = [...failure, ...peers.notes, ...notesOnReleased(set, facts)];
  notes.push(...notesOnLeaving(snapshot, decided.waits), ...notesOnBudgets(snapshot));
  const waits = [...(move ? [move] : []), ...whole, ...(service ? [service] : []), ...peers.waits];
  return {
    object: `${set.kind}/${nameOf(set)}`,
    namespace: namespaceOf(set),
    severity: severityOfSet(waits, members),
    summary: summaryOf(snapshot, reports),
    waits,
    members,
    ...(notes.length > 0 && { notes }),
    isSettled: waits.length === 0 && members.every((member) => member.waits.length === 0),
  };
}

const notesOnReleased = (set: AnySet, facts: ClusterFacts) =>
  notesOnReleasedVolumes(namespaceOf(set), (name) => isClaimOfSet(set, name), facts);

/** No member is updated or removed meanwhile, so only the state of each pod matters. */
function explainStopped(snapshot: Snapshot, decided: Plan, facts: ClusterFacts): ExplainedSet {
  const { set } = snapshot;
  const pods = new Map(snapshot.pods.map((pod) => [ordinalOf(pod), pod]));
  const gates = gatesByOrdinal(snapshot, decided, facts);
  const creations = creationsOf(snapshot, decided, facts);
  const holds = explainHold(snapshot, facts);
  const ordinals = [...pods.keys(), ...creations.keys()].toSorted((a, b) => a - b);
  const reports = ordinals.map((ordinal): MemberReport => {
    const pod = pods.get(ordinal);
    const own = pod ? explainPod(pod, facts) : (creations.get(ordinal) ?? []);
    return {
      object: podWaitKey(podNameOf(set, ordinal)),
      ordinals: { first: ordinal, last: ordinal },
      state: stateOf(pod),
      waits: [...own, ...(gates.get(ordinal) ?? [])].map((reason) => belowHold(reason, holds)),
    };
  });
  const waits = [...explainSetWaits(snapshot, decided), ...explainStop(snapshot), ...holds];
  const notes = [...notesOnStop(snapshot), ...notesOnReleased(set, facts)];
  return {
    object: `${set.kind}/${nameOf(set)}`,
    namespace: namespaceOf(set),
    severity: severityOfSet(waits, reports),
    summary: stoppedSummary(set, snapshot.pods) ?? `starting, ${summaryOf(snapshot, reports)}`,
    waits,
    members: mergeMembers(reports),
    ...(notes.length > 0 && { notes }),
    isSettled: waits.length === 0 && reports.length === 0,
  };
}

/**
 * Reports an exceeded progress deadline. It is only a note, because the members' reasons name the
 * cause.
 */
function notesOnFailure(set: AnySet, facts: ClusterFacts): string[] {
  const progress = findCondition(set.status?.conditions, 'Progressing');
  if (progress?.reason !== 'ProgressDeadlineExceeded') return [];
  const release = helmReleaseOf(set);
  const [undo] = undoStep(set, facts).commands;
  const rollback = release ? helmRollbackText(set, release) : undo && quoted(undo);
  const remedy = rollback ? `fix the cause, or roll back with ${rollback}` : 'fix the cause';
  return [`the rollout has failed, because ${progress.message}; ${remedy}`];
}

function severityOfSet(waits: readonly Reason[], members: readonly MemberReport[]) {
  const all = [...waits, ...members.flatMap((member) => member.waits)];
  return severityOf(all, members.length === 0 || members.some(({ state }) => state === 'ready'));
}

/** OS-409: two sets whose claims have the same names would share volumes. */
function claimFaults(set: AnySet, { sets = [] }: ClusterFacts): string[] {
  return nameCollisionsOf(set).flatMap((collision) =>
    sets
      .filter((other) => nameOf(other) === collision.set)
      .flatMap((other) => claimCollisionMessage(set, collision, other) ?? []),
  );
}

/** The controller only repairs and scales a set whose last edit it has not accepted (OS-109). */
function explainStalled(set: AnySet, stall: Stall, facts: ClusterFacts) {
  const removals = removalWaitsOfStalled(set, facts);
  const reports = memberPodsOf(set, facts.pods).map((pod): MemberReport => {
    const ordinal = ordinalOf(pod);
    const ordinals = { first: ordinal, last: ordinal };
    const waits = [...explainPod(pod, facts), ...(removals.get(ordinal) ?? [])];
    return { object: podWaitKey(nameOf(pod)), ordinals, state: stateOf(pod), waits };
  });
  const wanted = desiredOrdinals(setWithRunningSpec(set, facts));
  const ready = reports.filter(
    ({ state, ordinals }) => state === 'ready' && wanted.indexOf(ordinals.first) >= 0,
  ).length;
  const reason = makeReason('InvalidSpec', {
    message: `${stall.reason === 'InvalidSpec' ? `${invalidText(set)}: ` : ''}${stall.message}`,
    opens:
      stall.reason === 'InvalidSpec'
        ? 'correct the spec:'
        : 'remove that cause, or correct the spec:',
    commands: [kubectl('edit', editedObjectOf(set))],
  });
  return {
    object: `${set.kind}/${nameOf(set)}`,
    namespace: namespaceOf(set),
    severity: severityOfSet([reason], reports),
    summary: stoppedSummary(set, reports) ?? `${ready} of ${wanted.count} ready`,
    waits: [reason],
    members: mergeMembers(reports.toSorted((a, b) => a.ordinals.first - b.ordinals.first)),
    isSettled: false,
  };
}

/** By ordinal, what the scale-down of a stalled set waits for, such as a hook or the quorum. */
function removalWaitsOfStalled(set: AnySet, facts: ClusterFacts): Map<number, Reason[]> {
  const isHeld = set.status?.accepted?.lastEdit?.holdsRemovals;
  const isKnown = reportedStall(set) && !isHeld && !isDividedSet(set);
  const running = isKnown && plannedSet(set, reportedStall(set), facts);
  if (!running) return new Map();
  const snapshot = snapshotOf(running, facts);
  const gates = [...gatesByOrdinal(snapshot, plan(snapshot), facts)];
  return new Map(gates.filter(([ordinal]) => desiredOrdinals(running).indexOf(ordinal) < 0));
}

const invalidText = ({ status }: AnySet) =>
  status?.accepted
    ? 'its last edit is not carried out, and lost pods are recreated as they were'
    : 'its spec is invalid, so the controller does not reconcile it';

/** The existing and the desired ordinals, ascending. */
function ordinalsOf(set: AnySet, others: readonly number[]): number[] {
  const { count, ordinalAt } = desiredOrdinals(set);
  const wanted = Array.from({ length: count }, (_, index) => ordinalAt(index));
  return [...new Set([...wanted, ...others])].toSorted((left, right) => left - right);
}

function explainMember(pod: Pod, snapshot: Snapshot, facts: ClusterFacts): Reason[] {
  const repelled = explainRepelled(pod, snapshot);
  if (repelled) return [repelled];
  // The set waits for an outdated pod too, and more time may not help that one.
  const ofPod = explainPod(pod, hasNewTemplate(pod, snapshot) ? overdue(facts) : facts);
  const reasons = [...explainOldData(pod, snapshot), ...ofPod];
  return (
    explainRollback(pod, reasons, { snapshot, facts }) ??
    explainReplacement(pod, reasons, { snapshot, facts })
  );
}

/**
 * Maps each ordinal to the reasons why the controller makes that pod wait, apart from the pod's own
 * state.
 */
function gatesByOrdinal(
  snapshot: Snapshot,
  { waits }: Plan,
  facts: ClusterFacts,
): Map<number, Reason[]> {
  const found = new Map<number, Reason[]>();
  for (const wait of waits) {
    const reason = troubleOfHelper(wait, facts) ?? explainWait(snapshot, wait);
    if (!reason) continue;
    const { first, last } = rangeOf(wait);
    for (let ordinal = first; ordinal <= last; ordinal++) {
      // A pod whose update waits for that same pod is explained in replacement.ts.
      const isItself = wait.waitsFor.object === podWaitKey(podNameOf(snapshot.set, ordinal));
      if (isItself && !blocksOnlyOwnPod(wait.gate)) continue;
      found.set(ordinal, [...(found.get(ordinal) ?? []), reason]);
    }
  }
  return found;
}

/** The reasons, by ordinal, why pods that no gate blocks are still missing. */
function creationsOf(
  snapshot: Snapshot,
  { stages }: Plan,
  facts: ClusterFacts,
): Map<number, Reason[]> {
  const found = new Map<number, Reason[]>();
  for (const { ordinal, actions } of stages.flatMap(({ tasks }) => tasks)) {
    for (const action of actions) {
      if (action.type !== 'create-pod' || action.claims.terminating.length > 0) continue;
      const creation = { pod: action.pod, claims: action.claims.create };
      found.set(ordinal, [explainCreation(snapshot, creation, facts)]);
    }
  }
  return found;
}

/** `1 of 3 ready, 2 of 3 updated`. */
function summaryOf({ set, revisions, pods }: Snapshot, reports: readonly MemberReport[]): string {
  const { count: wanted, indexOf } = desiredOrdinals(set);
  const isWanted = ({ ordinals }: MemberReport) => indexOf(ordinals.first) >= 0;
  const ready = reports.filter((report) => report.state === 'ready' && isWanted(report)).length;
  const update = nameOf(revisions.update);
  const members = pods.filter((pod) => indexOf(ordinalOf(pod)) >= 0);
  const updated = members.filter((pod) => revisionOf(pod) === update).length;
  const isUpdating = pods.some((pod) => revisionOf(pod) !== update);
  return `${ready} of ${wanted} ready${isUpdating ? `, ${updated} of ${wanted} updated` : ''}`;
}
