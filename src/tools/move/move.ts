// Moves a set to another cluster in a loop: read both clusters, then take one step. All essential
// state is in the clusters, so the process may be killed at any moment.
import type { PersistentVolumeClaim } from '../../core/api/generated/types.ts';
import { nameOf, uidOf } from '../../core/api/meta/object.ts';
import {
  isAlreadyExists,
  isConflict,
  isForbidden,
  isInvalid,
  StatusError,
} from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf, podNameOf } from '../../core/api/ordinal/members.ts';
import {
  annotationOf,
  isOfflineMember,
  MOVE_ANNOTATION,
  MOVE_OWNER_ANNOTATION,
  type MoveRecord,
  type MoveSide,
  membersOnSide,
} from '../../core/api/ordinal/move-record.ts';
import { podDisruptionBudgets, pods } from '../../core/api/resources.ts';
import { monotonicMs, type Clock } from '../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import type { OperationContext } from '../../core/volume-copy/operation-context.ts';
import { overrideVariantsOf } from '../../core/workload/plan/pod-specs.ts';
import { beginMove, reversing, type BeginMoveOptions } from './begin.ts';
import { createTargetObjects } from './bring-objects.ts';
import { finishMove, finishMoveAtSource, releaseBudgetAndClaims } from './finish-move.ts';
import { protectClaims } from './keep-claims.ts';
import { moveBusyError, lock } from './lock.ts';
import { moveRefusalError, reversedMove, warnOfConfigs } from './move-messages.ts';
import {
  readMoveState,
  type MoveRequest,
  type MoveState,
  type MoveInProgress,
} from './move-state.ts';
import { drainBlockingBudget } from './plan/new-objects.ts';
import { nextMoveStep } from './plan/next-step.ts';
import { placeholderPodFor } from './plan/placeholders.ts';
import { patchOfFields, overriddenFieldsPatch } from './plan/shape.ts';
import type { Transfer, MoveStep, MoveView } from './plan/view.ts';
import {
  changeSet,
  deletePod,
  patchSet,
  readSideView,
  assertSetUnchanged,
  type MoveCluster,
} from './site.ts';
import { surveyClusters } from './survey.ts';
import { VolumeTransfer, type CopyPassProgress } from './volume-transfer.ts';
import { MovePoller } from './waiter.ts';

export type MoveEvent =
  | { readonly type: 'waits'; readonly what: string }
  | ({
      readonly type: 'copied';
      readonly pods: string[];
      readonly isLast: boolean;
    } & CopyPassProgress)
  | { readonly type: 'copies' | 'hands-over' | 'stops' | 'stays'; readonly pods: string[] }
  | { readonly type: 'updated'; readonly fields: readonly string[]; readonly at: string }
  | { readonly type: 'starts'; readonly pods: string[]; readonly at: string };

export interface MoveOptions extends OperationContext, Omit<BeginMoveOptions, 'warn'> {
  readonly clock: Clock;
  /** The timeout of each wait. */
  readonly timeoutMs: number;
  readonly tell: (event: MoveEvent) => void;
}

export type FinishedMove = Extract<MoveState, { type: 'arrived' }> & {
  /** Data that may have been lost on the way, a sentence each. */
  readonly losses?: readonly string[];
};

const RETRY_MS = 1000;
const HOOK_RETRY_MS = 5000;
/**
 * How long a hand-over stays valid, as in the controller. After that the member may be the leader
 * again.
 */
const HANDED_OVER_MS = 60_000;
const COPY_FAILURES_MAX = 3;
/** How long a failing command waits for a stopped member to restart in its original cluster. */
const GIVING_UP_MS = 15_000;
/**
 * The steps that do not write to a set. No `resourceVersion` check stops a superseded command from
 * performing them.
 */
const UNCONDITIONAL_STEPS = new Set<MoveStep['type']>([
  'delete-pod',
  'create-placeholder',
  'hold-drains',
  'keep-claims',
  'hand-over',
  'end',
]);

/**
 * Moves the set. Throws OrdinalError or StatusError. After a failure, no member is left stopped,
 * provided that the clusters are reachable.
 */
export async function move(request: MoveRequest, options: MoveOptions): Promise<FinishedMove> {
  // Obvious problems are reported before anything is written.
  await readMoveState(request);
  const unlock = await lock(request.isBack ? request.to : request.from, request.name, options);
  const mover = new Mover(request, options);
  try {
    return await mover.run();
  } catch (error) {
    await mover.giveUp().catch((cause: unknown) => {
      options.warn(`a member may stay stopped until you resume the move: ${errorMessage(cause)}`);
    });
    throw error;
  } finally {
    await mover.carrier.close();
    await unlock();
  }
}

class Mover {
  readonly carrier: VolumeTransfer;
  readonly #request: MoveRequest;
  readonly #options: MoveOptions;
  #waiter: MovePoller;
  /** The UIDs of the sets that were seen with this command's mover ID. */
  readonly #taken = new Set<string>();
  #isFenced = false;
  #handedOver: { uid: string; atMs: number } | undefined;
  #copyFailures = 0;
  #refusedPlaceholders: number[] = [];
  #cannotKeepClaims = false;
  readonly #losses = new Set<string>();
  /** The record of a move in the other direction, which has to end before ours can begin. */
  #oppositeMove: MoveRecord | undefined;
  #hasComparedConfigs = false;

  constructor(request: MoveRequest, options: MoveOptions) {
    this.#request = request;
    this.#options = options;
    this.#waiter = this.#waiterFor(options);
    this.carrier = new VolumeTransfer(options);
  }

  async run(): Promise<FinishedMove> {
    for (;;) {
      const arrival = await this.#persist(async () => {
        const situation = await readMoveState(this.#request);
        if (situation.type === 'under-way') {
          await this.#advance(situation, true);
          return;
        }
        const wasReversed = this.#taken.size > 0 && !this.#oppositeMove;
        if (situation.type === 'not-begun' && wasReversed) throw reversedMove(situation.set);
        // No move is under way, so the state is reset: any later record belongs to another move.
        this.#taken.clear();
        this.#isFenced = false;
        return await this.#withoutRecord(situation);
      });
      if (arrival)
        return { ...arrival, ...(this.#losses.size > 0 && { losses: [...this.#losses] }) };
    }
  }

  /** Leaves the members where they are, and running. */
  async giveUp(): Promise<void> {
    this.carrier.drop();
    const { signal } = new AbortController();
    this.#waiter = this.#waiterFor({ signal, timeoutMs: GIVING_UP_MS });
    for (let isDone = this.#taken.size === 0; !isDone;) {
      const rested = await this.#persist(async () => {
        const situation = await readMoveState(this.#request);
        if (situation.type !== 'under-way' || !this.#isOurs(situation.sets.home)) return true;
        return await this.#advance(situation, false);
      });
      isDone = rested === true;
    }
  }

  /** Retries while a server is unreachable, and after a write conflict. */
  async #persist<T>(work: () => Promise<T>): Promise<T | undefined> {
    this.#waiter.signal.throwIfAborted();
    try {
      return await work();
    } catch (error) {
      this.#waiter.signal.throwIfAborted();
      if (isConflict(error) || isAlreadyExists(error)) await this.#waiter.pause('a write succeeds');
      else if (isTransient(error)) {
        this.#options.warn(`${errorMessage(error)}; trying again`);
        await this.#waiter.pause('both clusters answer', { pauseMs: RETRY_MS });
      } else throw error;
      return undefined;
    }
  }

  async #withoutRecord(
    situation: Exclude<MoveState, MoveInProgress>,
  ): Promise<FinishedMove | undefined> {
    const { set } = situation;
    if (situation.type === 'deserted') {
      const { to: site } = this.#request;
      const home = await readSideView(site, set);
      await assertSetUnchanged(site, set);
      await finishMoveAtSource(site, home, situation.record);
    } else if (situation.type === 'not-begun') {
      const hasBegun = await beginMove(
        this.#request,
        set,
        reversing(this.#oppositeMove, this.#options),
      );
      if (!hasBegun) await this.#waiter.pause(`the old ${nameOf(set)} is gone`);
    } else if ((set.status?.availableReplicas ?? 0) >= runningOrdinalsOf(set).length)
      return situation;
    else await this.#waiter.pause(`all members of ${nameOf(set)} are available`);
    return undefined;
  }

  #isOurs = (set: AnySet) => annotationOf(set, MOVE_OWNER_ANNOTATION) === this.#options.mover;

  /**
   * Returns true once this command is the only writer: both sets have its mover ID, and the helper
   * pods of earlier commands are gone.
   */
  async #takeOver({ sites, sets, record }: MoveInProgress): Promise<boolean> {
    const sides: MoveSide[] = record.isEnding ? ['home'] : ['home', 'away'];
    for (const side of sides) {
      const set = sets[side];
      if (this.#isOurs(set)) this.#taken.add(uidOf(set));
      else if (this.#taken.has(uidOf(set))) throw moveBusyError(this.#request.name);
      else {
        await changeSet(sites[side], set, {
          annotations: { [MOVE_OWNER_ANNOTATION]: this.#options.mover },
        });
        this.#taken.add(uidOf(set));
        return false;
      }
    }
    if (this.#isFenced) return true;
    const { operations } = this.#options;
    const answers = await Promise.all([operations.fence(sites.home), operations.fence(sites.away)]);
    this.#isFenced = answers.every(Boolean);
    if (!this.#isFenced)
      await this.#waiter.pause('the pods of an earlier copy are gone', { isUrgent: true });
    return false;
  }

  /** Returns true if there is nothing left to do. */
  async #advance(situation: MoveInProgress, mayMove: boolean): Promise<boolean> {
    const { sites, sets, record, goal } = situation;
    for (const loss of record.losses ?? []) this.#losses.add(loss);
    const isOpposite = record.isEnding === true && membersOnSide(record, goal).length === 0;
    this.#oppositeMove = isOpposite ? record : undefined;
    if (mayMove && goal === 'home' && !this.#hasComparedConfigs) {
      warnOfConfigs(await surveyClusters(this.#request, sets.away), this.#options);
      this.#hasComparedConfigs = true;
    }
    if (!(await this.#takeOver(situation))) return false;
    const [home, away] = await Promise.all([
      readSideView(sites.home, sets.home, record.stopped),
      readSideView(sites.away, sets.away, record.stopped),
    ]);
    const { clock, isAtOnce = record.isAtOnce } = this.#options;
    const view = { home, away, record: { ...record, isAtOnce } };
    const { uid, atMs = 0 } = this.#handedOver ?? {};
    const handedOver = monotonicMs(clock) - atMs < HANDED_OVER_MS ? uid : undefined;
    const { state: copy, copiedClaims, isTriedOut } = this.carrier;
    const progress = {
      copy,
      copiedClaims,
      isTriedOut,
      handedOver,
      refusedPlaceholders: this.#refusedPlaceholders,
      cannotKeepClaims: this.#cannotKeepClaims,
    };
    const step = nextMoveStep(view, mayMove ? goal : undefined, progress);
    if (step.type === 'rest') return true;
    if (step.type === 'refuse') throw moveRefusalError(step, sites);
    if (UNCONDITIONAL_STEPS.has(step.type)) await assertSetUnchanged(sites.home, sets.home);
    if (step.type === 'wait') await this.#waiter.pause(step.what, { isUrgent: !!record.stopped });
    else if (step.type === 'hand-over') await this.#handOver(situation, step);
    else {
      await this.#carryOut(situation, view, step);
      this.#waiter.reset();
    }
    return false;
  }

  async #carryOut({ sites }: MoveInProgress, view: MoveView, step: MoveStep): Promise<void> {
    const { carrier } = this;
    // Drop the copy if a pod may run at the destination, because that pod may change files that the
    // copy relies on.
    if (step.type === 'shape' || step.type === 'delete-pod') {
      if (step.side !== carrier.from) {
        carrier.drop();
        // Waits until the helper pods are gone. If anti-affinity to a helper made the member
        // unschedulable, kube-scheduler would take five minutes to retry.
        if (hasRequiredAntiAffinity(view[step.side].set)) await carrier.close();
      } else carrier.doubt();
    }
    if ('warning' in step && step.warning) this.#options.warn(step.warning);
    if (step.type === 'end') await finishMove(sites, view);
    else if (step.type === 'create-placeholder') await this.#createPlaceholder(sites, view, step);
    else if (step.type === 'copy-update') await this.#copyUpdate(sites, view, step.fields);
    else if (step.type === 'open-copy' || step.type === 'copy') await this.#copy(sites, view, step);
    else if (step.type === 'try-out') await carrier.tryOut(sites, view, step.transfer);
    else if (step.type === 'shape') {
      const { set } = view[step.side];
      await changeSet(sites[step.side], set, { spec: overriddenFieldsPatch(set, step.shape) });
    } else if (step.type === 'hold-drains' || step.type === 'keep-claims') {
      await this.#hold(sites[step.side], view, step);
    } else if (step.type === 'tell-joined') {
      const { resourceVersion } = view.away.set.metadata;
      const body = { metadata: { resourceVersion }, status: { members: step.members } };
      await patchSet(sites.away, view.away.set, { body, subresource: 'status' });
    } else if (step.type === 'delete-pod') await deletePod(sites[step.side], step.pod);
    else if ('record' in step) await this.#write(sites, view, step);
  }

  async #createPlaceholder(
    sites: MoveInProgress['sites'],
    view: MoveView,
    { side, ordinal }: { side: MoveSide; ordinal: number },
  ): Promise<void> {
    const pod = placeholderPodFor(view[side].set, ordinal);
    this.carrier.doubt();
    try {
      await sites[side].client.resource(pods).create(pod);
    } catch (error) {
      if (!isForbidden(error) && !isInvalid(error)) throw error;
      this.#refusedPlaceholders.push(ordinal);
      // A quota may still count the pod that has just stopped, so the placeholder is retried later
      // without a warning.
      if (view.record.stopped) return;
      const advice = `do not apply or scale the set in ${sites[side].name} until the move is over`;
      this.#options.warn(
        `no placeholder pod for ${nameOf(pod)}: ${errorMessage(error)}; ${advice}`,
      );
    }
  }

  async #hold(
    site: MoveCluster,
    view: MoveView,
    step: Extract<MoveStep, { type: 'hold-drains' | 'keep-claims' }>,
  ) {
    const { set } = view[step.side];
    if (step.type === 'keep-claims') await this.#keepClaims(site, step.claims);
    else await site.client.resource(podDisruptionBudgets).create(drainBlockingBudget(set));
    // If another command ended the move while this one was suspended, this command must remove what
    // it has just created, because nobody else will.
    const now = await readMoveState(this.#request);
    if (now.type === 'under-way' && !now.record.isEnding) return;
    await releaseBudgetAndClaims(site, await readSideView(site, set), view.record);
  }

  async #keepClaims(site: MoveCluster, claims: readonly PersistentVolumeClaim[]): Promise<void> {
    try {
      await protectClaims(site, claims);
    } catch (error) {
      if (!isForbidden(error) && !isInvalid(error)) throw error;
      this.#cannotKeepClaims = true;
      const advice = `do not apply the set in ${site.name} until the move is over`;
      this.#options.warn(
        `the PVCs cannot be protected from whenScaled: Delete: ${errorMessage(error)}; ${advice}`,
      );
    }
  }

  /** Brings the objects that have been added since the move began, such as a Helm revision. */
  async #bringObjects(sites: MoveInProgress['sites'], { home }: MoveView): Promise<void> {
    const route = { from: sites.home, to: sites.away, name: this.#request.name };
    const survey = await surveyClusters(route, home.set);
    warnOfConfigs(survey, this.#options);
    await createTargetObjects(route, survey, this.#options.warn);
  }

  async #copyUpdate(sites: MoveInProgress['sites'], view: MoveView, fields: readonly string[]) {
    const { home, away } = view;
    await this.#bringObjects(sites, view);
    const spec = patchOfFields(away.set, home.set.spec ?? {}, fields);
    await changeSet(sites.away, away.set, { spec });
    this.#options.tell({ type: 'updated', fields, at: sites.away.name });
  }

  async #write(
    sites: MoveInProgress['sites'],
    view: MoveView,
    step: Extract<MoveStep, { record: object }>,
  ) {
    const { type, record } = step;
    const transfer = 'transfer' in step ? step.transfer : undefined;
    if (record.isEnding && record.atHome === 0) await this.#bringObjects(sites, view);
    this.#refusedPlaceholders = [];
    const annotations = { [MOVE_ANNOTATION]: JSON.stringify(record) };
    // A copy is valid only for one transfer and one stop of the members. It is dropped before the
    // record is written, because the response to that write may be lost.
    if (type !== 'stop' && type !== 'give') this.carrier.drop();
    try {
      await changeSet(sites.home, view.home.set, { annotations });
    } catch (error) {
      if (type === 'give' && !isConflict(error)) this.carrier.drop();
      throw error;
    }
    const { ordinals = [] } = transfer ?? view.record.stopped ?? {};
    const names = podNames(view, {
      ordinals: ordinals.filter((ordinal) => !isOfflineMember(record, ordinal)),
    });
    const tell: MoveOptions['tell'] = (event) => names.length > 0 && this.#options.tell(event);
    if (type === 'stop') tell({ type: 'stops', pods: names });
    else if (type === 'restart') tell({ type: 'stays', pods: names });
    else if (type === 'give') {
      this.carrier.drop();
      this.#copyFailures = 0;
      const at = (transfer?.from === 'home' ? sites.away : sites.home).name;
      tell({ type: 'starts', pods: names, at });
    }
  }

  async #copy(
    sites: MoveInProgress['sites'],
    view: MoveView,
    step: Extract<MoveStep, { type: 'open-copy' | 'copy' }>,
  ): Promise<void> {
    try {
      if (step.type === 'open-copy') {
        this.#options.tell({ type: 'copies', pods: podNames(view, step.transfer) });
        return await this.carrier.open(sites, view, step.transfer);
      }
      const { isLast, transfer } = step;
      const pass = await this.carrier.pass(isLast);
      this.#options.tell({ type: 'copied', pods: podNames(view, transfer), isLast, ...pass });
    } catch (error) {
      // Fence the broken copy before starting another, so that its in-flight data cannot arrive
      // after the next copy has scanned the volume.
      this.carrier.drop();
      this.#isFenced = false;
      this.#waiter.signal.throwIfAborted();
      const isBroken = error instanceof OrdinalError && error.code === 'ORD_VOLUME_DATA';
      if (!isBroken || ++this.#copyFailures >= COPY_FAILURES_MAX) throw error;
      this.#options.warn(`${error.message}; trying again`);
    }
  }

  async #handOver(
    { sites, sets }: MoveInProgress,
    step: Extract<MoveStep, { type: 'hand-over' }>,
  ): Promise<void> {
    const { operations, clock, tell, warn } = this.#options;
    const { side, pod, hook } = step;
    tell({ type: 'hands-over', pods: [nameOf(pod)] });
    try {
      await operations.runHook(sites[side], { set: sets[side], pod, hook });
      this.#handedOver = { uid: uidOf(pod), atMs: monotonicMs(clock) };
    } catch (error) {
      this.#waiter.signal.throwIfAborted();
      warn(`handOver in ${nameOf(pod)}: ${errorMessage(error)}`);
      await this.#waiter.pause(`${nameOf(pod)} has handed over`, { pauseMs: HOOK_RETRY_MS });
    }
  }

  #waiterFor(limits: Pick<MoveOptions, 'signal' | 'timeoutMs'>): MovePoller {
    const { clock, tell } = this.#options;
    const onLongWait = (what: string) => tell({ type: 'waits', what });
    return new MovePoller({ ...limits, clock, onLongWait, onIdle: () => this.carrier.age() });
  }
}

const hasRequiredAntiAffinity = (set: AnySet) =>
  overrideVariantsOf(set).some(({ spec }) => {
    const { podAntiAffinity } = spec?.template.spec?.affinity ?? {};
    return podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.length;
  });

const podNames = ({ home }: MoveView, { ordinals }: Pick<Transfer, 'ordinals'>) =>
  ordinals.map((ordinal) => podNameOf(home.set, ordinal));

/** Whether the error is transient: from the network or a busy server, not a rejection or a bug. */
function isTransient(error: unknown): boolean {
  if (error instanceof StatusError) return error.code >= 500 || error.code === 429;
  if (error instanceof OrdinalError) return error.code === 'ORD_CONNECTION';
  return !(error instanceof TypeError || error instanceof RangeError);
}
