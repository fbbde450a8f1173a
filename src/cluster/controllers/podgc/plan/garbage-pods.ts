// Selects the pods to garbage collect, with the reason.
import { TAINT } from '../../../../core/api/core/node/taint.ts';
import type { Node, Pod } from '../../../../core/api/generated/types.ts';
import { isConditionTrue } from '../../../../core/api/meta/conditions.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';

export interface PodGcInput {
  readonly pods: readonly Pod[];
  /** The node of the name, if it is in the API. */
  readonly nodeOf: (name: string) => Node | undefined;
  /** Names of nodes that are known to be gone for good. */
  readonly goneNodes: ReadonlySet<string>;
  /** How many terminated pods are kept. */
  readonly endedMax: number;
}

export interface GarbagePod {
  readonly pod: Pod;
  /** True if the pod's node was deleted. This reason is recorded in the pod's status (SS-946). */
  readonly isOrphan: boolean;
}

/** The names of nodes that have pods but no Node object. */
export function missingNodes({ pods, nodeOf }: Pick<PodGcInput, 'pods' | 'nodeOf'>): Set<string> {
  const names = pods.map(({ spec }) => spec?.nodeName ?? '');
  return new Set(names.filter((name) => name !== '' && nodeOf(name) === undefined));
}

/**
 * The pods to delete: those on deleted nodes, terminating ones that are unscheduled or on
 * out-of-service nodes (SS-946, SS-947, SS-950), and terminated ones beyond the limit. Each pod is
 * listed once.
 */
export function garbagePods(question: PodGcInput): GarbagePod[] {
  const { pods, nodeOf, goneNodes } = question;
  const surplus = new Set(surplusOfEnded(question));
  return pods.flatMap((pod): GarbagePod[] => {
    const name = pod.spec?.nodeName ?? '';
    if (goneNodes.has(name)) return [{ pod, isOrphan: true }];
    const isLost = isTerminating(pod) && (name === '' || isOutOfService(nodeOf(name)));
    return isLost || surplus.has(pod) ? [{ pod, isOrphan: false }] : [];
  });
}

/** True for a node that is not ready and has the out-of-service taint. */
function isOutOfService(node: Node | undefined): boolean {
  if (node === undefined || isConditionTrue(node.status?.conditions, 'Ready')) return false;
  return (node.spec?.taints ?? []).some(({ key }) => key === TAINT.outOfService);
}

/** The terminated pods beyond the limit. Evicted pods are chosen first, and then the oldest. */
function surplusOfEnded({ pods, endedMax }: PodGcInput): Pod[] {
  const ended = pods.filter(
    ({ status }) => status?.phase === 'Failed' || status?.phase === 'Succeeded',
  );
  if (ended.length <= endedMax) return [];
  const rank = (pod: Pod) => (isEvicted(pod) ? '0' : '1') + (pod.metadata.creationTimestamp ?? '');
  const before = (a: string, b: string) => (a < b ? -1 : a > b ? 1 : 0);
  return ended
    .toSorted((a, b) => before(rank(a), rank(b)) || before(nameOf(a), nameOf(b)))
    .slice(0, ended.length - endedMax);
}

function isEvicted({ status }: Pod): boolean {
  return status?.phase === 'Failed' && status.reason === 'Evicted';
}
