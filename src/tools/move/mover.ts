// Moves a set in a loop: read both clusters, then take one step. A set of a Helm release that moves
// as a whole also reads the records of the other sets, which may hold a step back.
import type { PersistentVolumeClaim } from '../../core/api/generated/types.ts';
import { nameOf, uidOf } from '../../core/api/meta/object.ts';
import { isConflict, isForbidden, isInvalid } from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import {
  annotationOf,
  isOfflineMember,
  MOVE_ANNOTATION,
  MOVE_OWNER_ANNOTATION,
  type MoveRecord,
  type MoveSide,
  membersOnSide,
  moveRecordText,
  otherSide,
} from '../../core/api/ordinal/move-record.ts';
import { podDisruptionBudgets, pods } from '../../core/api/resources.ts';
import { monotonicMs } from '../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { beginMove, reversing } from './begin.ts';
import { bringRecords } from './bring-records.ts';
import { endDesertedMove } from './deserted-move.ts';
import { finishMove, releaseBudgetAndClaims } from './finish-move.ts';
import { changeWorkloads } from './group/change-workloads.ts';
import { finishGroupMove } from './group/finish-group.ts';
import { readPartView } from './group/read-group.ts';
import { protectClaims } from './keep-claims.ts';
import { moveBusyError } from './lock.ts';
import { MemberStops } from './member-stops.ts';
import { moveRefusalError, partOfReleaseError, reversedMove } from './move-messages.ts';
import type { FinishedMove, MoveOptions } from './move-options.ts';
import {
  isAvailable,
  readMoveState,
  type MoveRequest,
  type MoveState,
  type MoveInProgress,
} from './move-state.ts';
import { bringNewObjects, bringRest, compareObjects } from './moving-objects.ts';
import { isGated } from './plan/group/workloads.ts';
import { copiedNames, hasRequiredAntiAffinity, podNames } from './plan/moving-pods.ts';
import { drainBlockingBudget } from './plan/new-objects.ts';
import { nextMoveStep } from './plan/next-step.ts';
import { placeholderPodFor } from './plan/placeholders.ts';
import { nextReleaseStep, type ReleaseView } from './plan/release-step.ts';
import { patchOfFields } from './plan/shape.ts';
import type { MoveStep, MoveView, WorkloadStep } from './plan/view.ts';
import type { ReleaseParty } from './release-party.ts';
import { changeSet, patchSet, readSideView, assertSetUnchanged, type MoveCluster } from './site.ts';
import { VolumeTransfer } from './volume-transfer.ts';
import { MovePoller } from './waiter.ts';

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
  'change-workloads',
  'bring-rest',
  'end',
]);

export class Mover {
  readonly carrier: VolumeTransfer;
  readonly losses = new Set<string>();
  /** The record of a move in the other direction, which has to end before ours can begin. */
  oppositeMove: MoveRecord | undefined;
  readonly #party: ReleaseParty | undefined;
  readonly #request: MoveRequest;
  readonly #options: MoveOptions;
  #waiter: MovePoller;
  /** The UIDs of the sets that were seen with this command's mover ID. */
  readonly #taken = new Set<string>();
  readonly #stops: MemberStops;
  #isFenced = false;
  #handedOver: { uid: string; atMs: number } | undefined;
  #copyFailures = 0;
  #refusedPlaceholders: number[] = [];
  #cannotKeepClaims = false;
  #hasComparedConfigs = false;
  #hasBroughtRest = false;

  constructor(request: MoveRequest, options: MoveOptions, party?: ReleaseParty) {
    this.#party = party;
    this.#request = request;
    this.#options = options;
    this.#waiter = this.#waiterFor(options);
    this.carrier = new VolumeTransfer(options);
    this.#stops = new MemberStops(options);
  }

  async run(): Promise<FinishedMove> {
    for (;;) {
      const arrival = await this.#persist(async () => {
        const situation = await readMoveState(this.#request);
        if (situation.type === 'under-way') {
          await this.#advance(situation, true);
          return;
        }
        const wasReversed = this.#taken.size > 0 && !this.oppositeMove;
        if (situation.type === 'not-begun' && wasReversed) throw reversedMove(situation.set);
        // No move is under way, so the state is reset: any later record belongs to another move.
        this.#taken.clear();
        this.#isFenced = false;
        return await this.#withoutRecord(situation);
      });
      if (arrival) return { ...arrival, ...(this.losses.size > 0 && { losses: [...this.losses] }) };
    }
  }

  /** For a set of a release: resolves when its record is gone. */
  async drive(): Promise<void> {
    const step = async () => {
      const situation = await readMoveState(this.#request);
      if (situation.type === 'under-way') await this.#advance(situation, true);
      else if (situation.type === 'deserted') await this.#endDeserted(situation);
      else return true;
      return false;
    };
    for (let isDone = false; !isDone;) isDone = (await this.#persist(step)) === true;
    this.#party?.report(this.#request.name.name);
  }

  /** Leaves the members running where they are, or where the first set of their release is. */
  async giveUp(): Promise<void> {
    this.carrier.drop();
    const { signal } = new AbortController();
    this.#waiter = this.#waiterFor({ signal, timeoutMs: GIVING_UP_MS });
    const step = async () => {
      const situation = await readMoveState(this.#request);
      return situation.type !== 'under-way' || (await this.#advance(situation, false));
    };
    try {
      let isDone = this.#taken.size === 0 && !this.#party;
      while (!isDone) isDone = (await this.#persist(step)) === true;
    } catch (error) {
      const text = `a member may stay stopped until you resume the move: ${errorMessage(error)}`;
      this.#options.warn(text);
    }
  }

  #persist = <T>(work: () => Promise<T>) => this.#waiter.persist(work, this.#options.warn);

  async #withoutRecord(
    situation: Exclude<MoveState, MoveInProgress>,
  ): Promise<FinishedMove | undefined> {
    const { set } = situation;
    if (situation.type === 'deserted') await this.#endDeserted(situation);
    else if (situation.type === 'not-begun') {
      const hasBegun = await beginMove(
        this.#request,
        set,
        reversing(this.oppositeMove, this.#options),
      );
      if (!hasBegun) await this.#waiter.pause(`the old ${nameOf(set)} is gone`);
    } else if (isAvailable(set)) return situation;
    else await this.#waiter.pause(`all members of ${nameOf(set)} are available`);
    return undefined;
  }

  async #endDeserted({ set, record }: Extract<MoveState, { type: 'deserted' }>): Promise<void> {
    const site = this.#request.to;
    const release = await this.#readRelease(site, set, record);
    const { mover } = this.#options;
    if (release === 'not-ours' || !(await endDesertedMove(site, set, { record, release, mover })))
      await this.#waiter.pause('the other sets of the release have returned');
  }

  async #readRelease(home: MoveCluster, set: AnySet, record: MoveRecord) {
    if (!record.release) return undefined;
    if (!this.#party) throw partOfReleaseError(this.#request, record.release);
    return (await this.#party.read(home, set, record)) ?? 'not-ours';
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
    const news = this.#party?.news;
    const release = await this.#readRelease(sites.home, sets.home, record);
    const follows = typeof release === 'object' && 'first' in release && !!release.first.record;
    if (!mayMove && !follows && !this.#isOurs(sets.home)) return true;
    if (release === 'not-ours') {
      await this.#waiter.pause('this command has taken the release over', { news });
      return !mayMove;
    }
    for (const loss of record.losses ?? []) this.losses.add(loss);
    const isOpposite = record.isEnding === true && membersOnSide(record, goal).length === 0;
    this.oppositeMove = isOpposite ? record : undefined;
    if (mayMove && goal === 'home' && !this.#hasComparedConfigs) {
      await compareObjects({ ...this.#request, set: sets.away, record }, this.#options.warn);
      this.#hasComparedConfigs = true;
    }
    if (!(await this.#takeOver(situation))) return false;
    const [home, away] = await Promise.all([
      readPartView(sites.home, sets.home, record),
      readPartView(sites.away, sets.away, record),
    ]);
    const { isAtOnce = record.isAtOnce } = this.#options;
    const view = { home, away, record: { ...record, isAtOnce } };
    const step = this.#plan(view, mayMove ? goal : undefined, release);
    if (step.type === 'rest') return true;
    if (step.type === 'refuse') throw moveRefusalError(step, sites);
    if (UNCONDITIONAL_STEPS.has(step.type)) await assertSetUnchanged(sites.home, sets.home);
    if (step.type === 'wait') {
      if (step.busy) this.carrier.disturb(step.busy);
      const isCovered = mayMove && step.isForOtherSets && this.#party?.isAnyWorking;
      await this.#waiter.pause(step.what, { isUrgent: !!record.stopped, news, isCovered });
    } else if (step.type === 'hand-over') await this.#handOver(situation, step);
    else {
      await this.#carryOut(situation, view, step);
      this.#waiter.reset();
    }
    return false;
  }

  #plan(view: MoveView, goal: MoveSide | undefined, release: ReleaseView | undefined): MoveStep {
    const { uid, atMs = 0 } = this.#handedOver ?? {};
    const { state: copy, copiedClaims, isTriedOut } = this.carrier;
    const progress = {
      copy,
      copiedClaims,
      isTriedOut,
      handedOver: monotonicMs(this.#options.clock) - atMs < HANDED_OVER_MS ? uid : undefined,
      refusedPlaceholders: this.#refusedPlaceholders,
      cannotKeepClaims: this.#cannotKeepClaims,
      mover: this.#options.mover,
      hasBroughtRest: this.#hasBroughtRest,
    };
    if (!release) return nextMoveStep(view, goal, progress);
    const planned = nextReleaseStep({ view, goal, progress }, release);
    this.#party?.report(this.#request.name.name, planned);
    return planned.step;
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
      if (step.type === 'shape' && step.warning) this.#options.warn(step.warning);
      return await this.#stops.carryOut(sites[step.side], view, step);
    }
    if ('warning' in step && step.warning) this.#options.warn(step.warning);
    if (step.type === 'end') await (view.record.group ? finishGroupMove : finishMove)(sites, view);
    else if (step.type === 'change-workloads') await this.#changeWorkloads(sites, view, step);
    else if (step.type === 'bring-rest') {
      await bringRest(this.#partOf(sites, view, 'home'), this.#options.warn);
      this.#hasBroughtRest = true;
    } else if (step.type === 'create-placeholder') await this.#createPlaceholder(sites, view, step);
    else if (step.type === 'copy-update') await this.#copyUpdate(sites, view, step.fields);
    else if (step.type === 'open-copy' || step.type === 'copy') await this.#copy(sites, view, step);
    else if (step.type === 'try-out') await carrier.tryOut(sites, view, step.transfer);
    else if (step.type === 'hold-drains' || step.type === 'keep-claims') {
      await this.#hold(sites[step.side], view, step);
    } else if (step.type === 'tell-joined') {
      const { resourceVersion } = view.away.set.metadata;
      const body = { metadata: { resourceVersion }, status: { members: step.members } };
      await patchSet(sites.away, view.away.set, { body, subresource: 'status' });
    } else if ('record' in step) await this.#write(sites, view, step);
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

  #partOf(sites: MoveInProgress['sites'], view: MoveView, side: MoveSide) {
    const route = { from: sites[side], to: sites[otherSide(side)], name: this.#request.name };
    return { ...route, set: view[side].set, record: view.record };
  }

  #bringObjects = (sites: MoveInProgress['sites'], view: MoveView, from: MoveSide = 'home') =>
    bringNewObjects(this.#partOf(sites, view, from), this.#options.warn);

  async #changeWorkloads(sites: MoveInProgress['sites'], view: MoveView, step: WorkloadStep) {
    const { side, action } = step;
    // KEDA may scale a workload with the gate again and again, which must not restart the copy.
    const mayHaveRun = action === 'stop' && !step.workloads.every(isGated);
    if (mayHaveRun || action === 'start') this.carrier.disturb(side);
    if (action === 'start' && step.workloads.some(hasRequiredAntiAffinity))
      await this.carrier.close();
    if (action === 'replace') await this.#bringObjects(sites, view, otherSide(side));
    const change = () => changeWorkloads(sites, view, { ...step, mover: this.#options.mover });
    await (action === 'stop'
      ? this.#stops.stopWorkloads(sites[side], { view, step }, change)
      : change());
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
    if (type === 'give' && transfer && !record.group) await bringRecords(sites, view, transfer);
    if (type !== 'mark-copied') this.#refusedPlaceholders = [];
    const annotations = { [MOVE_ANNOTATION]: moveRecordText(record) };
    // A copy is valid only for one transfer and one stop of the members. It is dropped before the
    // record is written, because the response to that write may be lost.
    if (type === 'note' || type === 'restart') this.carrier.drop();
    try {
      await changeSet(sites.home, view.home.set, { annotations });
    } catch (error) {
      if (type === 'give' && !isConflict(error)) this.carrier.drop();
      throw error;
    }
    this.#party?.announce();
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
        this.#options.tell({ type: 'copies', pods: copiedNames(view, step.transfer) });
        return await this.carrier.open(sites, view, step.transfer);
      }
      const { isLast, transfer } = step;
      const pass = await this.carrier.pass(isLast);
      this.#options.tell({ type: 'copied', pods: copiedNames(view, transfer), isLast, ...pass });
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
    const onIdle = () => this.#party?.wereAllPrepared || this.carrier.age();
    return new MovePoller({ ...limits, clock, onLongWait, onIdle });
  }
}
