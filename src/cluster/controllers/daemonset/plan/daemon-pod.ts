// Builds a DaemonSet's pod for a node, and decides whether the node should run such a pod.
import { matchesPodAffinityToNode } from '../../../../core/api/core/node/node-affinity.ts';
import type {
  Affinity,
  DaemonSet,
  Node,
  Pod,
  PodSpec,
  Toleration,
} from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { podFromTemplate } from '../../../../core/workload/plan/pod-template.ts';
import { untoleratedTaints } from '../../../../core/workload/plan/taints.ts';

/** The label with the hash of a pod's revision. */
export const HASH_LABEL = 'controller-revision-hash';
const GENERATION_LABEL = 'pod-template-generation';
const GENERATION = 'deprecated.daemonset.template.generation';

/** The taints that all daemon pods tolerate. */
const TOLERATED: readonly (readonly [key: string, effect: string])[] = [
  ['node.kubernetes.io/not-ready', 'NoExecute'],
  ['node.kubernetes.io/unreachable', 'NoExecute'],
  ['node.kubernetes.io/disk-pressure', 'NoSchedule'],
  ['node.kubernetes.io/memory-pressure', 'NoSchedule'],
  ['node.kubernetes.io/pid-pressure', 'NoSchedule'],
  ['node.kubernetes.io/unschedulable', 'NoSchedule'],
];
const TOLERATED_ON_HOST_NETWORK = ['node.kubernetes.io/network-unavailable', 'NoSchedule'] as const;

function withTolerations(spec: PodSpec): PodSpec {
  const wanted = spec.hostNetwork ? [...TOLERATED, TOLERATED_ON_HOST_NETWORK] : TOLERATED;
  const added = wanted.map(([key, effect]): Toleration => ({ key, operator: 'Exists', effect }));
  const isAdded = (toleration: Toleration) =>
    added.some(({ key, effect }) => {
      return (
        toleration.key === key && toleration.effect === effect && toleration.operator === 'Exists'
      );
    });
  const own = (spec.tolerations ?? []).filter((toleration) => !isAdded(toleration));
  return { ...spec, tolerations: [...own, ...added] };
}

export function daemonPod(set: DaemonSet, nodeName: string, hash: string): Pod {
  const pod = podFromTemplate(set.spec?.template, set);
  const generation = set.metadata.annotations?.[GENERATION];
  const spec = withTolerations(pod.spec ?? { containers: [] });
  return {
    ...pod,
    metadata: {
      ...pod.metadata,
      labels: {
        ...pod.metadata.labels,
        ...(generation === undefined ? {} : { [GENERATION_LABEL]: generation }),
        [HASH_LABEL]: hash,
      },
    },
    spec: { ...spec, affinity: onlyNode(spec.affinity, nodeName) },
  };
}

/** Pins the pod to one node with a node affinity. */
function onlyNode(affinity: Affinity | undefined, nodeName: string): Affinity {
  const name = { key: 'metadata.name', operator: 'In', values: [nodeName] };
  const required = { nodeSelectorTerms: [{ matchFields: [name] }] };
  return {
    ...affinity,
    nodeAffinity: {
      ...affinity?.nodeAffinity,
      requiredDuringSchedulingIgnoredDuringExecution: required,
    },
  };
}

/** The node that the pod is on, or is made for. */
export function nodeOf({ spec }: Pod): string | undefined {
  if (spec?.nodeName) return spec.nodeName;
  const required = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const fields = required?.nodeSelectorTerms.flatMap(({ matchFields = [] }) => matchFields) ?? [];
  return fields.find(({ key }) => key === 'metadata.name')?.values?.[0];
}

export interface NodeFit {
  /** True if the node should have a daemon pod. */
  readonly runs: boolean;
  /** True if an existing pod may keep running. */
  readonly mayStay: boolean;
}

export function nodeFitOf({ spec }: DaemonSet, node: Node): NodeFit {
  const podSpec = withTolerations({ containers: [], ...spec?.template.spec });
  const pod: Pod = { apiVersion: 'v1', kind: 'Pod', metadata: {}, spec: podSpec };
  const isOther = (podSpec.nodeName ?? nameOf(node)) !== nameOf(node);
  if (isOther || !matchesPodAffinityToNode(pod, node)) return { runs: false, mayStay: false };
  return {
    runs: untoleratedTaints(pod, node, ['NoSchedule', 'NoExecute']).length === 0,
    mayStay: untoleratedTaints(pod, node, ['NoExecute']).length === 0,
  };
}

/** True for a pod of the present template. */
export function isUpdated(
  { metadata }: Pod,
  { set, hash }: { set: DaemonSet; hash: string },
): boolean {
  const generation = set.metadata.annotations?.[GENERATION];
  return (
    metadata.labels?.[HASH_LABEL] === hash ||
    (generation !== undefined && metadata.labels?.[GENERATION_LABEL] === generation)
  );
}
