// What a move cannot repair, and has to tell the user.
import { nameOf } from '../../../api/meta/object.ts';
import { claimNamesOf, membersAt, otherSide } from '../../../api/ordinal/move-record.ts';
import { podNameOf, type Side } from '../../../api/ordinal/move-record.ts';
import type { Passage, View } from './view.ts';

/** The earlier copy is all that is left, so the member still gets it. */
export function warnOfDeletedClaims(view: View, { from, ordinals }: Passage): string | undefined {
  const has = (side: Side, name: string) => view[side].claims.some((one) => nameOf(one) === name);
  const deleted = ordinals
    .flatMap((ordinal) => claimNamesOf(view[from].set, ordinal, view.record))
    .filter((name) => !has(from, name) && has(otherSide(from), name));
  if (deleted.length === 0) return undefined;
  const lost = 'so its member gets an earlier copy, which may lack writes';
  return `the PVC ${deleted.join(', ')} was deleted before its last copy, ${lost}`;
}

/** Somebody has started members on this side although their data is on the other. */
export function warnOfSecondPods(view: View, side: Side): string | undefined {
  const { set, pods } = view[side];
  const others = membersAt(view.record, otherSide(side)).map((one) => podNameOf(set, one));
  const names = pods
    .filter((pod) => pod.spec?.nodeName && others.includes(nameOf(pod)))
    .map(nameOf);
  if (names.length === 0) return undefined;
  const where = side === 'home' ? 'the cluster where the move began' : view.record.to;
  return (
    `${names.join(', ')} was started in both clusters, and is being stopped in ${where}; ` +
    'what it has written there is not moved'
  );
}
