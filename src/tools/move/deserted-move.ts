// Ends a move whose set in the target cluster was deleted before any member had gone there.
import { nameOf } from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import {
  annotationOf,
  MOVE_ANNOTATION,
  MOVE_OWNER_ANNOTATION,
  moveRecordText,
  type MoveRecord,
} from '../../core/api/ordinal/move-record.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { finishMoveAtSource } from './finish-move.ts';
import { finishGroupAtSource } from './group/finish-group.ts';
import { RECOVERY_ADVICE, sideOf, type ReleaseView } from './plan/release-step.ts';
import { assertSetUnchanged, changeSet, readSideView, type MoveCluster } from './site.ts';

interface Desertion {
  readonly record: MoveRecord;
  readonly release: ReleaseView | undefined;
  readonly mover: string;
}

/** Returns false while it has to wait for other sets of its release. */
export async function endDesertedMove(
  site: MoveCluster,
  set: AnySet,
  { record, release, mover }: Desertion,
): Promise<boolean> {
  const isOurEnd = record.isEnding && annotationOf(set, MOVE_OWNER_ANNOTATION) === mover;
  if (release && 'first' in release) {
    const { name, record: decision } = release.first;
    if (decision ? sideOf(decision) === 'away' : record.stopped) {
      const message = `${nameOf(set)} has no set in ${record.to} any more, but ${name} of its Helm release may run there`;
      throw new OrdinalError('ORD_MOVE_REFUSED', message, { action: RECOVERY_ADVICE });
    }
    if (decision?.stopped) return false;
  } else if (release?.followers.some((peer) => peer.record) || (record.group && !isOurEnd)) {
    if (isOurEnd) return false;
    const ending = moveRecordText({ ...record, stopped: undefined, isEnding: true });
    const annotations = { [MOVE_ANNOTATION]: ending, [MOVE_OWNER_ANNOTATION]: mover };
    await changeSet(site, set, { annotations });
    return false;
  }
  if (record.group) return await finishGroupAtSource(site, set, record).then(() => true);
  const home = await readSideView(site, set);
  await assertSetUnchanged(site, set);
  await finishMoveAtSource(site, home, record);
  return true;
}
