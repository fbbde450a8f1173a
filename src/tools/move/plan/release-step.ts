// Makes the sets of a Helm release move as one. Each takes the steps of a move with `--at-once`,
// and this holds back those that decide where members run. The first set stops when all are
// prepared, and its `give` or `restart` decides for all. The others only follow its record. If the
// release has a group, that takes the place of the first set.
import { nameOf } from '../../../core/api/meta/object.ts';
import { podNameOf } from '../../../core/api/ordinal/members.ts';
import {
  hasGroup,
  otherSide,
  type MoveRecord,
  type MoveSide,
} from '../../../core/api/ordinal/move-record.ts';
import { haveClientsStopped } from './group/align.ts';
import { nextMoveStep } from './next-step.ts';
import type { CopyProgress, MoveStep, MoveView } from './view.ts';

/**
 * The step of the first set for which a set is ready: `prepared` for the stop, `copied` for the
 * `give`, and `arrived` for the end. `outdated` asks for a restart.
 */
export type Stage = 'prepared' | 'copied' | 'arrived' | 'outdated';

/** Another set of the release. */
export interface Peer {
  readonly name: string;
  /** As it is stored, and read after the record of the set that asks. */
  readonly record: MoveRecord | undefined;
  /** How far this command has brought it. */
  readonly stage: Stage | undefined;
  readonly isDown?: boolean | undefined;
}

/** The first set knows all others, and each of those knows only the first. */
export type ReleaseView =
  | { readonly followers: readonly Peer[] }
  | { readonly first: Peer; readonly runningSentinels?: string | undefined };

export interface ReleaseStep {
  readonly step: MoveStep;
  readonly stage?: Stage | undefined;
  /** Its pods are gone, so that the next part of the release may stop. */
  readonly isDown?: boolean;
}

interface Situation {
  readonly view: MoveView;
  readonly goal: MoveSide | undefined;
  readonly progress: CopyProgress;
}

/** All members of such a set are on one side. */
export const sideOf = ({ atHome }: MoveRecord): MoveSide => (atHome > 0 ? 'home' : 'away');

/** The members of this set run, or are about to run, in the cluster where the move began. */
const staysHome = (record: MoveRecord) => sideOf(record) === 'home' && !record.stopped;

const waitFor = (what: string, stage?: Stage): ReleaseStep => ({
  step: { type: 'wait', what, isForOtherSets: true },
  stage,
});

export const RECOVERY_ADVICE = 'see "Recovering when a cluster is lost" in docs/reference/move.md';

const lostRecord = (name: string): MoveStep => ({
  type: 'refuse',
  message: `${name} moves with its Helm release, but has no record of that move any more`,
  action: RECOVERY_ADVICE,
});

const endsMove = (step: MoveStep) => step.type === 'note' && step.record.isEnding === true;

export function nextReleaseStep(situation: Situation, release: ReleaseView): ReleaseStep {
  const { view } = situation;
  const { record } = view;
  const isGroupUp = 'first' in release && hasGroup(record.release) && !release.first.isDown;
  const known = { ...situation, progress: { ...situation.progress, isGroupUp } };
  const planned = 'first' in release ? follow(known, release) : lead(known, release.followers);
  if (!record.stopped) return planned;
  const { group, pods } = view[sideOf(record)];
  return { ...planned, isDown: group ? haveClientsStopped(group, record) : pods.length === 0 };
}

type Leadership = Extract<ReleaseView, { first: Peer }>;

/** The stored records keep the members apart. A stage shows that this command has looked too. */
function lead({ view, goal, progress }: Situation, followers: readonly Peer[]): ReleaseStep {
  const { record } = view;
  const mustRestart = record.stopped && followers.some(({ stage }) => stage === 'outdated');
  const areSetsUp = followers.some((peer) => peer.record && !peer.isDown);
  const step = nextMoveStep(view, mustRestart ? undefined : goal, { ...progress, areSetsUp });
  if (step.type === 'change-workloads' && step.action === 'start') {
    // A Deployment may mount the PVC of a set, whose copy is final only once that has followed.
    const late = followers.find((peer) => peer.record && sideOf(peer.record) !== sideOf(record));
    return late ? waitFor(`${late.name} can start too`) : { step };
  }
  if (step.type === 'end') {
    const late = followers.find((peer) => peer.record);
    return late ? waitFor(`the move of ${late.name} has ended`) : { step };
  }
  if (step.type !== 'stop' && step.type !== 'give' && !endsMove(step)) return { step };
  // The command may have been killed before it wrote every record. Such sets have never stopped.
  const missing = followers.find((peer) => !peer.record);
  if (missing && !(endsMove(step) && staysHome(record))) return { step: lostRecord(missing.name) };
  const [stage, state] =
    step.type === 'stop'
      ? (['prepared', 'can stop too'] as const)
      : step.type === 'give'
        ? (['copied', 'has its last changes copied'] as const)
        : (['arrived', 'has arrived too'] as const);
  const isThere = (other: MoveRecord) =>
    sideOf(other) === sideOf(record) &&
    (stage === 'copied' ? other.stopped?.isCopied === true : !other.stopped);
  const late = followers.find(
    (peer) => peer.record && !(isThere(peer.record) && peer.stage === stage),
  );
  return late ? waitFor(`${late.name} ${state}`, stage) : { step, stage };
}

function follow(situation: Situation, leadership: Leadership): ReleaseStep {
  const { first } = leadership;
  const { view, goal, progress } = situation;
  const { record } = view;
  if (record.isEnding) return { step: nextMoveStep(view, goal, progress) };
  // A suspended command may have begun this set after another had reversed the move.
  if (!first.record && !staysHome(record)) return { step: lostRecord(first.name) };
  if (first.record && sideOf(first.record) !== sideOf(record))
    return { step: catchUp(situation, sideOf(first.record)) };
  if (first.record?.stopped) return awaitDecision(situation, leadership);
  const isOver = !first.record || first.record.isEnding === true;
  // Without a goal, stopped members restart.
  const step = nextMoveStep(view, record.stopped || isOver ? undefined : goal, progress);
  if (step.type === 'rest' && isOver && goal)
    return { step: { type: 'note', record: { ...record, isEnding: true } } };
  if (step.type === 'stop') return waitFor(`all sets of the release can stop`, 'prepared');
  return endsMove(step) ? waitFor('all sets of the release have arrived', 'arrived') : { step };
}

/** The first set has stopped. Its `give` may be on its way, so this set never restarts alone. */
function awaitDecision({ view, goal, progress }: Situation, leadership: Leadership): ReleaseStep {
  const { first } = leadership;
  const { record } = view;
  if (goal !== otherSide(sideOf(record))) return waitFor(`${first.name} restarts`);
  const step = nextMoveStep(view, goal, progress);
  if (step.type === 'restart') return waitFor(`${first.name} restarts`, 'outdated');
  const earlier = step.type === 'stop' && stopsEarlier(record, leadership);
  if (earlier) return waitFor(`${earlier} have stopped`);
  const isMarked = record.stopped?.isCopied === true;
  if (step.type !== 'give')
    return { step: isMarked && spoilsCopy(view, step) ? markCopied(record, false) : step };
  if (!isMarked) return { step: markCopied(record, true) };
  return waitFor('all sets of the release have their last changes copied', 'copied');
}

/** A Sentinel that still runs could promote a replica that lacks the primary's last writes. */
function stopsEarlier({ release }: MoveRecord, { first, runningSentinels }: Leadership) {
  if (!hasGroup(release))
    return (
      release?.sentinelsStopFirst && first.stage !== 'copied' && `the Sentinels of ${first.name}`
    );
  if (!first.isDown) return 'the Deployments and Jobs of the release';
  return runningSentinels && `the Sentinels of ${runningSentinels}`;
}

/**
 * The first set has gone to `side`. The mark in the record spares this set another copy, which an
 * interrupted command could not make.
 */
function catchUp({ view, goal, progress }: Situation, side: MoveSide): MoveStep {
  const { record } = view;
  const decided = { ...progress, isDecided: true };
  if (record.stopped?.isCopied) {
    const copiedClaims = view[otherSide(side)].claims.map(nameOf);
    const refusedPlaceholders = record.stopped.ordinals;
    const copied = { ...decided, copy: 'whole', copiedClaims, refusedPlaceholders } as const;
    const step = nextMoveStep(view, side, copied);
    return spoilsCopy(view, step) ? markCopied(record, false) : step;
  }
  if (goal) return nextMoveStep(view, side, decided);
  const message = `the last changes of ${nameOf(view.home.set)} have to be copied again`;
  return { type: 'refuse', message, action: 'run the command again' };
}

const markCopied = (record: MoveRecord, isCopied: boolean): MoveStep => ({
  type: 'mark-copied',
  record: { ...record, stopped: { ...record.stopped!, isCopied } },
});

/** Whether the step writes to the copy, or shows that a member may have run since it was made. */
function spoilsCopy(view: MoveView, step: MoveStep): boolean {
  const { record } = view;
  const names = record.stopped!.ordinals.map((ordinal) => podNameOf(view.home.set, ordinal));
  if ([...view.home.pods, ...view.away.pods].some((pod) => names.includes(nameOf(pod))))
    return true;
  if (step.type !== 'shape') return step.type === 'open-copy' || step.type === 'copy';
  const held = view[step.side].placeholders.map(nameOf);
  return step.side !== sideOf(record) || !names.every((name) => held.includes(name));
}
