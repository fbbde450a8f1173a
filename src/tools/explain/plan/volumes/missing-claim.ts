// Explains a pod whose PVC does not exist. A new PVC is empty, so retained data is named first.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { commandOf } from '../../../../core/base/pure/command.ts';
import type { ClusterFacts } from '../facts.ts';
import { makeReason, type Reason, type Step } from '../reason.ts';

export function explainMissingClaim(pod: Pod, claim: string, facts: ClusterFacts): Reason {
  const namespace = namespaceOf(pod);
  const released = (facts.releasedVolumes ?? []).filter(
    ({ spec }) => spec?.claimRef?.namespace === namespace && spec.claimRef.name === claim,
  );
  const reassignments = released.map((volume): Step => {
    const name = nameOf(volume);
    const age = released.length > 1 ? ` from ${volume.metadata.creationTimestamp}` : '';
    return {
      how: `PersistentVolume ${name}${age} is Released, and has the data of an earlier PVC ${claim}. To use that data again:`,
      commands: [commandOf('ordinal', 'reassign', `pv/${name}`, '--to', claim, '-n', namespace)],
    };
  });
  const reason = makeReason('ClaimMissing', {
    message: `PVC ${claim} does not exist`,
    since: pod.metadata.creationTimestamp,
    opens:
      released.length > 0
        ? 'to start with an empty volume instead, create the PVC'
        : 'create the PVC; a set creates only the PVCs of its volumeClaimTemplates',
  });
  return { ...reason, opens: [...reassignments, ...reason.opens] };
}
