// Explains a problem by an injected fault (`ordinal break`), and suggests healing it.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { breakagesOf, FAULT_DESCRIPTIONS } from '../../../../core/api/ordinal/breakage.ts';
import type { ClusterFacts } from '../facts.ts';
import { makeReason, type Reason } from '../reason.ts';

/** `what` names the affected object in the message: `its node ordinal-1`. */
export function explainBreakage(object: KubernetesObject, what: string): Reason[] {
  const type = object.kind === 'PersistentVolumeClaim' ? 'pvc' : object.kind.toLowerCase();
  const place = namespaceOf(object) === '' ? [] : ['-n', namespaceOf(object)];
  return breakagesOf(object).map(({ breakage, since }) =>
    makeReason('BrokenOnPurpose', {
      message: `${what} ${FAULT_DESCRIPTIONS[breakage]} (an injected fault)`,
      since,
      opens: 'undo the fault:',
      commands: [{ program: 'ordinal', args: ['heal', `${type}/${nameOf(object)}`, ...place] }],
    }),
  );
}

/** Explains faults on a pod and its node. For an unscheduled pod, all nodes are checked. */
export function explainInjectedFaults(pod: Pod, { nodes = [] }: ClusterFacts): Reason[] {
  const own = pod.spec?.nodeName ?? '';
  const ofNodes = nodes
    .filter((node) => own === '' || nameOf(node) === own)
    .flatMap((node) => explainBreakage(node, `${own === '' ? '' : 'its '}node ${nameOf(node)}`));
  return [...ofNodes, ...explainBreakage(pod, 'it')];
}
