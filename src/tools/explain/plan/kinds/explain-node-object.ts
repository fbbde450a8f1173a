// Why a node is not ready, or takes no pods.
import type { Node, Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { keyOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { countWithNoun } from '../../../../core/base/pure/text.ts';
import { isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { kubectl, plainKubectl } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { explainBreakage } from '../pods/explain-breakage.ts';
import { explainEviction, OUT_OF_SERVICE } from '../pods/explain-node.ts';
import {
  buildExplanation,
  truncatedListText,
  makeReason,
  reasonAbout,
  type DerivedExplanation,
  type Reason,
} from '../reason.ts';
import { explainDeletion } from './explain-controller.ts';

export function explainNodeObject(node: Node, facts: ClusterFacts): DerivedExplanation {
  const isOn = (pod: Pod) => pod.spec?.nodeName === nameOf(node) && !isTerminal(pod);
  const pods = (facts.allPods ?? facts.pods).filter(isOn);
  const ready = findCondition(node.status?.conditions, 'Ready')?.status;
  const state = ready === 'True' ? 'ready' : ready === 'Unknown' ? 'unreachable' : 'not ready';
  const broken = explainBreakage(node, 'it');
  return buildExplanation(node, {
    summary: `${state}, ${countWithNoun(pods.length, 'pod')}`,
    waits: [
      ...broken,
      ...explainDeletion(node),
      ...(ready === 'True'
        ? explainPressure(node)
        : [explainUnready(node, pods, broken.length > 0)]),
      ...explainCordon(node, pods, facts),
    ],
    works: ready === 'True',
    notes: notesOf(node, pods),
  });
}

function explainUnready(node: Node, pods: readonly Pod[], isOnPurpose: boolean): Reason {
  const ready = findCondition(node.status?.conditions, 'Ready');
  const since = ready?.lastTransitionTime ?? node.metadata.creationTimestamp;
  if (ready?.status !== 'Unknown') {
    return makeReason('NodeNotReady', {
      message: ready
        ? `it reports that it is not ready: ${ready.message ?? ready.reason}`
        : 'its kubelet has never reported a status',
      since,
      opens: 'check the kubelet on that machine; see its conditions and events:',
      commands: [kubectl('describe', node)],
    });
  }
  const held =
    pods.length > 0
      ? `; it is unknown whether its pods are still running: ${truncatedListText(pods.map(keyOf))}`
      : '';
  return makeReason('NodeLost', {
    message: `its kubelet has stopped reporting${held}`,
    since,
    opens: isOnPurpose
      ? 'wait for the node to return'
      : 'wait for the node to return. Only if its machine is ' +
        'permanently off, release its pods and their volumes:',
    byItself: isOnPurpose,
    commands: isOnPurpose ? [] : [plainKubectl('taint', 'node', nameOf(node), OUT_OF_SERVICE)],
  });
}

const PRESSURES: Readonly<Record<string, string>> = {
  MemoryPressure: 'it is low on memory, and may evict pods',
  DiskPressure: 'it is low on disk space, accepts no new pods and may evict some',
  PIDPressure: 'it has too many processes, and accepts no new pods',
  NetworkUnavailable: 'its network is not set up',
};

function explainPressure(node: Node): Reason[] {
  return (node.status?.conditions ?? [])
    .filter(({ type, status }) => status === 'True' && Object.hasOwn(PRESSURES, type))
    .map(({ type, message, lastTransitionTime }) =>
      makeReason(type, {
        message: `${PRESSURES[type]}${message ? `: ${message}` : ''}`,
        since: lastTransitionTime,
        opens: 'check its machine and the pods that run there:',
        commands: [kubectl('describe', node)],
      }),
    );
}

/** Explains a cordon, including the pods that would block a drain. */
function explainCordon(node: Node, pods: readonly Pod[], facts: ClusterFacts): Reason[] {
  if (node.spec?.unschedulable !== true) return [];
  const kept = pods.flatMap((pod) => {
    const budgets = facts.budgets?.filter((budget) => namespaceOf(budget) === namespaceOf(pod));
    const reason = explainEviction(pod, { ...facts, nodes: [node], budgets });
    return reason ? [reasonAbout(pod, `pod ${keyOf(pod)}`, reason)] : [];
  });
  const cordon = makeReason('Cordoned', {
    message: 'it is cordoned, so it accepts no new pods',
    opens: 'uncordon it when the maintenance is finished:',
    commands: [plainKubectl('uncordon', nameOf(node))],
  });
  return [cordon, ...kept];
}

function notesOf({ spec, status }: Node, pods: readonly Pod[]): string[] {
  // Kubernetes' own taints only repeat the conditions.
  const taints = (spec?.taints ?? [])
    .filter(({ key }) => !key.startsWith('node.kubernetes.io/') || OUT_OF_SERVICE.startsWith(key))
    .filter(({ effect }) => effect !== 'PreferNoSchedule')
    .map(({ key, value, effect }) => `${key}${value ? `=${value}` : ''}:${effect}`);
  const places = Number(status?.allocatable?.['pods'] ?? Infinity);
  const isPlain =
    findCondition(status?.conditions, 'ordinal.dev/SandboxAvailable')?.status === 'False';
  return [
    ...taints.map((taint) => `it accepts only pods that tolerate its taint ${taint}`),
    ...(pods.length >= places ? [`it has reached its limit of ${places} pods`] : []),
    ...(isPlain ? ['it runs pods as plain processes, without images and mounts'] : []),
  ];
}
