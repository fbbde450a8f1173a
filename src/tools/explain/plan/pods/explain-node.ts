// Explains the effects of a node on its pods: an unreachable node blocks their replacement, and a
// cordoned node awaits their eviction.
import type { Node, Pod, PodDisruptionBudget } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { matches, selectorFromObject } from '../../../../core/api/meta/labels.ts';
import { controllerOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { POD_NAME_LABEL } from '../../../../core/api/ordinal/pod-identity.ts';
import { countWithNoun } from '../../../../core/base/pure/text.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { fencedSecondsOf } from '../../../../statefulset/controller/plan/fencing/guard-container.ts';
import { kubectl, plainKubectl, safeNameArgument, patchCommand } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { truncatedListText, makeReason, type Reason } from '../reason.ts';
import { explainOverlappingBudgets } from '../sets/explain-budgets.ts';

/** The node that the pod is on, if it is known. */
function nodeOf(pod: Pod, { nodes = [] }: ClusterFacts): Node | undefined {
  return nodes.find((node) => nameOf(node) === pod.spec?.nodeName);
}

/** Returns a reason if the node is gone or unreachable, so that the pod may still be running. */
export function explainLostNode(pod: Pod, facts: ClusterFacts): Reason | undefined {
  const name = pod.spec?.nodeName ?? '';
  if (name === '' || !facts.nodes) return undefined;
  const node = nodeOf(pod, facts);
  if (!node) {
    return makeReason('NodeGone', {
      message: `its node ${name} is no longer in the cluster`,
      opens: 'the pod garbage collector removes the pod within a minute',
      byItself: true,
    });
  }
  const ready = findCondition(node.status?.conditions, 'Ready');
  if (ready?.status === 'True') return undefined;
  const isSilent = ready?.status === 'Unknown';
  const leaseSeconds = isSilent ? fencedSecondsOf(pod) : undefined;
  if (leaseSeconds !== undefined) {
    return makeReason('NodeLost', {
      message: `its node ${name} is unreachable; the member is fenced, so the set will replace it`,
      since: ready?.lastTransitionTime,
      opens: `wait until the pod is evicted and its Lease of ${leaseSeconds} s expires`,
      byItself: true,
    });
  }
  return makeReason('NodeLost', {
    message: isSilent
      ? `its node ${name} is unreachable; ${noSecond(pod)}`
      : `its node ${name} is not ready${ready?.message ? `: ${ready.message}` : ''}`,
    since: ready?.lastTransitionTime,
    opens: isSilent
      ? 'wait for the node to return. Only if its machine is ' +
        'permanently off, release the pod and its volumes:'
      : 'find out why the node is not ready:',
    commands: isSilent
      ? [plainKubectl('taint', 'node', safeNameArgument(name), OUT_OF_SERVICE)]
      : [kubectl('describe', node)],
  });
}

/** The taint that tells controllers that nothing runs on the node any more. */
export const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service=nodeshutdown:NoExecute';

/** Explains why no replacement starts: two pods must never share a member's name and volumes. */
function noSecond(pod: Pod): string {
  const isMember = ['StatefulSet', 'OrdinalSet'].includes(controllerOf(pod)?.kind ?? '');
  const name = nameOf(pod);
  if (!isMember) return 'the pod may still be running there';
  return `no second ${name} is started while this one may still be running there`;
}

/** Like `explainLostNode`, for an injected fault, where the node need not be declared dead. */
export function explainSilentNode(pod: Pod, facts: ClusterFacts): Reason | undefined {
  const lost = explainLostNode(pod, facts);
  if (lost?.reason !== 'NodeLost') return undefined;
  return { ...lost, opens: [{ how: 'wait for the node to return', commands: [] }], byItself: true };
}

/** Explains a blocked drain: the node is cordoned, and a PDB prevents the pod's eviction. */
export function explainEviction(pod: Pod, facts: ClusterFacts): Reason | undefined {
  if (nodeOf(pod, facts)?.spec?.unschedulable !== true) return undefined;
  const overlap = explainOverlappingBudgets(pod, facts.budgets);
  if (overlap) return overlap;
  const budget = facts.budgets?.find(
    ({ spec, status }) =>
      (status?.disruptionsAllowed ?? 0) === 0 &&
      matches(selectorFromObject(spec?.selector), pod.metadata.labels),
  );
  if (!budget) return undefined;
  const isOfSet = controllerOf(budget)?.kind === 'OrdinalSet';
  // The leader's PDB waits for a hand-over, which is explained with the set.
  if (isOfSet && budget.spec?.selector?.matchLabels?.[POD_NAME_LABEL] !== undefined)
    return undefined;
  const { currentHealthy = 0, desiredHealthy = 0 } = budget.status ?? {};
  const counts = `${countWithNoun(currentHealthy, 'pod')} healthy, ${desiredHealthy} needed`;
  return makeReason('BudgetSpent', {
    message:
      `its node ${pod.spec?.nodeName} is cordoned, but the ` +
      `PodDisruptionBudget ${nameOf(budget)} blocks the eviction: ${counts}`,
    ...remedyOfBudget(pod, budget, facts),
  });
}

/**
 * The remedy for an eviction that a PDB blocks. It never suggests deleting a working pod, which
 * would bypass the PDB and cause the outage that it prevents.
 */
function remedyOfBudget(pod: Pod, budget: PodDisruptionBudget, { pods }: ClusterFacts) {
  if (!isUp(pod)) {
    return {
      opens: 'delete the pod, which is not ready anyway:',
      commands: [kubectl('delete', pod)],
    };
  }
  const { expectedPods = Infinity, desiredHealthy = 0 } = budget.status ?? {};
  const owner = controllerOf(pod);
  if (expectedPods <= desiredHealthy) {
    const never = 'it allows no eviction even when all pods are healthy';
    const manager = controllerOf(budget);
    if (manager)
      return {
        opens: `${never}; change that in ${manager.kind.toLowerCase()}/${manager.name}, which manages it`,
      };
    // `maxUnavailable` works only for pods with a controller, because Kubernetes cannot otherwise
    // tell how many pods are missing.
    const spec = owner
      ? { minAvailable: null, maxUnavailable: 1 }
      : { minAvailable: expectedPods - 1, maxUnavailable: null };
    return {
      opens: `${never}. If the application can bear it, let pods be evicted one at a time:`,
      commands: [patchCommand(budget, { spec })],
    };
  }
  const selector = selectorFromObject(budget.spec?.selector);
  const down = pods
    .filter((other) => namespaceOf(other) === namespaceOf(pod) && !isUp(other))
    .filter((candidate) => matches(selector, candidate.metadata.labels));
  const which = down.length > 0 ? truncatedListText(down.map(nameOf)) : 'the other pods';
  return {
    opens: `make ${which} ready, and do not delete this pod meanwhile; find the cause with:`,
    commands: [{ program: 'ordinal', args: ['why', '-n', namespaceOf(pod)] } as const],
  };
}
