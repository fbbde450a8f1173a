// Adds numbers and names to upstream's messages about nodes that do not fit a pod.
import type { UnfitNode } from '../../../../cluster/controllers/scheduler/plan/choose-node.ts';
import {
  PORTS_TAKEN,
  portsClash,
  type SchedulerNodeInfo,
} from '../../../../cluster/controllers/scheduler/plan/node-facts.ts';
import {
  AFFINITY_MISMATCH,
  ANTI_AFFINITY_MISMATCH,
  EXISTING_ANTI_AFFINITY,
} from '../../../../cluster/controllers/scheduler/plan/pod-affinity.ts';
import type { SchedulerPodInfo } from '../../../../cluster/controllers/scheduler/plan/pod-facts.ts';
import {
  NOTHING_TO_BIND,
  VOLUME_NODE_AFFINITY_MISMATCH,
} from '../../../../cluster/controllers/scheduler/plan/pod-volumes.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { lastApplied } from '../../../../core/api/meta/patch/last-applied.ts';
import {
  formatQuantity,
  milliQuantity,
  wholeQuantity,
} from '../../../../core/api/meta/quantity.ts';
import { NO_PROVISIONER } from '../../../../core/api/storage/has-driver.ts';
import { classOf } from '../../../../core/api/storage/match-volume.ts';
import { forbiddingTaint } from '../../../../core/workload/plan/taints.ts';
import { type Command, plainKubectl } from '../command.ts';
import { findNamed, type ClusterFacts } from '../facts.ts';
import { classText, unfitVolumesText, wantedVolumeText } from '../volumes/unfit-volumes.ts';
import { accessesVolumesOf, unreachableVolumeRemedy } from './volume-reach.ts';

export interface UnfitNodesReason {
  /** `2 lack cpu (4 wanted, at most 1500m free)`. */
  readonly text: string;
  readonly remedy: string;
  readonly command?: Command;
}

const CORDONED = 'node(s) were unschedulable';
const TAINTED = 'node(s) had untolerated taint(s)';
const NOT_SELECTED = "node(s) didn't match Pod's node affinity/selector";

export const TOLERABLE_REASONS: readonly string[] = [CORDONED, TAINTED];
export const PERMANENT_REASONS: readonly string[] = [
  NOT_SELECTED,
  VOLUME_NODE_AFFINITY_MISMATCH,
  NOTHING_TO_BIND,
];

/**
 * Matches labels that state a fact about a node, such as its name or zone. Users must not be
 * advised to set them.
 */
const OWN_LABEL = /^((topology|node|beta)\.)?kubernetes\.io\//;

/** Whether the only obstacle is a cordon on the node with the pod's volume, as after a drain. */
export function isOnlyCordoned(unfit: readonly UnfitNode[]): boolean {
  const reasons = new Set(unfit.flatMap((node) => node.reasons));
  reasons.delete(VOLUME_NODE_AFFINITY_MISMATCH);
  reasons.delete(NOTHING_TO_BIND);
  return reasons.size === 1 && reasons.has(CORDONED);
}

/** One part for each reason, the most frequent first. */
export function explainUnfitNodes(
  podInfo: SchedulerPodInfo,
  unfit: readonly UnfitNode[],
  facts: ClusterFacts,
): UnfitNodesReason[] {
  const groups = new Map<string, SchedulerNodeInfo[]>();
  for (const { node, reasons } of unfit) {
    for (const reason of reasons) groups.set(reason, [...(groups.get(reason) ?? []), node]);
  }
  const isUsable = accessesVolumesOf(podInfo.pod, facts);
  return [...groups]
    .toSorted(([, left], [, right]) => right.length - left.length)
    .map(([reason, nodes]) =>
      reason === VOLUME_NODE_AFFINITY_MISMATCH
        ? {
            text: `${namesOf(nodes)} cannot access its volume, which is on another node`,
            remedy: unreachableVolumeRemedy(podInfo.pod, facts),
          }
        : ((reason === NOTHING_TO_BIND
            ? explainMissingVolumes(podInfo, nodes, facts)
            : undefined) ??
          explainGroup(podInfo, reason, {
            nodes,
            usable: nodes.find(({ node }) => isUsable(node)),
          })),
    );
}

/** Undefined if all unbound PVCs have a provisioner. Its `allowedTopologies` are the cause. */
function explainMissingVolumes(
  pod: SchedulerPodInfo,
  infos: readonly SchedulerNodeInfo[],
  facts: ClusterFacts,
): UnfitNodesReason | undefined {
  const claims = pod.claims
    .flatMap((name) => findNamed(facts.claims, name) ?? [])
    .filter((claim) => !claim.spec?.volumeName)
    .filter(
      (claim) => findNamed(facts.storageClasses, classOf(claim))?.provisioner === NO_PROVISIONER,
    );
  if (claims.length === 0) return undefined;
  const nodes = infos.map(({ node }) => node);
  const lacks = claims.map(
    (claim) =>
      `PVC ${nameOf(claim)} of class ${classText(claim)}${unfitVolumesText(claim, facts, nodes)}`,
  );
  const volumes = [...new Set(claims.map(wantedVolumeText))].join(', and ');
  return {
    text: `${namesOf(infos)} ${infos.length === 1 ? 'has' : 'have'} no volume ${claims.length > 1 ? 'for each of' : 'for'} ${lacks.join(', and ')}`,
    remedy: `create ${volumes}, whose nodeAffinity matches ${infos[0]?.name}`,
  };
}

/** `usable` is one of the nodes that can access the pod's volumes. */
function explainGroup(
  pod: SchedulerPodInfo,
  reason: string,
  { nodes, usable }: { nodes: readonly SchedulerNodeInfo[]; usable: SchedulerNodeInfo | undefined },
): UnfitNodesReason {
  const count = nodes.length;
  const names = namesOf(nodes);
  const resource = /^Insufficient (.+)$/.exec(reason)?.[1];
  if (resource !== undefined) return explainShortage(pod, resource, nodes);
  const isOne = count === 1;
  switch (reason) {
    case CORDONED:
      return {
        text: `${names} ${isOne ? 'is' : 'are'} cordoned`,
        remedy: 'uncordon the node',
        command: plainKubectl('uncordon', nodes[0]?.name ?? ''),
      };
    case TAINTED:
      return explainTaint(pod, nodes);
    case NOT_SELECTED:
      return {
        text:
          `${names} ${isOne ? 'lacks' : 'lack'} the labels that ` +
          `the pod requires${wishesOf(pod, nodes)}`,
        remedy: 'label a node, or relax the node selector or affinity',
        ...labelCommand(pod, usable),
      };
    case ANTI_AFFINITY_MISMATCH:
    case EXISTING_ANTI_AFFINITY:
      return {
        text: `a pod on ${names} conflicts with the pod anti-affinity`,
        remedy:
          `add a node${optionFor(nodes)}, or use a preferred ` +
          'anti-affinity instead of a required one',
      };
    case AFFINITY_MISMATCH:
      return {
        text: `no pod on ${names} satisfies the pod affinity`,
        remedy: 'start the pods that the affinity requires first',
      };
    case PORTS_TAKEN:
      return explainTakenPort(pod, nodes);
    default:
      return { text: `${names}: ${reason}`, remedy: 'provide a node without this restriction' };
  }
}

function explainTakenPort(
  { hostPorts }: SchedulerPodInfo,
  nodes: readonly SchedulerNodeInfo[],
): UnfitNodesReason {
  const [taken] = nodes
    .flatMap((node) => [...node.pods.values()])
    .flatMap(({ key, hostPorts: held }) =>
      held
        .filter((port) => hostPorts.some((wanted) => portsClash(wanted, port)))
        .map(({ port }) => ({ key, port })),
    );
  return {
    text: `the hostPort ${taken?.port} is taken on ${namesOf(nodes)}, ${nodes.length > 1 ? 'for example ' : ''}by pod ${taken?.key}`,
    remedy: `remove hostPort from the pod template and use a Service, or add a node${optionFor(nodes)}`,
  };
}

/**
 * Returns a hint on how to add nodes if this is an Ordinal cluster, and an empty string otherwise.
 */
function optionFor([first]: readonly SchedulerNodeInfo[]): string {
  const isOurs = first?.node.status?.nodeInfo?.kubeletVersion.includes('+ordinal') === true;
  return isOurs ? ' (`ordinal down`, and then `ordinal up --nodes N`)' : '';
}

/** The labels of the pod's node selector that the node lacks or has with another value. */
function missingLabels({ pod }: SchedulerPodInfo, { node }: SchedulerNodeInfo): [string, string][] {
  const has = node.metadata.labels ?? {};
  return Object.entries(pod.spec?.nodeSelector ?? {}).filter(([key, value]) => has[key] !== value);
}

/** Suggests labelling a node, for node selectors and for affinities that labels can satisfy. */
function labelCommand(
  pod: SchedulerPodInfo,
  first: SchedulerNodeInfo | undefined,
): { command?: Command } {
  if (!first) return {};
  const missing = missingLabels(pod, first);
  const labels = missing.length > 0 ? missing : affinityLabels(pod, first);
  if (labels.length === 0 || labels.some(([key]) => OWN_LABEL.test(key))) return {};
  const has = first.node.metadata.labels ?? {};
  const words = labels.map(([key, value]) => `${key}=${value}`);
  const flag = labels.some(([key]) => key in has) ? ['--overwrite'] : [];
  const metadata = { name: first.name, labels: Object.fromEntries(labels) };
  const manifest = { apiVersion: 'v1', kind: 'Node', metadata };
  // An apply would remove the labels that an earlier apply has set.
  const isSafe = Object.keys(lastApplied(first.node)).length === 0;
  const command = plainKubectl('label', 'node', ...flag, first.name, ...words);
  return { command: { ...command, ...(isSafe && { manifest }) } };
}

const termsOf = ({ pod }: SchedulerPodInfo) =>
  pod.spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution
    ?.nodeSelectorTerms ?? [];

/** The labels that would make the node match the first affinity term, with one value per key. */
function affinityLabels(pod: SchedulerPodInfo, { node }: SchedulerNodeInfo): [string, string][] {
  const has = node.metadata.labels ?? {};
  const [first] = termsOf(pod);
  const wishes = first?.matchExpressions ?? [];
  const isSimple = wishes.every(({ operator }) => operator === 'In' || operator === 'Exists');
  if (!isSimple || first?.matchFields) return [];
  return wishes.flatMap(({ key, operator, values = [] }): [string, string][] => {
    const isThere = operator === 'Exists' ? key in has : values.includes(has[key] ?? '');
    return isThere ? [] : [[key, values[0] ?? 'true']];
  });
}

const NAMES_MAX = 3;

/** Lists a few nodes by name, or else gives their count. */
function namesOf(nodes: readonly SchedulerNodeInfo[]): string {
  if (nodes.length > NAMES_MAX) return `${nodes.length} nodes`;
  return nodes.map(({ name }) => name).join(', ');
}

function explainShortage(
  { requests }: SchedulerPodInfo,
  resource: string,
  nodes: readonly SchedulerNodeInfo[],
): UnfitNodesReason {
  const free = nodes.map(
    ({ allocatable, requested }) =>
      (allocatable.get(resource) ?? 0) - (requested.get(resource) ?? 0),
  );
  const most = Math.max(...free, 0);
  const wanted = amountText(resource, requests.get(resource) ?? 0);
  return {
    text:
      `${namesOf(nodes)} ${nodes.length === 1 ? 'lacks' : 'lack'} ` +
      `${resource} (${wanted} requested, ${amountText(resource, most)} ` +
      `free${nodes.length === 1 ? '' : ' at most'})`,
    remedy: `lower the requests for ${resource}, or add a larger node`,
  };
}

const BYTES_PER_MI = 2 ** 20;

/** Formats an amount as a Kubernetes quantity. */
function amountText(resource: string, amount: number): string {
  if (/^(memory|ephemeral-storage|hugepages-)/.test(resource)) {
    return `${Math.floor(amount / BYTES_PER_MI)}Mi`;
  }
  return formatQuantity(
    Number.isInteger(amount)
      ? wholeQuantity(BigInt(amount))
      : milliQuantity(Math.floor(amount * 1000)),
  );
}

function explainTaint(
  { pod }: SchedulerPodInfo,
  nodes: readonly SchedulerNodeInfo[],
): UnfitNodesReason {
  const taints = nodes.flatMap(({ node }) => forbiddingTaint(pod, node) ?? []);
  const texts = taints.map(
    ({ key, value, effect }) => `${key}${value ? `=${value}` : ''}:${effect}`,
  );
  const [first] = taints;
  const names = namesOf(nodes);
  const text = `${names} ${nodes.length === 1 ? 'has' : 'have'} the taint ${[...new Set(texts)].join(', ')}`;
  // Kubernetes' own taints reflect a node condition, and disappear with it.
  if (!first || first.key.startsWith('node.kubernetes.io/')) {
    return {
      text,
      remedy: 'fix the condition that causes the taint',
      command: plainKubectl('describe', 'node', nodes[0]?.name ?? ''),
    };
  }
  return {
    text,
    remedy: 'add a toleration to the template, or remove the taint',
    command: plainKubectl('taint', 'node', nodes[0]?.name ?? '', `${first.key}:${first.effect}-`),
  };
}

/**
 * Formats the pod's selector labels or affinity terms that the nodes do not satisfy, as a message
 * suffix such as `: disk=ssd`.
 */
function wishesOf(pod: SchedulerPodInfo, nodes: readonly SchedulerNodeInfo[]): string {
  const missing = nodes.flatMap((node) => missingLabels(pod, node));
  const ofSelector = missing.map(([key, value]) => `${key}=${value}`);
  const ofAffinity = termsOf(pod).map(({ matchExpressions = [] }) =>
    matchExpressions
      .map(({ key, operator, values = [] }) => `${key} ${operator} ${values.join(',')}`.trim())
      .join(' and '),
  );
  const texts = [...new Set(ofSelector.length > 0 ? ofSelector : ofAffinity)];
  return texts.length === 0 ? '' : `: ${texts.join(ofSelector.length > 0 ? ', ' : ' or ')}`;
}
