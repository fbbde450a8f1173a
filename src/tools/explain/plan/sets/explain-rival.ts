// A StatefulSet that was created beside an OrdinalSet of the same name, as by a Helm upgrade
// without the post-renderer. It has no pods at first, and takes each name that becomes free.
import { isControlledBy, keyOf, nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { kubectl } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { makeReason, type Reason } from '../reason.ts';

const createdMs = ({ metadata }: AnySet) => Date.parse(metadata.creationTimestamp ?? '');

export function explainRival(set: AnySet, { sets = [], pods }: ClusterFacts): Reason | undefined {
  if (set.kind !== 'OrdinalSet') return undefined;
  const rival = sets.find((other) => other.kind === 'StatefulSet' && keyOf(other) === keyOf(set));
  if (!rival || !(createdMs(rival) > createdMs(set))) return undefined;
  const taken = pods.filter((pod) => isControlledBy(pod, rival)).map(nameOf);
  const effect = taken.length > 0 ? `already runs ${taken.join(', ')}` : 'may start a member';
  return makeReason('NameTaken', {
    message: `a newer StatefulSet has the same name, and ${effect} on this set's PVCs`,
    opens: 'delete the StatefulSet; this command keeps all pods and PVCs:',
    commands: [kubectl('delete', rival, '--cascade=orphan')],
  });
}
