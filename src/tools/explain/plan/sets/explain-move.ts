// Explains a set that `ordinal move` is moving or has moved away. From its spec alone, such a set
// would look healthy.
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf, podNameOf } from '../../../../core/api/ordinal/members.ts';
import {
  annotationOf,
  membersOnSide,
  MOVE_ANNOTATION,
  MOVE_OWNER_ANNOTATION,
  moveRecordOf,
  PLACEHOLDER_FOR_ANNOTATION,
  resumeArgumentsOf,
  type MoveRecord,
} from '../../../../core/api/ordinal/move-record.ts';
import { kubectl, type Command } from '../command.ts';
import { truncatedListText, makeReason, type Reason } from '../reason.ts';

export function explainMove(set: AnySet): Reason | undefined {
  const record = moveRecordOf(set);
  if (record === 'unreadable') {
    return makeReason('MoveDamaged', {
      message: `a move was begun, but its annotation ${MOVE_ANNOTATION} cannot be read`,
      opens: 'repair the annotation as docs/reference/move.md describes:',
      commands: [kubectl('get', set, '-o', 'yaml')],
    });
  }
  if (record) return explainSource(set, record);
  if (annotationOf(set, PLACEHOLDER_FOR_ANNOTATION) === undefined) return undefined;
  if (annotationOf(set, MOVE_OWNER_ANNOTATION) !== undefined) {
    return makeReason('MoveUnderWay', {
      message: 'a move to this cluster is under way; the other members are in the source cluster',
      opens: 'if `ordinal move` is no longer running, run it again in the source cluster',
    });
  }
  const isApplied = runningOrdinalsOf(set).length > 0;
  return makeReason('Moved', {
    message:
      'a move has taken its members to another cluster, and its PVCs here have old data' +
      (isApplied ? '; it was applied or scaled since then, but its pods must not start' : ''),
    opens:
      'use the other cluster, return by repeating the command of the move with --back, or delete the set and its PVCs',
  });
}

function explainSource(set: AnySet, record: MoveRecord): Reason {
  const pods = (ordinals: readonly number[]) =>
    truncatedListText(ordinals.map((ordinal) => podNameOf(set, ordinal)));
  const moved = membersOnSide(record, 'away');
  const facts = [
    `a move to ${record.to} is under way`,
    moved.length > 0 && `moved so far: ${pods(moved)}`,
    record.stopped && `stopped, and down in both clusters: ${pods(record.stopped.ordinals)}`,
  ];
  const resume: Command = { program: 'ordinal', args: resumeArgumentsOf(set, record) };
  return makeReason('MoveUnderWay', {
    message: facts.filter(Boolean).join('; '),
    opens: 'if the command is no longer running, resume the move, or reverse it by adding --back:',
    commands: [resume],
  });
}
