// Determines the state of a move from its two sets.
import { uidOf } from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf } from '../../core/api/ordinal/members.ts';
import {
  annotationOf,
  isPlaceholderFor,
  membersOnSide,
  MOVE_ANNOTATION,
  MOVED_FROM,
  moveRecordOf,
  type MoveRecord,
  type MoveSide,
} from '../../core/api/ordinal/move-record.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { otherKindHint } from '../backup/objects/set-name.ts';
import { readSet, type MoveCluster } from './site.ts';
import type { MoveEndpoints } from './survey.ts';

export interface MoveInProgress {
  readonly type: 'under-way';
  readonly record: MoveRecord;
  readonly sites: Readonly<Record<MoveSide, MoveCluster>>;
  readonly sets: Readonly<Record<MoveSide, AnySet>>;
  readonly goal: MoveSide;
}

export type MoveState =
  | { readonly type: 'not-begun'; readonly set: AnySet }
  | MoveInProgress
  /** No member has left yet, and the set in the target cluster has been deleted. */
  | { readonly type: 'deserted'; readonly set: AnySet; readonly record: MoveRecord }
  /** `left` is the set in the cluster that the members have left. */
  | { readonly type: 'arrived'; readonly set: AnySet; readonly left: AnySet | undefined };

export interface MoveRequest extends MoveEndpoints {
  /** The user asked to move back, which never starts a move for a set that has not moved. */
  readonly isBack: boolean;
}

export const isAvailable = (set: AnySet) =>
  (set.status?.availableReplicas ?? 0) >= runningOrdinalsOf(set).length;

export const refusal = (message: string, action: string) =>
  new OrdinalError('ORD_MOVE_REFUSED', message, { action });

/** Throws OrdinalError `ORD_MOVE_REFUSED`. */
export async function readMoveState({ from, to, name, isBack }: MoveRequest): Promise<MoveState> {
  const [source, target] = await Promise.all([readSet(from, name), readSet(to, name)]);
  if (source && target && uidOf(source) === uidOf(target)) {
    throw refusal(
      `${from.name} and ${to.name} are the same cluster`,
      'choose another context with --to',
    );
  }
  const ends = [
    { sites: { home: from, away: to }, home: source, away: target, goal: 'away' },
    { sites: { home: to, away: from }, home: target, away: source, goal: 'home' },
  ] as const;
  for (const { sites, home, away, goal } of ends) {
    const record = moveRecordOf(home);
    if (!home || !record) continue;
    if (record === 'unreadable') {
      throw refusal(
        `the annotation ${MOVE_ANNOTATION} of ${name.name} is damaged`,
        'see docs/reference/move.md',
      );
    }
    if (away && uidOf(away) === record.awayUid) {
      return { type: 'under-way', record, sites, sets: { home, away }, goal };
    }
    if (goal === 'home' && membersOnSide(record, 'away').length === 0) {
      return { type: 'deserted', set: home, record };
    }
    throw refusal(
      `${name.name} in ${sites.home.name} is being moved to ${record.to}, but ` +
        `${sites.away.name} does not have the target set of that move`,
      'choose that cluster with --to; if its set was deleted, see docs/reference/move.md',
    );
  }
  if (target && (isPlaceholderFor(source, target) || (isBack && !source))) {
    return { type: 'arrived', set: target, left: source };
  }
  // The set in the previous cluster may have been deleted, even by a move that recreates it.
  const hasCome = annotationOf(source, MOVED_FROM) !== undefined;
  if (source && (!isBack || hasCome)) return { type: 'not-begun', set: source };
  if (isBack && source) {
    throw refusal(
      `${name.name} was not moved to ${from.name}, so there is no move to reverse`,
      `move it with --context ${from.name} --to ${to.name}`,
    );
  }
  const where = `namespace ${name.namespace} of ${isBack ? to.name : from.name}`;
  const hint = await otherKindHint((isBack ? to : from).client, name);
  throw refusal(
    `there is no ${name.kind} ${name.name} in ${where}`,
    hint ?? 'check -n and --context',
  );
}
