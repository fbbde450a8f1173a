// Decides the next step of a move from the state of both clusters. `home` is the original cluster
// and `away` the target. The record says which side has each member's data, and both sets follow
// it. A member is stopped, its pod disappears, its last changes are copied, and then one write of
// the record assigns it to the other side. Until that write, it can restart where it was.
import type { Node, PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { isConditionTrue } from '../../../core/api/meta/conditions.ts';
import { matches } from '../../../core/api/meta/labels.ts';
import { isObserved, isTerminating, nameOf, uidOf } from '../../../core/api/meta/object.ts';
import {
  isStoppedOrStarting,
  type AnySet,
  type SetHook,
} from '../../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf, podNameOf } from '../../../core/api/ordinal/members.ts';
import {
  claimNamesOf,
  isOfflineMember,
  membersOf,
  membersOnSide,
  otherSide,
  runningOnSide,
  type MoveSide,
} from '../../../core/api/ordinal/move-record.ts';
import { parseRanges, rangeContaining } from '../../../core/api/ordinal/ordinal-ranges.ts';
import { isReadWriteOncePod } from '../../../core/volume-copy/plan/helper-pod.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import { isUp } from '../../../core/workload/plan/working-pods.ts';
import { reasonsAgainstStop, refusalAmong } from '../../stops/plan/stop-reasons.ts';
import { budgetsFor, budgetCountsFor, drainBudgetNameOf } from './budgets.ts';
import { otherUserOf } from './claim-users.ts';
import { alignGroup, withPresentScale, waitForGroup } from './group/align.ts';
import { assertStepKeepsData } from './invariants.ts';
import { claimsToKeep } from './kept-claims.ts';
import { hasOverriddenFields, specForRunning } from './shape.ts';
import { nextSpecUpdateStep, mayHaveOutdatedSpec, isRollingOut } from './updates.ts';
import type { Transfer, CopyProgress, SideView, MoveStep, MoveView } from './view.ts';
import { duplicateMemberWarnings, warnOfDeletedClaims } from './warnings.ts';

const SIDES = ['home', 'away'] as const;
const wait = (what: string): MoveStep => ({ type: 'wait', what });

/** With an undefined `goal`, no member moves, and stopped members are restarted. */
export function nextMoveStep(
  view: MoveView,
  goal: MoveSide | undefined,
  progress: CopyProgress,
): MoveStep {
  const step = chooseStep(view, goal, progress);
  assertStepKeepsData(view, step);
  return step;
}

function chooseStep(view: MoveView, goal: MoveSide | undefined, progress: CopyProgress): MoveStep {
  const { record } = view;
  if (record.isEnding) return { type: goal ? 'end' : 'rest' };
  // A start brings back the earlier members, also those that would have moved meanwhile (OS-212).
  const halted = SIDES.map((side) => view[side].set).find(isStoppedOrStarting);
  if (halted) return wait(`${nameOf(halted)} has been started again (remove spec.stopped)`);
  const { stopped } = record;
  const from =
    stopped && membersOnSide(record, 'home').includes(stopped.ordinals[0]!) ? 'home' : 'away';
  const mayRestart = stopped && !progress.isDecided;
  if (mayRestart && (goal !== otherSide(from) || mayHaveOutdatedSpec(view, goal))) {
    return { type: 'restart', record: { ...record, stopped: undefined } };
  }
  const shaping = record.group
    ? alignGroup(view, goal, progress)
    : (noteSecondPods(view) ??
      placeholderInTheWay(view) ??
      followRecord(view) ??
      holdNamesOfMovedMembers(view, progress));
  if (shaping) return shaping;
  if (!goal) return { type: 'rest' };
  if (stopped) return transferStep(view, { from, ordinals: stopped.ordinals }, progress);
  const update = nextSpecUpdateStep(view, goal);
  if (update) return update;
  const left = membersOnSide(record, otherSide(goal));
  if (left.length === 0) {
    // A rollback does not wait for availability, because members may never have been healthy at the
    // target.
    const waiting = goal === 'away' ? waitForAvailable(view, goal) : undefined;
    return waiting ?? { type: 'note', record: { ...record, isEnding: true } };
  }
  const next = goal === 'away' ? left.slice(-1) : left.slice(0, 1);
  const transfer = { from: otherSide(goal), ordinals: record.isAtOnce ? left : next };
  return (
    refuseSharing(view, transfer, progress) ??
    holdDrains(view) ??
    keepClaims(view, transfer, progress) ??
    prepare(view, transfer, progress)
  );
}

const podOf = ({ set, pods }: SideView, ordinal: number) =>
  pods.find((pod) => nameOf(pod) === podNameOf(set, ordinal));

const podsOf = (side: SideView, ordinals: readonly number[]) =>
  side.group?.pods ?? ordinals.flatMap((ordinal) => podOf(side, ordinal) ?? []);

function isMemberUp(side: SideView, ordinal: number): boolean {
  const pod = podOf(side, ordinal);
  return pod !== undefined && isUp(pod);
}

const placeholderOf = ({ set, placeholders }: SideView, ordinal: number) =>
  placeholders.find((pod) => nameOf(pod) === podNameOf(set, ordinal));

/**
 * Waits until the controller has observed the spec. From then on, it creates no more pods from an
 * older spec.
 */
const waitForObservedGeneration = ({ set, group }: SideView) =>
  group || isObserved(set)
    ? undefined
    : wait(`the controller of ${set.kind}s has seen ${nameOf(set)}`);

/** Records duplicate pods before they are stopped, because no evidence remains afterwards. */
function noteSecondPods(view: MoveView): MoveStep | undefined {
  const { record } = view;
  const known = new Set(record.losses);
  const warning = SIDES.flatMap((side) => duplicateMemberWarnings(view, side)).find(
    (one) => !known.has(one),
  );
  if (warning === undefined) return undefined;
  return { type: 'note', record: { ...record, losses: [...known, warning] }, warning };
}

/**
 * Whether every member has a placeholder pod in the original cluster. A member that is still
 * stopping has no placeholder yet.
 */
const holdsAllNames = ({ home, record }: MoveView) =>
  membersOf(record).every((ordinal) => placeholderOf(home, ordinal));

/**
 * Aligns both sets with the record. Removals come first, and no set gets a member that the other
 * may still run.
 */
function followRecord(view: MoveView): MoveStep | undefined {
  const { record } = view;
  const changes = SIDES.flatMap((side) => {
    const { set } = view[side];
    const running = runningOnSide(record, side);
    const shape = specForRunning(
      set.kind,
      record.own,
      running,
      side === 'home' && holdsAllNames(view),
    );
    const asked = new Set(runningOrdinalsOf(set));
    const more = running.filter((ordinal) => !asked.has(ordinal));
    return hasOverriddenFields(set, shape) ? [] : [{ side, shape, more }];
  });
  const change = changes.find(({ more }) => more.length === 0) ?? changes[0];
  if (!change) return strayPod(view);
  const { side, shape, more } = change;
  const other = view[otherSide(side)];
  const duplicate = more.map((ordinal) => podOf(other, ordinal)).find((pod) => pod !== undefined);
  const isContested = more.some((ordinal) => runningOrdinalsOf(other.set).includes(ordinal));
  if (isContested) {
    // Both sets were changed externally. The other set first drops the members that are not
    // assigned to it.
    const own = runningOnSide(record, otherSide(side)).filter((candidate) =>
      runningOrdinalsOf(other.set).includes(candidate),
    );
    return {
      type: 'shape',
      side: otherSide(side),
      shape: specForRunning(other.set.kind, record.own, own),
    };
  }
  if (duplicate) return podDeletionStep(view, otherSide(side), duplicate);
  const joined = side === 'away' && more.length > 0 ? recordJoinedMembers(view, more) : undefined;
  const { set } = view[side];
  const isScaled = runningOrdinalsOf(set).some(
    (ordinal) => !membersOnSide(record, side).includes(ordinal),
  );
  const undone = `the replicas of ${nameOf(set)} were changed during the move; that change is undone`;
  const warning = isScaled ? undone : undefined;
  return joined ?? { type: 'shape', side, shape, warning };
}

/** Finds a placeholder that holds the name of a member which should run on that side. */
function placeholderInTheWay(view: MoveView): MoveStep | undefined {
  for (const side of SIDES) {
    const running = runningOnSide(view.record, side);
    const pod = running.map((ordinal) => placeholderOf(view[side], ordinal)).find(Boolean);
    if (pod && !isTerminating(pod)) return { type: 'delete-pod', side, pod };
  }
  return undefined;
}

/**
 * Creates missing placeholders for members that have already moved. They are missing if an earlier
 * version of Ordinal began the move, or if they were rejected or deleted.
 */
function holdNamesOfMovedMembers(view: MoveView, progress: CopyProgress): MoveStep | undefined {
  if (view.record.stopped) return undefined;
  return holdNames(view, { from: 'home', ordinals: runningOnSide(view.record, 'away') }, progress);
}

function holdNames(
  view: MoveView,
  { from, ordinals }: Transfer,
  progress: CopyProgress,
): MoveStep | undefined {
  const ordinal = ordinals.find(
    (candidate) =>
      !isOfflineMember(view.record, candidate) &&
      !placeholderOf(view[from], candidate) &&
      !progress.refusedPlaceholders?.includes(candidate),
  );
  return ordinal === undefined ? undefined : { type: 'create-placeholder', side: from, ordinal };
}

function refuseSharing(
  view: MoveView,
  { from, ordinals }: Transfer,
  { isGroupUp }: CopyProgress,
): MoveStep | undefined {
  const claims = ordinals.flatMap((ordinal) => claimNamesOf(view.home.set, ordinal, view.record));
  const sides = isGroupUp ? [otherSide(from)] : SIDES;
  const user = sides.map((side) => otherUserOf(claims, view[side])).find(Boolean);
  if (user === undefined) return undefined;
  const action = 'stop that pod, then run the command again';
  return { type: 'refuse', message: `${user}, which the move has to copy`, action };
}

/** Finds a member's pod on the wrong side, started by hand or by `kubectl apply`. */
function strayPod(view: MoveView): MoveStep | undefined {
  for (const side of SIDES) {
    const others = membersOnSide(view.record, otherSide(side));
    const pod = others.map((ordinal) => podOf(view[side], ordinal)).find(Boolean);
    if (pod) return podDeletionStep(view, side, pod);
  }
  return undefined;
}

/**
 * Deletes the pod directly. An ordered set would first wait for lower members, which may depend on
 * this one.
 */
function podDeletionStep(view: MoveView, side: MoveSide, pod: Pod): MoveStep {
  if (isTerminating(pod)) return wait(`pod ${nameOf(pod)} has stopped`);
  return waitForObservedGeneration(view[side]) ?? { type: 'delete-pod', side, pod };
}

/**
 * Tells the target set which members have already joined in the original cluster, so that their
 * `join` hook does not run again.
 */
function recordJoinedMembers(
  { home, away }: MoveView,
  starting: readonly number[],
): MoveStep | undefined {
  if (!away.set.spec?.hooks?.join) return undefined;
  const has = ({ status }: AnySet, ordinal: number) =>
    rangeContaining(parseRanges(status?.members?.split(',')), ordinal) !== undefined;
  const members = home.set.status?.members ?? '';
  const isUnknown = (ordinal: number) => has(home.set, ordinal) && !has(away.set, ordinal);
  if (!starting.some(isUnknown)) return undefined;
  return waitForObservedGeneration(away) ?? { type: 'tell-joined', members };
}

/** Blocks evictions in both clusters, because neither can count the ready members of both. */
function holdDrains(view: MoveView): MoveStep | undefined {
  const { set, budgets } = view.home;
  const hasBudget = budgetsFor(set, budgets, set.spec?.template.metadata?.labels).length > 0;
  if (!hasBudget && view.record.own.minAvailable === undefined) return undefined;
  const isHeld = (side: MoveSide) =>
    view[side].budgets.some((budget) => nameOf(budget) === drainBudgetNameOf(set));
  const side = SIDES.find((candidate) => !isHeld(candidate));
  return side && { type: 'hold-drains', side };
}

function keepClaims(
  view: MoveView,
  { from: side }: Transfer,
  progress: CopyProgress,
): MoveStep | undefined {
  const claims = progress.cannotKeepClaims ? [] : claimsToKeep(view, side);
  return claims.length > 0 ? { type: 'keep-claims', side, claims } : undefined;
}

function waitForAvailable(view: MoveView, side: MoveSide): MoveStep | undefined {
  const { set, group } = view[side];
  if (group) return waitForGroup(group.workloads);
  const running = runningOnSide(view.record, side);
  const late = running.find((ordinal) => !isMemberUp(view[side], ordinal));
  if (late !== undefined) return wait(`pod ${podNameOf(set, late)} is ready`);
  if (isRollingOut(view[side])) return wait(`the rollout of ${nameOf(set)} has finished`);
  // Uses the set's status, so that availability is judged by its own cluster's clock.
  const isEarly = (set.status?.availableReplicas ?? 0) < running.length;
  return (
    waitForObservedGeneration(view[side]) ??
    (isEarly ? wait(`${nameOf(set)} is available`) : undefined)
  );
}

/** The existing PVCs of the members in transit. */
function claimsOf(view: MoveView, { from, ordinals }: Transfer): PersistentVolumeClaim[] {
  const { set, claims } = view[from];
  const names = new Set(ordinals.flatMap((ordinal) => claimNamesOf(set, ordinal, view.record)));
  return claims.filter((claim) => names.has(nameOf(claim)) && claim.status?.phase !== 'Pending');
}

/** A PVC that was bound after the copy was opened is not part of it, so a new copy is needed. */
function copyOf(
  claims: readonly PersistentVolumeClaim[],
  progress: CopyProgress,
): CopyProgress['copy'] {
  const isComplete = claims.every((claim) => progress.copiedClaims.includes(nameOf(claim)));
  return isComplete ? progress.copy : 'none';
}

/** The steps that are taken while the members still run. */
function prepare(view: MoveView, transfer: Transfer, progress: CopyProgress): MoveStep {
  const { record } = view;
  const { from, ordinals } = transfer;
  const pods = podsOf(view[from], ordinals);
  const pod = !record.isAtOnce && pods[0] && isUp(pods[0]) ? pods[0] : undefined;
  // A member that is unhealthy in the target cluster moves back without waiting, because the other
  // members may be waiting for it.
  const isOrderly = !record.isAtOnce && (pod !== undefined || from === 'home');
  const hook = pod && handOverOf(view, pod, from);
  const labels = hook ? view[from].set.spec?.template.metadata?.labels : pod?.metadata.labels;
  const waiting =
    waitForObservedGeneration(view.home) ??
    waitForObservedGeneration(view.away) ??
    (isOrderly ? waitForAvailable(view, otherSide(from)) : undefined) ??
    (pod && waitForAllowedDisruption(view, labels));
  if (waiting) return waiting;
  const claims = claimsOf(view, transfer);
  const reason = refusalAmong(
    pods.flatMap((stopping) => reasonsAgainstStop({ pod: stopping, claims }, 'move')),
  );
  if (reason) return { type: 'refuse', message: reason.message, action: reason.remedy, side: from };
  const copy = copyOf(claims, progress);
  if (claims.length > 0 && !claims.some(isReadWriteOncePod) && copy !== 'close') {
    if (copy === 'none') return { type: 'open-copy', transfer };
    return { type: 'copy', transfer, isLast: false };
  }
  if (claims.some(isReadWriteOncePod) && !progress.isTriedOut) return { type: 'try-out', transfer };
  if (pod && hook && progress.handedOver !== uidOf(pod)) {
    const canTakeOver = (ordinal: number) =>
      ordinal !== ordinals[0] && SIDES.some((side) => isMemberUp(view[side], ordinal));
    if (!membersOf(record).some(canTakeOver))
      return wait(`a member can take over from ${nameOf(pod)}`);
    return { type: 'hand-over', side: from, pod, hook };
  }
  const nodes = [...new Set(pods.flatMap(({ spec }) => spec?.nodeName ?? []))];
  const stopped = { ordinals: [...ordinals], nodes };
  return { type: 'stop', record: { ...withPresentScale(record, view[from]), stopped }, transfer };
}

/** Returns the `handOver` hook if the pod is the leader and is not the only running member. */
function handOverOf(view: MoveView, { metadata }: Pod, side: MoveSide): SetHook | undefined {
  const selector = parsedSelector(view.record.own.leader?.selector);
  const leads = selector !== undefined && matches(selector, metadata.labels);
  const running = SIDES.flatMap((one) => runningOnSide(view.record, one));
  return leads && running.length > 1 ? view[side].set.spec?.hooks?.handOver : undefined;
}

function waitForAllowedDisruption(
  view: MoveView,
  labels: Record<string, string> | undefined,
): MoveStep | undefined {
  const { home, away, record } = view;
  const both = { pods: [...home.pods, ...away.pods], budgets: [...home.budgets, ...away.budgets] };
  const counts = budgetCountsFor({ set: home.set, record, ...both }, labels);
  const short = counts.find(({ ready, needed }) => ready <= needed);
  if (!short) return undefined;
  return wait(`${short.needed + 1} pods are ready, not ${short.ready}, for ${short.rule}`);
}

/** The steps that are taken while the members stop, and afterwards. */
function transferStep(view: MoveView, transfer: Transfer, progress: CopyProgress): MoveStep {
  const { record } = view;
  const { from, ordinals } = transfer;
  const pods = podsOf(view[from], ordinals);
  const pod = pods.find((candidate) => !isTerminating(candidate)) ?? pods[0];
  if (pod) return podDeletionStep(view, from, pod);
  const silent = view[from].nodes.find(mayStillRunPods);
  const waiting =
    waitForObservedGeneration(view[from]) ??
    (silent && wait(`node ${nameOf(silent)} is ready or out of service: its pod may still run`));
  // From here on, no pod can write to the volumes during the final pass.
  const before =
    waiting ??
    (record.group ? refuseSharing(view, transfer, progress) : holdNames(view, transfer, progress));
  if (before) return before;
  const claims = claimsOf(view, transfer);
  const copy = copyOf(claims, progress);
  if (claims.length > 0 && copy !== 'whole') {
    return copy === 'none'
      ? { type: 'open-copy', transfer }
      : { type: 'copy', transfer, isLast: true };
  }
  const atHome = record.atHome + (from === 'home' ? -ordinals.length : ordinals.length);
  const warning = warnOfDeletedClaims(view, transfer);
  const losses = warning && { losses: [...(record.losses ?? []), warning] };
  const given = { ...record, atHome, stopped: undefined, ...losses };
  return { type: 'give', record: given, transfer, warning };
}

function mayStillRunPods({ spec, status }: Node): boolean {
  const isOff = spec?.taints?.some(({ key }) => key === 'node.kubernetes.io/out-of-service');
  return !isOff && !isConditionTrue(status?.conditions, 'Ready');
}
