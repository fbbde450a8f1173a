// What every decision of the controller must keep to, whatever it sees: written from the rules, not
// from the planner. Pure: a snapshot and a plan go in, the broken rule comes out.
import type {
  PersistentVolumeClaim,
  Pod,
  StatefulSet,
} from '../../src/core/api/generated/types.ts';
import { controllerOf, nameOf, uidOf } from '../../src/core/api/meta/object.ts';
import type { AnySet } from '../../src/core/api/ordinal/any-set.ts';
import { parseOrdinals, rangeContaining } from '../../src/core/api/ordinal/ordinal-ranges.ts';
import { parseTime } from '../../src/core/base/pure/time.ts';
import type { Action, Plan, Snapshot } from '../../src/statefulset/controller/plan/snapshot.ts';

interface Seen {
  readonly snapshot: Snapshot;
  readonly actions: readonly Action[];
  /** Broken members of OrdinalSets that the update takes out of turn. */
  readonly repairs: readonly Action[];
  readonly start: number;
  readonly replicas: number;
  /** Of the replicas, those that are there for an update only. */
  readonly extra: number;
  readonly monotonic: boolean;
  /** Pods by slot. */
  readonly slots: readonly (Pod | undefined)[];
  /** Ascending ordinals. */
  readonly condemned: readonly Pod[];
}

/** OS-302: a pod that is not ready and of an old revision is replaced at once. */
function isRepair({ set, pods }: Snapshot, action: Action): boolean {
  if (set.kind !== 'OrdinalSet' || action.type !== 'delete-pod' || action.why !== 'update') {
    return false;
  }
  return pods.some((pod) => nameOf(pod) === action.name && !isReady(pod));
}

type DeleteAction = Extract<Action, { type: 'delete-pod' }>;
type Rule = (seen: Seen) => string | undefined;

/** Every rule by name. */
export const planRules: Readonly<Record<string, Rule>> = {
  onlyOwnPods,
  restWhileDeleted,
  createInOrder,
  createAtRevision,
  scaleDownInOrder,
  recreateAlone,
  updateInOrder,
  updateWithinBudget,
  deleteByUid,
  claimsByPolicy,
  repairInReach,
  keepsQuorum,
  resizesInPlace,
  surgesForUpdates,
};

/** The first of these rules that the plan breaks. */
export function brokenRule(
  snapshot: Snapshot,
  plan: Plan,
  names: readonly string[] = Object.keys(planRules),
): { rule: string; message: string } | undefined {
  const seen = look(snapshot, plan);
  for (const [rule, check] of Object.entries(planRules)) {
    if (!names.includes(rule)) continue;
    const message = check(seen);
    if (message !== undefined) return { rule, message };
  }
  return undefined;
}

function look(snapshot: Snapshot, plan: Plan): Seen {
  const { spec } = snapshot.set;
  const start = spec?.ordinals?.start ?? 0;
  const { extra = 0 } = plan;
  const replicas = (spec?.replicas ?? 1) + extra;
  const slots: (Pod | undefined)[] = Array.from({ length: replicas }, () => undefined);
  const condemned: Pod[] = [];
  for (const pod of snapshot.pods) {
    const ordinal = ordinalOf(nameOf(pod));
    if (ordinal >= start && ordinal < start + replicas) slots[ordinal - start] = pod;
    else if (ordinal >= 0) condemned.push(pod);
  }
  condemned.sort((a, b) => ordinalOf(nameOf(a)) - ordinalOf(nameOf(b)));
  const all = plan.stages.flatMap(({ tasks }) => tasks.flatMap((task) => task.actions));
  const repairs = all.filter((action) => isRepair(snapshot, action));
  const actions = all.filter((action) => !repairs.includes(action));
  const monotonic = spec?.podManagementPolicy !== 'Parallel';
  return { snapshot, actions, repairs, start, replicas, extra, monotonic, slots, condemned };
}

/** SS-114: what follows the last dash, if that is digits only; else -1. */
export function ordinalOf(podName: string): number {
  const digits = /^.*-([0-9]+)$/.exec(podName)?.[1];
  return digits === undefined ? -1 : Number(digits);
}

export function isReady(pod: Pod): boolean {
  const ready = pod.status?.conditions?.find(({ type }) => type === 'Ready');
  return pod.status?.phase === 'Running' && ready?.status === 'True';
}

/** Ready for minReadySeconds, and not terminating. */
function isSettled(pod: Pod | undefined, { set, nowMs }: Snapshot): boolean {
  return pod !== undefined && pod.metadata.deletionTimestamp === undefined && isUp(pod, set, nowMs);
}

/** SS-544: available counts, not only ready. */
export function isUp(pod: Pod, set: StatefulSet, nowMs: number): boolean {
  if (!isReady(pod)) return false;
  const ready = pod.status?.conditions?.find(({ type }) => type === 'Ready');
  const sinceMs = parseTime(ready?.lastTransitionTime);
  const seconds = set.spec?.minReadySeconds ?? 0;
  return seconds === 0 || (sinceMs !== undefined && sinceMs + seconds * 1000 <= nowMs);
}

function deletions({ actions }: Seen, why: DeleteAction['why']): DeleteAction[] {
  return actions.filter(
    (action): action is DeleteAction => action.type === 'delete-pod' && action.why === why,
  );
}

function isCreated({ actions }: Seen, podName: string): boolean {
  return actions.some((action) => action.type === 'create-pod' && nameOf(action.pod) === podName);
}

/** OS-316: a member that is getting other resources. */
const isResizing = ({ metadata }: Pod) =>
  metadata.annotations?.['apps.ordinal.dev/resizing'] !== undefined;

export const revisionOf = (pod: Pod) =>
  isResizing(pod) ? '' : (pod.metadata.labels?.['controller-revision-hash'] ?? '');

/** SS-561 … SS-564: the pods of other owners are left alone. */
function onlyOwnPods({ snapshot }: Seen): string | undefined {
  const { set, pods } = snapshot;
  const stranger = pods.find((pod) => controllerOf(pod)?.uid !== uidOf(set));
  return stranger && `${nameOf(stranger)} is not controlled by the set`;
}

/** SS-606: a set that is being deleted touches no pods. */
function restWhileDeleted({ snapshot, actions }: Seen): string | undefined {
  if (snapshot.set.metadata.deletionTimestamp === undefined || actions.length === 0)
    return undefined;
  return `${actions.length} actions for a set that is being deleted`;
}

/** SS-303, SS-308, SS-320, SS-325: none before all lower ones are settled. */
function createInOrder(seen: Seen): string | undefined {
  const { actions, start, slots, monotonic, snapshot } = seen;
  const created = actions.flatMap((action) => (action.type === 'create-pod' ? [action.pod] : []));
  for (const pod of created) {
    const slot = ordinalOf(nameOf(pod)) - start;
    if (slot < 0 || slot >= slots.length) return `${nameOf(pod)} is out of range`;
    if (slots[slot]) return `${nameOf(pod)} exists`;
    const unsettled = slots.slice(0, slot).findIndex((lower) => !isSettled(lower, snapshot));
    // OS-335: the quorum simulation judges the order in which a rollout brings members back.
    if (isRecorded(snapshot.set, pod)) continue;
    if (monotonic && unsettled >= 0) return `${nameOf(pod)} before slot ${unsettled} is settled`;
  }
  if (monotonic && created.filter((pod) => !isRecorded(snapshot.set, pod)).length > 1)
    return `${created.length} pods created at once`;
  return undefined;
}

/** SS-421 … SS-424: below the partition the current revision, else that of the update. */
function createAtRevision(seen: Seen): string | undefined {
  const { snapshot, actions, start } = seen;
  const { set, revisions } = snapshot;
  const strategy = set.spec?.updateStrategy;
  const boundary =
    strategy?.type !== 'RollingUpdate'
      ? 0
      : strategy.rollingUpdate === undefined
        ? (set.status?.currentReplicas ?? 0)
        : (strategy.rollingUpdate.partition ?? 0);
  for (const action of actions) {
    if (action.type !== 'create-pod') continue;
    const isBelow = ordinalOf(nameOf(action.pod)) < start + boundary;
    const wanted = nameOf(isBelow ? revisions.current : revisions.update);
    if (!isBelow && mayKeepRevision(seen, action.pod)) continue;
    if (revisionOf(action.pod) !== wanted) return `${nameOf(action.pod)} is not at ${wanted}`;
  }
  return undefined;
}

/** The revision that the status of an OrdinalSet's rollout has for this member. */
function recordedRevision({ status }: AnySet, pod: Pod): string | undefined {
  const { previous = [], revision, updated } = status?.rollout ?? {};
  return [...previous, { revision, members: updated }].find(({ members }) =>
    rangeContaining(parseOrdinals(members), ordinalOf(nameOf(pod))),
  )?.revision;
}

const isRecorded = (set: AnySet, pod: Pod) => recordedRevision(set, pod) !== undefined;

/** OS-334: while another member is down too, a member of an OrdinalSet may keep its revision. */
function mayKeepRevision({ snapshot, slots }: Seen, created: Pod): boolean {
  const { set, revisions } = snapshot;
  const isOwn = [recordedRevision(set, created), nameOf(revisions.current)].includes(
    revisionOf(created),
  );
  return (
    set.kind === 'OrdinalSet' &&
    isOwn &&
    slots.filter((pod) => !isSettled(pod, snapshot)).length > 1
  );
}

/** SS-329 … SS-336: the highest first and one at a time, or all at once. */
function scaleDownInOrder(seen: Seen): string | undefined {
  const { monotonic, slots, condemned, snapshot } = seen;
  const gone = deletions(seen, 'condemned');
  for (const { name } of gone) {
    if (!condemned.some((pod) => nameOf(pod) === name)) return `${name} is not condemned`;
  }
  if (!monotonic || gone.length === 0) return undefined;
  // OS-312: one that is not ready goes before one that is still needed.
  const spec: AnySet['spec'] = snapshot.set.spec;
  const isMissing = (pod: Pod) => nameOf(pod) === gone[0]?.name && !isReady(pod);
  const hasQuorum = spec?.minAvailable !== undefined;
  if (hasQuorum && condemned.some(isMissing)) return undefined;
  const highest = condemned.at(-1);
  if (gone.length > 1 || gone[0]?.name !== (highest && nameOf(highest))) {
    return `${gone.map(({ name }) => name).join(', ')} before the highest`;
  }
  // OS-318: all that counts is how many are left (keepsQuorum).
  if (hasQuorum) return undefined;
  const unsettled = slots.findIndex((pod) => !isSettled(pod, snapshot));
  if (unsettled >= 0) return `${gone[0]?.name} before slot ${unsettled} is settled`;
  const firstUnsettled = condemned.find((pod) => !isSettled(pod, snapshot));
  if (highest === undefined || isSettled(highest, snapshot) || highest === firstUnsettled) {
    return undefined;
  }
  return `${nameOf(highest)} is unhealthy, and not the first`;
}

/** SS-495, SS-496: old and new never run together. */
function recreateAlone(seen: Seen): string | undefined {
  const { snapshot, actions } = seen;
  if (!isRecreate(seen)) return undefined;
  const update = nameOf(snapshot.revisions.update);
  const old = snapshot.pods.filter((pod) => revisionOf(pod) !== update).map(nameOf);
  const created = actions.find((action) => action.type === 'create-pod');
  if (created && old.length > 0) return `a creation while ${old.join(', ')} are there`;
  const wrong = deletions(seen, 'update').find(({ name }) => !old.includes(name));
  return wrong && `${wrong.name} is at the update revision already`;
}

function isRecreate({ snapshot }: Seen): boolean {
  return snapshot.set.spec?.updateStrategy?.type === 'Recreate';
}

/** SS-431 … SS-444, SS-340, SS-471: from the highest down, while all others are well. */
function updateInOrder(seen: Seen): string | undefined {
  const { snapshot, slots, start, monotonic, condemned } = seen;
  const gone = deletions(seen, 'update');
  if (gone.length === 0 || isRecreate(seen)) return undefined;
  const { set, revisions } = snapshot;
  if (set.spec?.updateStrategy?.type === 'OnDelete') return 'an update under OnDelete';
  if (monotonic && condemned.length > 0) return 'an update before scale-down is done';
  const partition = set.spec?.updateStrategy?.rollingUpdate?.partition ?? 0;
  const update = nameOf(revisions.update);
  const going = new Set(gone.map(({ name }) => name));
  for (const { name } of gone) {
    const slot = ordinalOf(name) - start;
    const pod = slots[slot];
    if (slot < partition) return `${name} is below partition ${partition}`;
    // Made at the old revision by this very plan (section 21 on SS-422).
    if (!pod && isCreated(seen, name)) continue;
    if (!pod) return `${name} has no pod`;
    if (revisionOf(pod) === update) return `${name} is at the update revision already`;
    if (pod.metadata.deletionTimestamp !== undefined) return `${name} is going already`;
    const higher = slots.slice(slot + 1);
    const passed = higher.find(
      (other) =>
        other !== undefined &&
        revisionOf(other) !== update &&
        isSettled(other, snapshot) &&
        !going.has(nameOf(other)) &&
        !isResizing(other),
    );
    if (passed && isSettled(pod, snapshot)) return `${name} before ${nameOf(passed)}`;
  }
  return undefined;
}

/** SS-431 … SS-433, SS-451 … SS-456: never more than maxUnavailable at once. */
function updateWithinBudget(seen: Seen): string | undefined {
  const { snapshot, slots, monotonic, replicas } = seen;
  const gone = deletions(seen, 'update').map(({ name }) => name);
  if (gone.length === 0 || isRecreate(seen)) return undefined;
  const unavailable = slots.filter((pod) => !isSettled(pod, snapshot));
  if (monotonic && unavailable.length > 0)
    return `an update with ${unavailable.length} unavailable`;
  const { maxUnavailable: gate, emulatedVersion } = snapshot.options;
  // OS-332: the feature gate concerns StatefulSets only.
  if (!gate && snapshot.set.kind !== 'OrdinalSet') {
    // Parallel may replace an old pod that is unavailable anyway (SS-434), one a sync.
    return gone.length > 1 ? `${gone.length} updates in one sync` : undefined;
  }
  const budget = maxUnavailable(snapshot.set, replicas) - unavailable.length;
  const twoPhases = emulatedVersion === '1.37' && !monotonic;
  const counted = twoPhases
    ? gone.filter((name) =>
        slots.some((pod) => pod && nameOf(pod) === name && isSettled(pod, snapshot)),
      )
    : gone;
  if (counted.length <= Math.max(budget, 0)) return undefined;
  return `${counted.length} available pods with a budget of ${budget}`;
}

/** SS-451: a number, or a percentage rounded down; at least 1. */
export function maxUnavailable({ spec }: StatefulSet, replicas: number): number {
  const value = spec?.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1;
  if (typeof value === 'number') return value;
  return Math.max(Math.floor((parseInt(value, 10) * replicas) / 100), 1);
}

/** OS-302: who is broken is replaced by another revision, where the update may come. */
function repairInReach({ repairs, slots, start, snapshot }: Seen): string | undefined {
  const { set, revisions } = snapshot;
  const partition = set.spec?.updateStrategy?.rollingUpdate?.partition ?? 0;
  for (const repair of repairs) {
    const { name } = repair as DeleteAction;
    const slot = ordinalOf(name) - start;
    const pod = slots[slot];
    if (!pod || slot < partition) return `${name} is not to be updated`;
    if (revisionOf(pod) === nameOf(revisions.update)) return `${name} has the new template already`;
  }
  return undefined;
}

/** OS-312: one that is not ready goes before one that is still needed. */
function isBroken(pod: Pod, { nowMs }: Snapshot): boolean {
  const ready = pod.status?.conditions?.find(({ type }) => type === 'Ready');
  const sinceMs = parseTime(ready?.lastTransitionTime ?? pod.metadata.creationTimestamp) ?? 0;
  return pod.metadata.deletionTimestamp === undefined && sinceMs + 30_000 <= nowMs;
}

/** OS-310 … OS-312: who is ready goes alone, and leaves a majority. */
function keepsQuorum({ actions, snapshot, condemned, replicas, slots }: Seen): string | undefined {
  const spec: AnySet['spec'] = snapshot.set.spec;
  if (spec?.minAvailable !== 'Majority') return undefined;
  const isWell = (pod: Pod) => isReady(pod) && pod.metadata.deletionTimestamp === undefined;
  const names = actions.flatMap((action) => (action.type === 'delete-pod' ? [action.name] : []));
  const taken = snapshot.pods.filter((pod) => isWell(pod) && names.includes(nameOf(pod)));
  if (taken.length === 0) return undefined;
  if (taken.length > 1) return `${taken.map(nameOf).join(', ')} go at once`;
  // Who goes is not counted if it would wait for a broken one for ever.
  const goes = condemned.some((pod) => pod === taken[0]);
  const isStuck = goes && slots.every((pod) => pod && (isReady(pod) || isBroken(pod, snapshot)));
  const members = replicas + condemned.length - (isStuck ? 1 : 0);
  const needed = Math.min(Math.floor(members / 2) + 1, members - 1);
  const left = snapshot.pods.filter(isWell).length - 1;
  return left < needed ? `${nameOf(taken[0]!)} leaves ${left} of ${members} ready` : undefined;
}

/** OS-315: nobody is taken down for CPU and memory that a running pod can be given. */
function resizesInPlace(seen: Seen): string | undefined {
  const { set, pods, revisions } = seen.snapshot;
  const spec: AnySet['spec'] = set.spec;
  if (spec?.updateStrategy?.rollingUpdate?.podUpdatePolicy !== 'InPlaceIfPossible')
    return undefined;
  const known = (revisions.known ?? []).map(nameOf);
  const [wanted] = spec.template.spec?.containers ?? [];
  const names = deletions(seen, 'update').map(({ name }) => name);
  const needless = pods.find((pod) => {
    const [container] = pod.spec?.containers ?? [];
    const isSame = container?.image === wanted?.image && known.includes(revisionOf(pod));
    const hasRequest = container?.resources?.requests?.['cpu'] !== undefined;
    return names.includes(nameOf(pod)) && isReady(pod) && isSame && hasRequest;
  });
  return needless && `${nameOf(needless)} is replaced for its resources`;
}

/** OS-320: as many more as the set allows, and as there are members that are not updated. */
function surgesForUpdates({ snapshot, slots, replicas, extra }: Seen): string | undefined {
  const { set, revisions } = snapshot;
  const spec: AnySet['spec'] = set.spec;
  const { maxSurge = 0, partition = 0 } = spec?.updateStrategy?.rollingUpdate ?? {};
  const isUpdated = (pod: Pod | undefined) =>
    pod !== undefined && revisionOf(pod) === nameOf(revisions.update) && isSettled(pod, snapshot);
  const left = slots.slice(partition, replicas - extra).filter((pod) => !isUpdated(pod)).length;
  return extra > Math.min(Number(maxSurge), left)
    ? `${extra} more, for ${left} to update`
    : undefined;
}

/** SS-807, stricter than upstream. */
function deleteByUid(seen: Seen): string | undefined {
  for (const action of seen.actions) {
    if (action.type !== 'delete-pod') continue;
    const pod = seen.snapshot.pods.find((candidate) => nameOf(candidate) === action.name);
    if (!pod && isCreated(seen, action.name)) continue;
    if (!pod) return `${action.name} is not there`;
    if (action.uid !== uidOf(pod)) return `${action.name} is deleted without its uid`;
    const terminal = pod.status?.phase === 'Failed' || pod.status?.phase === 'Succeeded';
    // OS-413: the pod of a member that gets new volumes is deleted for the same reason.
    const claim = seen.snapshot.claim(`data-${action.name}`);
    const isReplaced = claim?.metadata.annotations?.['apps.ordinal.dev/replace'] === 'true';
    if (action.why === 'terminal' && !terminal && !isReplaced)
      return `${action.name} has not ended`;
  }
  return undefined;
}

/** SS-251 … SS-254, SS-265: references that the controller writes are those of the table. */
function claimsByPolicy({ actions, snapshot, start, replicas }: Seen): string | undefined {
  const { set } = snapshot;
  const policy = set.spec?.persistentVolumeClaimRetentionPolicy;
  for (const action of actions) {
    if (!('claims' in action)) continue;
    const { podName, update } = action.claims;
    const ordinal = ordinalOf(podName);
    const condemned = ordinal < start || ordinal >= start + replicas;
    const byPod = condemned && policy?.whenScaled === 'Delete';
    const bySet = !byPod && policy?.whenDeleted === 'Delete';
    for (const claim of update) {
      const refs = ownersOf(claim);
      if (refs.has(uidOf(set)) && !bySet) return `${nameOf(claim)} is given to the set`;
      const pod = snapshot.pods.find((candidate) => nameOf(candidate) === podName);
      if (pod && refs.has(uidOf(pod)) && !byPod) return `${nameOf(claim)} is given to ${podName}`;
    }
  }
  return undefined;
}

function ownersOf(claim: PersistentVolumeClaim): Set<string> {
  return new Set(claim.metadata.ownerReferences?.map(({ uid }) => uid));
}
