// Runs the controller's planner forward on a copy of the cluster. The forecast is therefore what
// the controller would do.
import type {
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
} from '../../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { isLeaving } from '../../../../core/api/ordinal/hook-marks.ts';
import { claimNames, desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import { isSurgeMember, ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { isLeaderPod } from '../../../../core/workload/plan/leader-pod.ts';
import { isAvailableSince } from '../../../../core/workload/plan/pod-state.ts';
import { parsedSelector } from '../../../../core/workload/plan/selector.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { withoutDroppedOwners } from '../../../../statefulset/controller/plan/acceptance/retained-claims.ts';
import {
  stallOf,
  withAcceptance,
} from '../../../../statefulset/controller/plan/acceptance/stalled-set.ts';
import { podSummariesOf } from '../../../../statefulset/controller/plan/cache/pod-facts.ts';
import { leaderRecord } from '../../../../statefulset/controller/plan/leader/leader-record.ts';
import { leaveFailure } from '../../../../statefulset/controller/plan/membership/leave.ts';
import { plan } from '../../../../statefulset/controller/plan/plan.ts';
import type {
  Action,
  Plan,
  Snapshot,
  Wait,
} from '../../../../statefulset/controller/plan/snapshot.ts';
import { finishStatus } from '../../../../statefulset/controller/plan/status.ts';
import type { Reason } from '../reason.ts';
import { podsLackingVolumes } from '../sets/outdated-pods.ts';
import type { PodTimings } from './pod-timings.ts';
import { SimulatedClaims, type ClaimDeletion } from './simulated-claims.ts';
import { SimulatedPods, type ForecastStep, type PodObstacles } from './simulated-pods.ts';

export interface SimulatedRollout {
  readonly steps: readonly ForecastStep[];
  /** The fewest members that are available at once, from now on. */
  readonly leastAvailable: number;
  readonly takesMs: number;
  /** The PVCs that are created. */
  readonly newClaims: readonly string[];
  /** The PVCs that are expanded. */
  readonly grownClaims: readonly string[];
  /** Claims that get another class, with their data. */
  readonly migratedClaims: readonly string[];
  /** Whether hooks, whose duration is unknown, run before pods are deleted. */
  readonly runsHooks: boolean;
  /** The new or resized pods that cannot run, with the reason. */
  readonly blocked: ReadonlyMap<string, Reason>;
  /** The pods when nothing more happens. */
  readonly pods: readonly Pod[];
  /** The remaining waits if the rollout does not complete. */
  readonly waits: readonly Wait[];
}

/** What happens in the end, because a deletion that waits is still a deletion. */
export interface RecoveredRollout {
  /** With those of the rollout itself. */
  readonly steps: readonly ForecastStep[];
  readonly deletions: readonly ClaimDeletion[];
}

export interface SimulationInput {
  readonly timings?: PodTimings;
  readonly obstacles?: PodObstacles;
  /** Whether the PVC's StorageClass allows expansion. */
  readonly canGrow?: (claim: PersistentVolumeClaim) => boolean;
  /** Gives up after about two seconds, which is enough to restart 300 members. */
  readonly isQuick?: boolean | undefined;
  /** The set that the planner gets when the members recover, if that is another one. */
  readonly later?: Pick<Snapshot, 'set' | 'revisions'> | undefined;
}

/**
 * Runs until nothing more happens, then lets all members recover, and runs again. `recovered` is
 * undefined if a run does not come to an end.
 */
export function simulateRollout(
  snapshot: Snapshot,
  input: SimulationInput = {},
): SimulatedRollout & { readonly recovered: RecoveredRollout | undefined } {
  const world = new World(snapshot, input);
  const hasEnded = world.run(input);
  const rollout = world.result();
  if (hasEnded) world.recover(input.later);
  return { ...rollout, recovered: hasEnded && world.run(input) ? world.recovered() : undefined };
}

/** Each round is one sync or one change of a pod, and each pod changes only a few times. */
const ROUNDS_MIN = 100;
const ROUNDS_PER_POD = 20;
/** Rounds times pods, because each round looks at every pod. */
const QUICK_WORK_MAX = 1_000_000;

/**
 * The planner takes a pod for broken or stable after half a minute, so its timers are followed for
 * this long after the last change. The progress deadline is not waited for.
 */
const QUIET_MS = 60_000;

const INSTANT: PodTimings = { startMs: 0, stopMs: 0, hasStopped: true };

class World {
  readonly #start: Snapshot;
  readonly #pods: SimulatedPods;
  readonly #claims: SimulatedClaims;
  readonly #canGrow: SimulationInput['canGrow'];
  #set: AnySet;
  #revisions: Snapshot['revisions'];
  #minAvailable: number | undefined;
  #waits: readonly Wait[] = [];
  #runsHooks = false;
  #hasRecovered = false;
  #lastChangeMs: number;
  #leastAvailable: number;

  constructor(snapshot: Snapshot, { timings = INSTANT, obstacles, canGrow }: SimulationInput) {
    this.#start = snapshot;
    this.#pods = new SimulatedPods(snapshot, timings, obstacles);
    this.#claims = new SimulatedClaims(snapshot);
    this.#canGrow = canGrow;
    this.#set = snapshot.set;
    this.#revisions = snapshot.revisions;
    this.#lastChangeMs = snapshot.nowMs;
    this.#leastAvailable = this.#available();
  }

  /** Returns false if the planner has not come to an end. */
  run({ isQuick }: SimulationInput): boolean {
    if (stallOf(this.#set)) this.#retainClaims();
    const size = desiredOrdinals(this.#set).count + this.#pods.list.length;
    const roundsMax = Math.min(
      ROUNDS_MIN + ROUNDS_PER_POD * size,
      isQuick ? QUICK_WORK_MAX / size : Infinity,
    );
    for (let round = 0; round < roundsMax; round++) {
      this.#elect();
      const snapshot = this.#snapshot();
      const decided = withAcceptance(snapshot, plan(snapshot));
      this.#waits = decided.waits;
      if (this.#carryOut(decided)) this.#lastChangeMs = this.#pods.nowMs;
      else if (!this.#advance(decided)) return true;
    }
    return false;
  }

  recover(later: SimulationInput['later']): void {
    this.#hasRecovered = true;
    this.#lastChangeMs = this.#pods.nowMs;
    this.#pods.recover();
    if (!later) return;
    this.#set = { ...later.set, status: this.#set.status };
    this.#revisions = later.revisions;
  }

  result(): SimulatedRollout {
    const pods = this.#pods;
    const claims = this.#claims;
    return {
      steps: pods.steps.map((step) => ({ ...step })),
      leastAvailable: this.#leastAvailable,
      takesMs: this.#lastChangeMs - this.#start.nowMs,
      newClaims: [...claims.created],
      grownClaims: [...claims.grown],
      migratedClaims: [...claims.migrated],
      runsHooks: this.#runsHooks,
      blocked: new Map(pods.blocked),
      pods: pods.list,
      waits: this.#waits,
    };
  }

  recovered(): RecoveredRollout {
    return { steps: this.#pods.steps, deletions: this.#claims.deleted };
  }

  #snapshot(): Snapshot {
    const { current, update } = this.#revisions;
    const isDone = this.#set.status?.currentRevision === nameOf(update);
    const { list: pods, nowMs } = this.#pods;
    const leader = leaderRecord(this.#set, pods, { before: this.#set.status?.leader, nowMs });
    const lostMs = parseTime(leader?.lostTime);
    return {
      ...this.#start,
      set: this.#set,
      pods,
      revisions: { ...this.#revisions, current: isDone ? update : current },
      claim: this.#claims.get,
      nowMs,
      budget: this.#budget(),
      // The PDBs' status is dropped, because it describes the real cluster rather than the
      // simulation.
      budgets: this.#start.budgets?.map((budget) => ({ ...budget, status: undefined })),
      leader,
      lostLeader: leader && lostMs !== undefined ? { ...leader, forMs: nowMs - lostMs } : undefined,
      ...(this.#hasRecovered && { group: [] }),
    };
  }

  /** The set's own PDB, with the status that the cluster would compute. */
  #budget(): PodDisruptionBudget {
    const { list } = this.#pods;
    return {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata: { generation: 1 },
      spec: { minAvailable: this.#minAvailable },
      status: {
        observedGeneration: 1,
        currentHealthy: list.filter(isUp).length,
        desiredHealthy: this.#minAvailable ?? 0,
        disruptionsAllowed: 0,
        expectedPods: list.length,
      },
    };
  }

  /** OS-114: what the controller does before it plans a stalled set. */
  #retainClaims(): void {
    const set = this.#set;
    const update = this.#pods.list
      .flatMap((pod) => claimNames(set, ordinalOf(pod)))
      .flatMap((name) => this.#claims.get(name) ?? [])
      .flatMap((claim) => withoutDroppedOwners(set, claim) ?? []);
    this.#claims.write({ create: [], update });
  }

  /**
   * An application that has had a leader elects another as soon as that one is gone. Nobody can
   * know which, so it is the lowest ready member that stays, which an update reaches last anyway.
   */
  #elect(): void {
    const set = this.#set;
    const { list } = this.#pods;
    const selector = this.#start.leader && parsedSelector(set.spec?.leader?.selector);
    if (!selector || list.some((pod) => isLeaderPod(set, pod))) return;
    const { indexOf } = desiredOrdinals(set);
    const [elected] = list
      .filter((pod) => isUp(pod) && indexOf(ordinalOf(pod)) >= 0 && !isLeaving(set, pod))
      .toSorted((a, b) => ordinalOf(a) - ordinalOf(b));
    if (!elected) return;
    const labels = { ...elected.metadata.labels };
    for (const { key, operator, values } of selector.requirements) {
      if (['!', 'notin', '!='].includes(operator)) delete labels[key];
      else labels[key] = values[0] ?? labels[key] ?? '';
    }
    this.#pods.put({ ...elected, metadata: { ...elected.metadata, labels } });
  }

  /** Applies a plan to the simulation, and returns whether anything changed. */
  #carryOut({ stages, status, minAvailable, extra = 0, dueAtMs = Infinity }: Plan): boolean {
    // The set's PDB is written first, and may unblock a pod's eviction.
    let hasActed = minAvailable !== this.#minAvailable;
    this.#minAvailable = minAvailable;
    let updateDeletions = 0;
    const [lacking] = podsLackingVolumes({ set: this.#set, pods: this.#pods.list });
    if (lacking && this.#deleteByHand(lacking)) hasActed = true;
    for (const { step, tasks } of stages) {
      const reached = lacking
        ? tasks.filter(({ ordinal }) => step === 'replicas' && ordinal < ordinalOf(lacking))
        : tasks;
      for (const action of reached.flatMap(({ actions }) => actions)) {
        if (!this.#act(action)) continue;
        hasActed = true;
        if (step === 'update' && action.type === 'delete-pod') updateDeletions++;
      }
    }
    const { options } = this.#start;
    const next = finishStatus(this.#set, status, { updateDeletions, options, extra });
    // A plan may only change a record, and ask for the next sync at once.
    if (dueAtMs <= this.#pods.nowMs && !jsonEqual(next, this.#set.status)) hasActed = true;
    this.#set = { ...this.#set, status: next };
    this.#leastAvailable = Math.min(this.#leastAvailable, this.#available());
    return hasActed;
  }

  /** Advances to the next moment at which something may change. Returns false if there is none. */
  #advance({ waits, dueAtMs = 0 }: Plan): boolean {
    const { nowMs, nextChangeMs } = this.#pods;
    const opens = waits.flatMap(({ opensAtMs = 0 }) => (opensAtMs > nowMs ? opensAtMs : []));
    const changeMs = Math.min(nextChangeMs, ...opens);
    const isDue = dueAtMs > nowMs && dueAtMs <= this.#lastChangeMs + QUIET_MS;
    if (changeMs === Infinity && !isDue) return false;
    for (const { pod, becomes } of this.#pods.advanceTo(changeMs < Infinity ? changeMs : dueAtMs)) {
      if (becomes === 'gone') this.#claims.podGone(this.#set, pod);
      else this.#claims.podStarted(pod);
    }
    if (changeMs < Infinity) this.#lastChangeMs = this.#pods.nowMs;
    return true;
  }

  /**
   * Simulates the manual deletion that `replacementSteps` advises, once all lower ordinals are
   * ready.
   */
  #deleteByHand(pod: Pod): boolean {
    const below = this.#pods.list.filter(
      (other) => ordinalOf(other) < ordinalOf(pod) && isUp(other),
    );
    const isDue = below.length >= desiredOrdinals(this.#set).indexOf(ordinalOf(pod));
    return isDue && this.#pods.delete(nameOf(pod), 'restart');
  }

  #act(action: Action): boolean {
    const pods = this.#pods;
    const claims = this.#claims;
    switch (action.type) {
      case 'delete-pod':
        return pods.delete(action.name, action.why === 'condemned' ? 'end' : 'restart');
      case 'create-pod': {
        const created = action.claims.terminating.length === 0 && pods.create(action.pod);
        if (!created) return false;
        claims.podCreated(created);
        claims.write(action.claims);
        return true;
      }
      case 'update-pod':
        pods.put(action.pod);
        claims.write(action.claims);
        return true;
      case 'resize-pod':
        pods.resize(action.pod, action.revision);
        return true;
      case 'finish-resize':
      case 'release-pod':
        return false;
      case 'run-hook': {
        const { pod, call } = action;
        const keepsFailing = call.mark === 'leave' && leaveFailure(pod) && !this.#hasRecovered;
        if (call.refusal !== undefined || keepsFailing) return false;
        pods.succeed(pod, call);
        return (this.#runsHooks = true);
      }
      case 'repair-claims':
      case 'update-claims':
        return claims.write(action.claims);
      case 'grow-claims':
        return claims.grow(action.claims.update.filter((claim) => this.#canGrow?.(claim) ?? true));
      case 'delete-claim':
        claims.delete(nameOf(action.claim), 'replacement');
        return true;
      case 'migrate-claim':
        claims.migrate(this.#set, action.migration);
        return true;
    }
  }

  #available(): number {
    const { list, nowMs } = this.#pods;
    const availability = { minReadySeconds: this.#set.spec?.minReadySeconds ?? 0, nowMs };
    const { indexOf } = desiredOrdinals(this.#set);
    let count = 0;
    for (const member of podSummariesOf(list)) {
      const isInRange = indexOf(member.ordinal) >= 0 || isSurgeMember(member.pod);
      if (isInRange && !member.isTerminating && isAvailableSince(member, availability)) count++;
    }
    return count;
  }
}
