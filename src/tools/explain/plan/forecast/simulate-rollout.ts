// Runs the controller's planner forward on a copy of the cluster, in which pods start and stop as
// they have so far. The forecast is therefore what the controller would do.
import type {
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
} from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { ordinalOf, REVISION_LABEL } from '../../../../statefulset/controller/plan/identity.ts';
import { HOOK_DONE } from '../../../../statefulset/controller/plan/membership/hooks.ts';
import { leaveFailure } from '../../../../statefulset/controller/plan/membership/leave.ts';
import { podSummariesOf } from '../../../../statefulset/controller/plan/cache/pod-facts.ts';
import {
  withoutUncheckedMark,
  migrationClaim,
  migrationClaimName,
} from '../../../../statefulset/controller/plan/volumes/migration.ts';
import { plan } from '../../../../statefulset/controller/plan/plan.ts';
import { isSurgeMember } from '../../../../statefulset/controller/plan/rollout/surge.ts';
import type {
  Action,
  ClaimChanges,
  ClaimMigration,
  HookCall,
  Plan,
  Snapshot,
  Wait,
} from '../../../../statefulset/controller/plan/snapshot.ts';
import { finishStatus } from '../../../../statefulset/controller/plan/status.ts';
import { isAvailableSince, isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import type { SchedulingSimulator } from '../pods/explain-placement.ts';
import { podsLackingVolumes } from '../sets/outdated-pods.ts';
import type { PodTimings } from './pod-timings.ts';
import type { Reason } from '../reason.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { claimNames, desiredOrdinals } from '../../../../core/api/ordinal/members.ts';

/** The creation, restart, resize or deletion of one pod. */
export interface ForecastStep {
  readonly pod: string;
  readonly does: 'start' | 'restart' | 'resize' | 'end';
  /** Counted from now. */
  readonly atMs: number;
  /** Steps with the same turn run together. It shows the order even if no time is known. */
  readonly turn: number;
  /** The time until the pod is ready, or until it is gone if it is removed. Absent if unknown. */
  readonly takesMs?: number;
}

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
  /** Unschedulable pods, with the reason. */
  readonly unplaced: ReadonlyMap<string, Reason>;
  /** The remaining waits if the rollout does not complete. */
  readonly waits: readonly Wait[];
}

/** The time at which a pod becomes ready or disappears. */
interface Change {
  readonly atMs: number;
  readonly becomes: 'ready' | 'gone';
}

interface Step {
  readonly pod: string;
  does: ForecastStep['does'];
  readonly atMs: number;
  readonly turn: number;
  takesMs?: number;
}

export interface SimulationInput {
  readonly timings: PodTimings;
  /** The names of the pods that will never become ready unless they are changed. */
  readonly broken: ReadonlySet<string>;
  readonly placement: SchedulingSimulator;
  /** Whether the PVC's StorageClass allows expansion. */
  readonly canGrow: (claim: PersistentVolumeClaim) => boolean;
}

export function simulateRollout(
  snapshot: Snapshot,
  surroundings: SimulationInput,
): SimulatedRollout {
  const { broken } = surroundings;
  const world = new World(snapshot, surroundings);
  for (const pod of snapshot.pods) if (!broken.has(nameOf(pod))) world.expect(pod);
  // Bounds the simulation. Each round is one sync or one change of a pod, and each pod changes only
  // a few times.
  const roundsMax =
    ROUNDS_MIN + ROUNDS_PER_POD * (desiredOrdinals(snapshot.set).count + snapshot.pods.length);
  for (let round = 0; round < roundsMax; round++) {
    const decided = plan(world.snapshot());
    const hasActed = world.carryOut(decided);
    if (!hasActed && !world.advance(decided)) return world.result(decided.waits);
  }
  return world.result(plan(world.snapshot()).waits);
}

const ROUNDS_MIN = 100;
const ROUNDS_PER_POD = 10;

const PENDING = { type: 'PodResizePending', status: 'True' };

class World {
  readonly #start: Snapshot;
  readonly #timings: PodTimings;
  readonly #pods: Map<string, Pod>;
  #podList: readonly Pod[] | undefined;
  readonly #claims = new Map<string, ClaimChanges['create'][number] | undefined>();
  readonly #changes = new Map<string, Change>();
  readonly #steps: Step[] = [];
  readonly #newClaims: string[] = [];
  readonly #grownClaims = new Set<string>();
  readonly #migratedClaims = new Set<string>();
  #runsHooks = false;
  #turn = 0;
  #minAvailable: number | undefined;
  readonly #placement: SchedulingSimulator;
  readonly #canGrow: SimulationInput['canGrow'];
  readonly #unplaced = new Map<string, Reason>();
  #set: Snapshot['set'];
  #nowMs: number;
  #leastAvailable: number;

  constructor(snapshot: Snapshot, { timings, placement, canGrow }: SimulationInput) {
    this.#canGrow = canGrow;
    this.#start = snapshot;
    this.#placement = placement;
    this.#timings = timings;
    this.#pods = new Map(snapshot.pods.map((pod) => [nameOf(pod), pod]));
    this.#set = snapshot.set;
    this.#nowMs = snapshot.nowMs;
    this.#leastAvailable = this.#available();
  }

  snapshot(): Snapshot {
    const { revisions, claim } = this.#start;
    const { current, update } = revisions;
    const isDone = this.#set.status?.currentRevision === nameOf(update);
    return {
      ...this.#start,
      set: this.#set,
      pods: this.#list(),
      revisions: { ...revisions, current: isDone ? update : current },
      claim: (name) => (this.#claims.has(name) ? this.#claims.get(name) : claim(name)),
      nowMs: this.#nowMs,
      budget: this.#budget(),
      // The PDBs' status is dropped, because it describes the real cluster rather than the
      // simulation.
      budgets: this.#start.budgets?.map((budget) => ({ ...budget, status: undefined })),
      // Leader elections are assumed to finish by themselves.
      leader: undefined,
      lostLeader: undefined,
    };
  }

  /** The set's own PDB, with the status that the cluster would compute. */
  #budget(): PodDisruptionBudget {
    return {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata: { generation: 1 },
      spec: { minAvailable: this.#minAvailable },
      status: {
        observedGeneration: 1,
        currentHealthy: this.#list().filter(isUp).length,
        desiredHealthy: this.#minAvailable ?? 0,
        disruptionsAllowed: 0,
        expectedPods: this.#pods.size,
      },
    };
  }

  /** Schedules the pod's next spontaneous state change, if it has one. */
  expect(pod: Pod): void {
    const name = nameOf(pod);
    if (isTerminating(pod)) {
      this.#changes.set(name, { atMs: this.#nowMs + this.#timings.stopMs, becomes: 'gone' });
    } else if (!isRunningReady(pod)) {
      const atMs = this.#nowMs + (this.#timings.startMs ?? 0);
      this.#changes.set(name, { atMs, becomes: 'ready' });
    }
  }

  /** Applies a plan to the simulation, and returns whether anything changed. */
  carryOut({ stages, status, minAvailable, extra = 0 }: Plan): boolean {
    // The set's PDB is written first, and may unblock a pod's eviction.
    let hasActed = minAvailable !== this.#minAvailable;
    this.#minAvailable = minAvailable;
    let updateDeletions = 0;
    const [lacking] = podsLackingVolumes({ set: this.#set, pods: this.#list() });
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
    this.#set = {
      ...this.#set,
      status: finishStatus(this.#set, status, { updateDeletions, options, extra }),
    };
    this.#leastAvailable = Math.min(this.#leastAvailable, this.#available());
    return hasActed;
  }

  /** Advances to the next moment at which something changes. Returns false if there is none. */
  advance({ waits }: Plan): boolean {
    const opens = waits.flatMap(({ opensAtMs = 0 }) => (opensAtMs > this.#nowMs ? opensAtMs : []));
    const next = [...[...this.#changes.values()].map(({ atMs }) => atMs), ...opens];
    if (next.length === 0) return false;
    this.#nowMs = Math.max(this.#nowMs, Math.min(...next));
    if (this.#steps.at(-1)?.turn === this.#turn) this.#turn++;
    for (const [name, { atMs, becomes }] of this.#changes) {
      if (atMs > this.#nowMs) continue;
      this.#changes.delete(name);
      this.#become(name, becomes);
    }
    return true;
  }

  result(waits: readonly Wait[]): SimulatedRollout {
    return {
      steps: this.#steps.map((step) => ({ ...step })),
      leastAvailable: this.#leastAvailable,
      takesMs: this.#nowMs - this.#start.nowMs,
      newClaims: this.#newClaims,
      grownClaims: [...this.#grownClaims],
      migratedClaims: [...this.#migratedClaims],
      runsHooks: this.#runsHooks,
      unplaced: this.#unplaced,
      waits,
    };
  }

  /**
   * Simulates the manual deletion that `replacementSteps` advises, once all lower ordinals are
   * ready.
   */
  #deleteByHand(pod: Pod): boolean {
    const below = this.#list().filter((one) => ordinalOf(one) < ordinalOf(pod) && isUp(one));
    const isDue = below.length >= desiredOrdinals(this.#set).indexOf(ordinalOf(pod));
    return isDue && this.#delete(nameOf(pod), 'update');
  }

  #act(action: Action): boolean {
    switch (action.type) {
      case 'delete-pod':
        return this.#delete(action.name, action.why);
      case 'create-pod':
        if (action.claims.terminating.length > 0) return false;
        this.#keep(action.claims);
        return this.#create(action.pod);
      case 'update-pod':
        this.#put(nameOf(action.pod), action.pod);
        return this.#keep(action.claims) || true;
      case 'resize-pod':
        return this.#resize(action.pod, action.revision);
      case 'finish-resize':
      case 'release-pod':
        return false;
      case 'run-hook':
        return this.#succeed(action.pod, action.call);
      case 'repair-claims':
      case 'update-claims':
        return this.#keep(action.claims);
      case 'grow-claims':
        return this.#grow(action.claims);
      case 'delete-claim':
        this.#claims.set(nameOf(action.claim), undefined);
        return true;
      case 'migrate-claim':
        return this.#migrate(action.migration);
    }
  }

  #begin(pod: string, does: Step['does']): void {
    this.#steps.push({ pod, does, atMs: this.#nowMs - this.#start.nowMs, turn: this.#turn });
  }

  #put(name: string, pod: Pod | undefined): void {
    if (pod) this.#pods.set(name, pod);
    else this.#pods.delete(name);
    this.#podList = undefined;
  }

  /** Keeps the array's identity until a pod changes, so that the planner's caches apply. */
  #list(): readonly Pod[] {
    this.#podList ??= [...this.#pods.values()];
    return this.#podList;
  }

  #keep({ create, update }: ClaimChanges): boolean {
    for (const claim of create) this.#newClaims.push(nameOf(claim));
    for (const claim of [...create, ...update]) this.#claims.set(nameOf(claim), claim);
    return create.length + update.length > 0;
  }

  #grow({ update }: ClaimChanges): boolean {
    const growing = update.filter(this.#canGrow);
    for (const claim of growing) {
      this.#grownClaims.add(nameOf(claim));
      const capacity = { ...claim.status?.capacity, ...claim.spec?.resources?.requests };
      this.#claims.set(nameOf(claim), { ...claim, status: { ...claim.status, capacity } });
    }
    return growing.length > 0;
  }

  /**
   * Simulates a step of a PVC's migration. It takes no simulated time, because the duration of the
   * copy is unknown.
   */
  #migrate({ claim, step }: ClaimMigration): boolean {
    const next = migrationClaimName(nameOf(claim));
    if (step === 'reserve' || step === 'check') {
      this.#claims.set(next, withoutUncheckedMark(migrationClaim(this.#set, claim)));
    } else {
      this.#migratedClaims.add(nameOf(claim));
      this.#claims.set(nameOf(claim), { ...claim, status: { phase: 'Bound' } });
      this.#claims.set(next, undefined);
    }
    return true;
  }

  #succeed(pod: Pod, { mark, done = { [HOOK_DONE]: mark }, refusal }: HookCall): boolean {
    if (refusal !== undefined || (mark === 'leave' && leaveFailure(pod))) return false;
    const marks = Object.entries({ ...pod.metadata.annotations, ...done });
    const annotations = Object.fromEntries(
      marks.flatMap(([key, value]) => (value === null ? [] : [[key, value]])),
    );
    this.#put(nameOf(pod), { ...pod, metadata: { ...pod.metadata, annotations } });
    this.#runsHooks = true;
    return true;
  }

  /**
   * Takes no simulated time, because an in-place resize is nearly instant if the node has capacity.
   */
  #resize(pod: Pod, revision: string): boolean {
    const name = nameOf(pod);
    const refusal = this.#placement.resize(pod);
    if (refusal) {
      const { reason, isForGood } = refusal;
      // An infeasible resize falls back to a restart.
      if (!isForGood) this.#unplaced.set(name, reason);
      const pending = { ...PENDING, reason: isForGood ? 'Infeasible' : 'Deferred' };
      const conditions = [...(pod.status?.conditions ?? []), pending];
      this.#put(name, { ...pod, status: { ...pod.status, conditions } });
      return true;
    }
    this.#begin(name, 'resize');
    const labels = { ...pod.metadata.labels, [REVISION_LABEL]: revision };
    this.#put(name, { ...pod, metadata: { ...pod.metadata, labels } });
    return true;
  }

  #delete(name: string, why: 'terminal' | 'condemned' | 'update'): boolean {
    const pod = this.#pods.get(name);
    if (!pod || isTerminating(pod)) return false;
    this.#begin(name, why === 'condemned' ? 'end' : 'restart');
    const deletionTimestamp = formatTime(this.#nowMs + this.#timings.stopMs);
    const going = { ...pod, metadata: { ...pod.metadata, deletionTimestamp } };
    this.#put(name, going);
    this.expect(going);
    return true;
  }

  #create(pod: Pod): boolean {
    const name = nameOf(pod);
    if (this.#pods.has(name)) return false;
    if (this.#openStep(name)?.does !== 'restart') this.#begin(name, 'start');
    const created = { ...pod, status: { phase: 'Pending' } };
    this.#put(name, created);
    const reason = this.#placement.place(created);
    if (reason) this.#unplaced.set(name, reason);
    else this.expect(created);
    return true;
  }

  #become(name: string, becomes: Change['becomes']): void {
    const pod = this.#pods.get(name);
    if (!pod) return;
    const step = this.#openStep(name);
    const takesMs = this.#nowMs - this.#start.nowMs - (step?.atMs ?? 0);
    if (becomes === 'gone') {
      this.#put(name, undefined);
      this.#placement.remove(pod);
      this.#collectClaims(pod);
      if (step?.does === 'end') step.takesMs = takesMs;
      return;
    }
    const lastTransitionTime = formatTime(this.#nowMs);
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime }];
    this.#put(name, { ...pod, status: { phase: 'Running', conditions } });
    if (step && this.#timings.startMs !== undefined) step.takesMs = takesMs;
  }

  /** Deletes the PVCs that the pod owns, as the garbage collector would. */
  #collectClaims(pod: Pod): void {
    for (const name of claimNames(this.#set, ordinalOf(pod))) {
      const claim = this.#claims.has(name) ? this.#claims.get(name) : this.#start.claim(name);
      const isOwned = claim?.metadata.ownerReferences?.some(({ uid }) => uid === uidOf(pod));
      if (isOwned) this.#claims.set(name, undefined);
    }
  }

  /** The pod's last step, if it is still in progress. */
  #openStep(name: string): Step | undefined {
    const step = this.#steps.findLast(({ pod }) => pod === name);
    return step?.takesMs === undefined ? step : undefined;
  }

  #available(): number {
    const availability = {
      minReadySeconds: this.#set.spec?.minReadySeconds ?? 0,
      nowMs: this.#nowMs,
    };
    const { indexOf } = desiredOrdinals(this.#set);
    let count = 0;
    for (const member of podSummariesOf(this.#list())) {
      const isInRange = indexOf(member.ordinal) >= 0 || isSurgeMember(member.pod);
      if (isInRange && !member.isTerminating && isAvailableSince(member, availability)) count++;
    }
    return count;
  }
}
