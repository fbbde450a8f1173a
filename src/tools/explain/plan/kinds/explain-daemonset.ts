// Why a DaemonSet does not have a ready pod on every node.
import { nodeFitOf } from '../../../../cluster/controllers/daemonset/plan/daemon-pod.ts';
import type { DaemonSet, Node } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { countWithNoun } from '../../../../core/base/pure/text.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { kubectl, plainKubectl } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { explainPods, podsOf } from '../pods/owned-pods.ts';
import {
  buildExplanation,
  truncatedListText,
  makeReason,
  type DerivedExplanation,
  type Reason,
} from '../reason.ts';
import {
  explainDeletion,
  explainFailedCreate,
  explainUnobservedSpec,
  explainPodsToBeCreated,
} from './explain-controller.ts';

export function explainDaemonSet(set: DaemonSet, facts: ClusterFacts): DerivedExplanation {
  const { desiredNumberScheduled: wanted = 0, observedGeneration = 0 } = set.status ?? {};
  const pods = podsOf(set, facts);
  const staying = pods.filter((pod) => !isTerminating(pod));
  const ready = staying.filter(isRunningReady).length;
  const isSeen = observedGeneration >= (set.metadata.generation ?? 0);
  const missing = wanted - staying.length;
  const leftOut = nodesLeftOut(set, facts.nodes ?? []);
  const waits = [
    ...explainDeletion(set),
    ...(isSeen ? [] : [explainUnobservedSpec(set, facts)]),
    ...(isSeen && wanted === 0 ? [explainNoNode(set, leftOut)] : []),
    ...(missing > 0 ? explainFailedCreate(set, facts) : []),
    ...explainPods(pods, facts),
    ...explainUpdate(set),
  ];
  if (waits.length === 0 && missing > 0) waits.push(explainPodsToBeCreated(set, missing));
  return buildExplanation(set, {
    summary: `${ready} of ${wanted} ready`,
    waits,
    works: ready > 0,
    notes: wanted === 0 ? [] : leftOut.map((text) => `it has no pod on nodes where ${text}`),
  });
}

/**
 * Describes the nodes on which the DaemonSet does not run, with one line for each cause, such as
 * `it does not tolerate the taint gpu (a, b)`.
 */
function nodesLeftOut(set: DaemonSet, nodes: readonly Node[]): string[] {
  const byCause = new Map<string, string[]>();
  for (const node of nodes.filter((candidate) => !nodeFitOf(set, candidate).runs)) {
    const cause = causeOf(set, node);
    byCause.set(cause, [...(byCause.get(cause) ?? []), nameOf(node)]);
  }
  return [...byCause].map(([cause, names]) => `${cause} (${truncatedListText(names)})`);
}

function causeOf(set: DaemonSet, node: Node): string {
  const fitsWith = (taints: NonNullable<Node['spec']>['taints'] = []) =>
    nodeFitOf(set, { ...node, spec: { ...node.spec, taints } }).runs;
  if (fitsWith([])) {
    const keys = node.spec?.taints?.filter((taint) => !fitsWith([taint])).map(({ key }) => key);
    return `it does not tolerate the taint ${truncatedListText(keys ?? [])}`;
  }
  const lacking = Object.entries(set.spec?.template.spec?.nodeSelector ?? {})
    .filter(([key, value]) => node.metadata.labels?.[key] !== value)
    .map((pair) => pair.join('='));
  return lacking.length > 0
    ? `the label ${truncatedListText(lacking)} of its nodeSelector is missing`
    : 'its node affinity does not match';
}

function explainNoNode(set: DaemonSet, leftOut: readonly string[]): Reason {
  return makeReason('NoNodeFits', {
    message:
      'no node is eligible to run its ' +
      `pods${leftOut.length > 0 ? `: ${leftOut.join('; ')}` : ''}`,
    opens: 'label a node, or change the template to match the nodes:',
    commands: [plainKubectl('get', 'nodes', '--show-labels'), kubectl('edit', set)],
    ofTemplate: true,
  });
}

function explainUpdate({ spec, status }: DaemonSet): Reason[] {
  const old = (status?.currentNumberScheduled ?? 0) - (status?.updatedNumberScheduled ?? 0);
  if (old <= 0) return [];
  const byItself = spec?.updateStrategy?.type !== 'OnDelete';
  return [
    makeReason(byItself ? 'RollingOut' : 'OnDelete', {
      message: `the old template is still on ${countWithNoun(old, 'node')}${byItself ? '' : ' (OnDelete)'}`,
      opens: byItself
        ? 'each node is updated when the other pods are ready'
        : 'delete its old pods',
      byItself,
    }),
  ];
}
