// Moves a Helm release or a Deployment, by driving one mover for each set and one for its group.
// plan/release-step.ts has the rules that keep their pods from running in both clusters at once.
import { uidOf } from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { isGroup } from '../../core/api/ordinal/move-group.ts';
import {
  annotationOf,
  PLACEHOLDER_FOR_ANNOTATION,
  type MoveRecord,
} from '../../core/api/ordinal/move-record.ts';
import type { SetName } from '../backup/objects/set-name.ts';
import { beginRelease } from './begin-release.ts';
import { reversing } from './begin.ts';
import { readContent } from './group/read-group.ts';
import { lockAll } from './lock.ts';
import { reversedMove } from './move-messages.ts';
import type { MoveEvent, MoveOptions } from './move-options.ts';
import { isAvailable, type MoveRequest } from './move-state.ts';
import { moveLockedSet } from './move.ts';
import { Mover } from './mover.ts';
import { waitForGroup } from './plan/group/align.ts';
import type { PodOperations } from './pod-operations.ts';
import { ReleaseParty } from './release-party.ts';
import {
  endsWithSets,
  isBegun,
  isNotBegun,
  readReleaseState,
  type Begun,
  type NotBegun,
  type ReleaseSet,
  withoutWaitingGroup,
} from './release-state.ts';
import { MovePoller } from './waiter.ts';

export interface ReleaseMoveOptions extends Omit<MoveOptions, 'operations'> {
  /** The operations end when `signal` is aborted. */
  readonly operationsOf: (set: SetName, signal: AbortSignal) => PodOperations;
}

export interface FinishedRelease {
  /** Each has arrived, or has no members. */
  readonly sets: readonly ReleaseSet[];
  /** Data that may have been lost on the way, a sentence each. */
  readonly losses: readonly string[];
}

/**
 * The `name` of the request is that of the release. Throws OrdinalError or StatusError. After a
 * failure, all members run in one cluster, provided that the clusters are reachable.
 */
export async function moveRelease(
  request: MoveRequest,
  options: ReleaseMoveOptions,
): Promise<FinishedRelease> {
  // Obvious problems are reported before anything is written.
  const sets = await readReleaseState(request);
  for (const one of sets) {
    if ((one.type !== 'arrived' && one.type !== 'empty') || isGroup(one.request.name)) continue;
    options.tell({ type: 'skips', set: one.request.name.name, hasArrived: one.type === 'arrived' });
  }
  const names = sets.map((one) => one.request.name);
  const unlock = await lockAll(request.isBack ? request.to : request.from, names, options);
  try {
    const tell = withoutRepeatedWaits(options.tell);
    return await new ReleaseMover(request, { ...options, tell, isOfRelease: true }).run();
  } finally {
    await unlock();
  }
}

/** The movers of several sets often wait for the same thing. */
function withoutRepeatedWaits(tell: MoveOptions['tell']) {
  const told = new Set<string>();
  return (event: MoveEvent) => {
    if (event.type === 'waits' && told.has(event.what)) return;
    if (event.type === 'waits') told.add(event.what);
    tell(event);
  };
}

const homeOf = (one: Begun): AnySet => (one.type === 'deserted' ? one.set : one.sets.home);
const isFirst = ({ request, record }: Begun) => record.release?.sets[0]?.name === request.name.name;
const isListed = ({ request }: ReleaseSet, { release }: MoveRecord) =>
  release?.sets.some(({ name }) => name === request.name.name) === true;

class ReleaseMover {
  readonly #request: MoveRequest;
  readonly #options: ReleaseMoveOptions;
  readonly #waiter: MovePoller;
  readonly #losses = new Set<string>();
  /** The UIDs of the sets whose move to the goal this command has driven. */
  readonly #driven = new Set<string>();
  readonly #moved = new Set<string>();
  /** The record of a move in the other direction, which has ended so that ours can begin. */
  #oppositeMove: MoveRecord | undefined;
  #endsWithSets = false;
  /** The user has accepted the concerns of the group before its set moved. */
  #hasAsked = false;

  constructor(request: MoveRequest, options: ReleaseMoveOptions) {
    this.#request = request;
    this.#options = options;
    const onLongWait = (what: string) => options.tell({ type: 'waits', what });
    this.#waiter = new MovePoller({ ...options, onLongWait, onIdle: () => {} });
  }

  async run(): Promise<FinishedRelease> {
    for (;;) {
      const sets = await this.#waiter.persist(() => this.#advance(), this.#options.warn);
      if (sets) return { sets, losses: [...this.#losses] };
    }
  }

  /** Returns the sets when all have arrived. */
  async #advance(): Promise<ReleaseSet[] | undefined> {
    const all = await readReleaseState(this.#request);
    this.#endsWithSets ||= endsWithSets(all);
    const sets = this.#endsWithSets ? withoutWaitingGroup(all) : all;
    const begun = sets.filter(isBegun);
    const waiting = sets.filter(isNotBegun);
    // A group that has arrived is followed by another, if an upgrade has added to the source since.
    const reversed = waiting.find(
      ({ set }) =>
        this.#driven.has(uidOf(set)) && annotationOf(set, PLACEHOLDER_FOR_ANNOTATION) === undefined,
    );
    if (reversed) throw reversedMove(reversed.set);
    if (begun.some(({ record }) => record.release)) await this.#resume(begun, waiting);
    else if (begun[0]) await this.#moveAlone(begun[0].request);
    else if (waiting.length > 0) await this.#begin(waiting);
    else {
      const late = await this.#findLate(sets);
      if (!late) return sets;
      await this.#waiter.pause(late);
    }
    return undefined;
  }

  /** A reversal ends before the pods are ready. */
  async #findLate(sets: readonly ReleaseSet[]): Promise<string | undefined> {
    for (const one of sets) {
      const { name } = one.request;
      if (one.type !== 'arrived' || !this.#moved.has(name.name)) continue;
      if (isGroup(name)) {
        const { workloads } = await readContent(this.#request.to, this.#request.name);
        const step = waitForGroup(workloads);
        if (step) return step.what;
      } else if (!isAvailable(one.set)) return `all members of ${name.name} are available`;
    }
    return undefined;
  }

  async #begin(sets: readonly NotBegun[], begun?: MoveRecord['release']): Promise<void> {
    const { operationsOf, signal } = this.#options;
    const options = reversing(this.#oppositeMove, this.#options);
    const hasBegun = await beginRelease(this.#request, sets, {
      ...options,
      ...(this.#hasAsked && { allowsDifferentConfig: true }),
      begun,
      operationsOf: (set) => operationsOf(set, signal),
    });
    this.#hasAsked ||= hasBegun;
    if (!hasBegun) await this.#waiter.pause('the old sets of the release are gone');
  }

  async #moveAlone(request: MoveRequest): Promise<void> {
    const { operationsOf, signal } = this.#options;
    const operations = operationsOf(request.name, signal);
    const { losses = [] } = await moveLockedSet(request, { ...this.#options, operations });
    for (const loss of losses) this.#losses.add(loss);
  }

  async #resume(begun: readonly Begun[], waiting: readonly NotBegun[]): Promise<void> {
    const first = begun.find(isFirst);
    const sharesHome = (one: Begun) =>
      (one.type === 'deserted' ? 'home' : one.goal) ===
      (first?.type === 'under-way' ? first.goal : 'home');
    const strays = begun.filter(
      (one) => !first || !isListed(one, first.record) || !sharesHome(one),
    );
    if (strays.length > 0) return await this.#drive(strays);
    const { record } = first!;
    const isSettingOut = first?.type === 'under-way' && first.goal === 'away' && !record.isEnding;
    const missing = waiting.filter((one) => isListed(one, record));
    if (isSettingOut && record.atHome > 0 && !record.stopped && missing.length > 0)
      return await this.#begin(missing, record.release);
    await this.#drive(begun);
  }

  /** Resolves when the records of these sets are gone. The first error stops all movers. */
  async #drive(sets: readonly Begun[]): Promise<void> {
    const failure = new AbortController();
    const signal = AbortSignal.any([this.#options.signal, failure.signal]);
    const requests = sets.map(({ request }) => request);
    const party = new ReleaseParty(
      requests.map(({ name }) => name),
      this.#options.mover,
    );
    const movers = requests.map((request) => {
      const operations = this.#options.operationsOf(request.name, signal);
      return new Mover(request, { ...this.#options, signal, operations, isAtOnce: true }, party);
    });
    try {
      await Promise.all(
        movers.map((mover) => mover.drive().catch((error) => failure.abort(error))),
      );
      if (failure.signal.aborted) {
        await Promise.all(movers.map((mover) => mover.giveUp()));
        throw failure.signal.reason;
      }
    } finally {
      await Promise.all(movers.map((mover) => mover.carrier.close()));
    }
    for (const loss of movers.flatMap(({ losses }) => [...losses])) this.#losses.add(loss);
    this.#oppositeMove = movers.find((mover) => mover.oppositeMove)?.oppositeMove;
    for (const one of sets) {
      this.#moved.add(one.request.name.name);
      if (!this.#oppositeMove) this.#driven.add(uidOf(homeOf(one)));
    }
    this.#waiter.reset();
  }
}
