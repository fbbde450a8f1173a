// What a move cannot repair, and has to tell the user.
import { nameOf } from '../../../core/api/meta/object.ts';
import { podNameOf } from '../../../core/api/ordinal/members.ts';
import {
  claimNamesOf,
  membersOnSide,
  otherSide,
  type MoveSide,
} from '../../../core/api/ordinal/move-record.ts';
import type { Transfer, MoveView } from './view.ts';

/**
 * Warns about PVCs that were deleted before their final copy. The member still gets an earlier copy
 * if there is one, because nothing else is left.
 */
export function warnOfDeletedClaims(
  view: MoveView,
  { from, ordinals }: Transfer,
): string | undefined {
  const has = (side: MoveSide, name: string) =>
    view[side].claims.some((claim) => nameOf(claim) === name);
  // A missing PVC is a loss only if the member has run, because a member that never ran may never
  // have had a PVC.
  const hasRun = ordinals.length === 1 && !!view.record.stopped?.nodes.length;
  const deleted = ordinals
    .flatMap((ordinal) => claimNamesOf(view[from].set, ordinal, view.record))
    .filter((name) => !has(from, name) && (hasRun || has(otherSide(from), name)));
  if (deleted.length === 0) return undefined;
  const lost = 'so its member gets an earlier copy or an empty volume';
  return `the PVC ${deleted.join(', ')} was deleted before its last copy, ${lost}`;
}

/** A sentence for each member that was started on this side although its data is on the other. */
export function duplicateMemberWarnings(view: MoveView, side: MoveSide): string[] {
  const { set, pods } = view[side];
  const others = membersOnSide(view.record, otherSide(side)).map((member) =>
    podNameOf(set, member),
  );
  const where = side === 'home' ? 'the cluster where the move began' : view.record.to;
  return pods
    .filter((pod) => pod.spec?.nodeName && others.includes(nameOf(pod)))
    .map(
      (pod) =>
        `${nameOf(pod)} was started in both clusters; what it has written in ${where} is not moved`,
    );
}
