// A StatefulSet that was created beside an OrdinalSet of the same name, as by a Helm upgrade
// without the post-renderer. It has no pods at first, and takes each name that becomes free.
import { keyOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { kubectl } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { makeReason, type Reason } from '../reason.ts';

const createdMs = ({ metadata }: AnySet) => Date.parse(metadata.creationTimestamp ?? '');

export function explainRival(set: AnySet, { sets = [] }: ClusterFacts): Reason | undefined {
  if (set.kind !== 'OrdinalSet') return undefined;
  const rival = sets.find((one) => one.kind === 'StatefulSet' && keyOf(one) === keyOf(set));
  if (!rival || !(createdMs(rival) > createdMs(set))) return undefined;
  return makeReason('NameTaken', {
    message:
      'a newer StatefulSet has the same name, and may start a member on its PVC with another template',
    opens: 'delete the StatefulSet; this command keeps all pods and PVCs:',
    commands: [kubectl('delete', rival, '--cascade=orphan')],
  });
}
