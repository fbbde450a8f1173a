// Explains why a pod is unscheduled, by running the scheduler's filters on each node.
import {
  chooseNode,
  type ClusterView,
  type UnfitNode,
} from '../../../../cluster/controllers/scheduler/plan/choose-node.ts';
import {
  ClusterState,
  SCHEDULER_NAME,
} from '../../../../cluster/controllers/scheduler/plan/cluster-state.ts';
import type { SchedulerNodeInfo } from '../../../../cluster/controllers/scheduler/plan/node-facts.ts';
import { EXISTING_ANTI_AFFINITY } from '../../../../cluster/controllers/scheduler/plan/pod-affinity.ts';
import {
  schedulerPodInfo,
  type SchedulerPodInfo,
} from '../../../../cluster/controllers/scheduler/plan/pod-facts.ts';
import { NOTHING_TO_BIND } from '../../../../cluster/controllers/scheduler/plan/pod-volumes.ts';
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Node, PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { isTerminating, keyOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { hasMovedGate } from '../../../../core/api/ordinal/move-record.ts';
import {
  blockerSelects,
  isRestoreBlockerPod,
  STOPS_FOR_BACKUP,
} from '../../../../core/api/ordinal/restore-blocker.ts';
import { isPinnedToMissingNode } from '../../../../core/api/storage/lost-volume.ts';
import { classOf } from '../../../../core/api/storage/match-volume.ts';
import { indexedBy, memoized } from '../../../../core/base/pure/memoize.ts';
import { countWithNoun } from '../../../../core/base/pure/text.ts';
import { isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { kubectl, plainKubectl, whyCommand } from '../command.ts';
import { findNamed, type ClusterFacts } from '../facts.ts';
import { makeReason, type Reason } from '../reason.ts';
import { explainClaim } from '../volumes/explain-claim.ts';
import { volumeRecoveryAdviceOf } from '../volumes/lost-volume.ts';
import { explainMissingClaim } from '../volumes/missing-claim.ts';
import {
  explainUnfitNodes,
  isOnlyCordoned,
  PERMANENT_REASONS,
  TOLERABLE_REASONS,
} from './unfit-nodes.ts';

/** What keeps the pod from getting a node. */
export function explainPlacement(pod: Pod, facts: ClusterFacts): Reason[] {
  const gates = pod.spec?.schedulingGates ?? [];
  if (gates.length > 0) {
    const names = gates.map(({ name }) => name).join(', ');
    return [
      makeReason('SchedulingGated', {
        message: `the pod cannot be scheduled until its scheduling gates are removed: ${names}`,
        since: pod.metadata.creationTimestamp,
        opens: hasMovedGate(pod.spec)
          ? 'do not remove the gate: its workload has moved to another cluster'
          : 'the controller or user that set the gates has to remove them',
      }),
    ];
  }
  const blocker = explainBlocker(pod, facts) ?? explainBackup(pod, facts);
  if (blocker) return [blocker];
  const claims = explainClaims(pod, facts);
  if (claims.length > 0) return claims;
  return [
    explainLostVolume(pod, facts) ?? explainExclusive(pod, facts) ?? explainNodes(pod, facts),
  ];
}

/** Explains a ReadWriteOncePod PVC that another pod has. */
function explainExclusive(pod: Pod, { claims = [], pods }: ClusterFacts): Reason | undefined {
  const exclusive = claims
    .filter(({ spec }) => spec?.accessModes?.includes('ReadWriteOncePod'))
    .map(nameOf)
    .filter((name) => claimNames(pod).includes(name));
  const holdersOf = (name: string) =>
    pods.filter(
      (candidate) =>
        candidate.spec?.nodeName && !isTerminal(candidate) && claimNames(candidate).includes(name),
    );
  const name = exclusive.find((claimName) => holdersOf(claimName).length > 0);
  const [holder] = name === undefined ? [] : holdersOf(name);
  if (!holder) return undefined;
  const isLeaving = isTerminating(holder);
  return makeReason('NoNodeFits', {
    message: `PVC ${name} has the access mode ReadWriteOncePod, and pod ${nameOf(holder)} uses it`,
    since: pod.metadata.creationTimestamp,
    opens: isLeaving
      ? `wait until ${nameOf(holder)} has stopped`
      : `stop ${nameOf(holder)}, or give each pod its own PVC. A Deployment with such a PVC needs one replica and the strategy Recreate`,
    byItself: isLeaving,
  });
}

const blockersAmong = memoized((pods: readonly Pod[]) =>
  pods.filter((pod) => isRestoreBlockerPod(pod) && !isTerminal(pod)),
);

function explainBlocker(pod: Pod, { pods }: ClusterFacts): Reason | undefined {
  const blocker = blockersAmong(pods).find((other) => blockerSelects(other, pod));
  if (!blocker) return undefined;
  return makeReason('RestoreBlocker', {
    message: `\`ordinal restore\` keeps it from starting until its data is complete, with pod ${nameOf(blocker)}`,
    since: pod.metadata.creationTimestamp,
    opens: 'finish that restore or call it off; this shows how:',
    commands: [whyCommand(blocker)],
  });
}

function explainBackup(pod: Pod, { pods }: ClusterFacts): Reason | undefined {
  const backupOf = ({ metadata }: Pod) => metadata.annotations?.[STOPS_FOR_BACKUP];
  const helper = pods.find(
    (other) => backupOf(other) && !isTerminal(other) && blockerSelects(other, pod),
  );
  if (!helper) return undefined;
  return makeReason('StoppedForBackup', {
    message: `the backup ${backupOf(helper)} keeps it from starting while pod ${nameOf(helper)} copies its volumes`,
    since: pod.metadata.creationTimestamp,
    opens:
      'it starts when the copy has ended; if `ordinal backup` was killed, that takes up to six minutes',
    byItself: true,
  });
}

function explainLostVolume(pod: Pod, { claims = [], volumes = [], nodes = [] }: ClusterFacts) {
  const isLost = ({ spec }: PersistentVolumeClaim) =>
    volumes.some(
      (volume) => nameOf(volume) === spec?.volumeName && isPinnedToMissingNode(volume, nodes),
    );
  const claim = claims.find((pvc) => claimNames(pod).includes(nameOf(pvc)) && isLost(pvc));
  const recoveries = claim && volumeRecoveryAdviceOf(pod, claim);
  if (!claim || !recoveries) return undefined;
  return makeReason('VolumeLost', {
    message: `the volume of PVC ${nameOf(claim)} is on a node that no longer exists`,
    since: pod.metadata.creationTimestamp,
    ...recoveries,
  });
}

/**
 * Explains the PVCs that keep the pod from being scheduled, because they are missing or have no
 * volume.
 */
function explainClaims(pod: Pod, facts: ClusterFacts): Reason[] {
  if (!facts.claims) return [];
  return claimNames(pod).flatMap((name) => {
    const claim = facts.claims?.find((candidate) => nameOf(candidate) === name);
    if (claim) {
      const reason = claim.status?.phase === 'Bound' ? undefined : explainClaim(claim, facts);
      const isLost = claim.status?.phase === 'Lost' && !claim.metadata.deletionTimestamp;
      const recoveries = reason && isLost && volumeRecoveryAdviceOf(pod, claim);
      if (!recoveries) return reason ?? [];
      return makeReason('VolumeLost', {
        message: reason.message,
        since: claim.metadata.creationTimestamp,
        ...recoveries,
      });
    }
    return explainMissingClaim(pod, name, facts);
  });
}

function explainNodes(pod: Pod, facts: ClusterFacts): Reason {
  const condition = findCondition(pod.status?.conditions, 'PodScheduled');
  const since = condition?.lastTransitionTime ?? pod.metadata.creationTimestamp;
  const view = viewOf(pod, facts);
  const decision = view && chooseNode(schedulerPodInfo(pod), view);
  const said = condition?.status === 'False' ? (condition.message ?? '') : '';
  if (view && decision && !decision.node) {
    const own = schedulerPodInfo(pod);
    if (decision.unfit.length > 0)
      return explainRefusal(own, lastingCauses(pod, decision.unfit, view), { facts, since });
    return makeReason('NoNodeFits', {
      message: decision.message.replace(/\.$/, ''),
      since,
      opens: 'make sure that at least one node is ready:',
      commands: [plainKubectl('get', 'nodes')],
    });
  }
  const scheduler = pod.spec?.schedulerName ?? SCHEDULER_NAME;
  if (decision?.node && said.includes(EXISTING_ANTI_AFFINITY)) {
    return makeReason('NotScheduled', {
      message:
        'the pod whose anti-affinity kept it pending, such as the helper pod of a backup, is gone',
      since,
      opens: `${scheduler} tries again within five minutes`,
      byItself: true,
    });
  }
  return makeReason(said ? 'Unschedulable' : 'NotScheduled', {
    message: said
      ? `the scheduler reports that no node fits: ${said}`
      : `${scheduler} has not scheduled the pod`,
    since,
    opens: said
      ? 'fix the cause named in the message; the events have more details:'
      : `wait for ${scheduler}, and check that it is running`,
    byItself: said === '',
    commands: said ? [kubectl('describe', pod)] : [],
  });
}

/**
 * Replaces a taint or cordon as a node's obstacle if the pod's volume or selector also rules the
 * node out. The scheduler names only the first obstacle, and removing that one would not help.
 */
function lastingCauses(pod: Pod, unfit: readonly UnfitNode[], view: ClusterView): UnfitNode[] {
  const spec = { containers: [], ...pod.spec, tolerations: [{ operator: 'Exists' }] };
  const tolerant = schedulerPodInfo({ ...pod, spec });
  const same: UnfitNode[] = [];
  const others: UnfitNode[] = [];
  for (const rejection of unfit) {
    const decision = rejection.reasons.some((reason) => TOLERABLE_REASONS.includes(reason))
      ? chooseNode(tolerant, { ...view, nodes: [rejection.node] })
      : undefined;
    const [deeper] = !decision || decision.node ? [] : decision.unfit;
    if (deeper?.reasons.some((reason) => PERMANENT_REASONS.includes(reason))) others.push(deeper);
    else same.push(rejection);
  }
  return [...same, ...others];
}

function explainRefusal(
  pod: SchedulerPodInfo,
  unfit: readonly UnfitNode[],
  { facts, since }: { facts: ClusterFacts; since?: string | undefined },
): Reason {
  const parts = explainUnfitNodes(pod, unfit, facts);
  const isCordoned = isOnlyCordoned(unfit);
  const lacksVolume = unfit.every(({ reasons }) => reasons.includes(NOTHING_TO_BIND));
  const ways = isCordoned ? parts.filter(({ command }) => command) : parts;
  return makeReason('NoNodeFits', {
    message: `none of ${countWithNoun(unfit.length, 'node')} fits: ${parts.map(({ text }) => text).join('; ')}`,
    since,
    opens: [...new Set(ways.map(({ remedy }) => remedy))].join('; or '),
    commands: ways.flatMap(({ command }) => command ?? []),
    ...(!isCordoned && !lacksVolume && { ofTemplate: true }),
  });
}

/** The scheduler's view of the cluster, or undefined if a required resource was not read. */
function viewOf(pod: Pod, facts: ClusterFacts, given?: ClusterState): ClusterView | undefined {
  const { nodes, allPods, claims, volumes, storageClasses } = facts;
  const isOurs = (pod.spec?.schedulerName ?? SCHEDULER_NAME) === SCHEDULER_NAME;
  const needsVolumes = claimNames(pod).length > 0;
  if (!nodes || !allPods || !isOurs) return undefined;
  if (needsVolumes && (!volumes || !storageClasses || !facts.claims)) return undefined;
  const state = given ?? stateOf(allPods)(nodes);
  return {
    nodes: state.nodes(),
    avoiding: state.avoiding(),
    // Namespace selectors are rare, so the labels of namespaces are not read, and only the pod's
    // own namespace can match.
    namespaceLabels: (name) =>
      name === namespaceOf(pod) ? { 'kubernetes.io/metadata.name': name } : undefined,
    volumes: {
      claim: (key) => withKey(claims, key)[0],
      volume: (name) => findNamed(volumes, name),
      volumesOf: (name) => (volumes ?? []).filter((volume) => classOf(volume) === name),
      storageClass: (name) => findNamed(storageClasses, name),
      reservation: () => undefined,
      drivers: () => new Map(),
      isUsedByOther: (claimKey, podKey) => state.isUsedByOther(claimKey, podKey),
    },
  };
}

const withKey = indexedBy<PersistentVolumeClaim>(keyOf);

/** Built once, because many pods may be pending, and many sets may be forecast. */
const stateOf = memoized((pods: readonly Pod[]) =>
  memoized((nodes: readonly Node[]) => buildState(nodes, pods)),
);

function buildState(nodes: readonly Node[], pods: readonly Pod[]): ClusterState {
  const state = new ClusterState();
  for (const node of nodes) state.setNode(node);
  for (const pod of pods) state.setPod(pod);
  return state;
}

/** Simulates the scheduling of future pods, taking earlier placements into account. */
export interface SchedulingSimulator {
  /**
   * Simulates scheduling the pod, and returns why no node fits. Undefined if a node fits, or if
   * that cannot be determined.
   */
  place(pod: Pod): Reason | undefined;
  /**
   * Why a running pod's node cannot fit its new requests. `isForGood` means that even the empty
   * node could not.
   */
  resize(pod: Pod): { readonly reason: Reason; readonly isForGood: boolean } | undefined;
  remove(pod: Pod): void;
}

export function createSchedulingSimulator(facts: ClusterFacts): SchedulingSimulator {
  const state = stateOf(facts.allPods ?? [])(facts.nodes ?? []).copy();
  const isThere = (name: string) => findNamed(facts.claims, name) !== undefined;
  const place = (pod: Pod, nodeName?: string, on = state): Reason | undefined => {
    const whole = viewOf(pod, facts, on);
    if (!whole) return undefined;
    const isOpen = ({ name }: SchedulerNodeInfo) => nodeName === undefined || name === nodeName;
    const view = { ...whole, nodes: whole.nodes.filter(isOpen) };
    const own = schedulerPodInfo(pod);
    // PVCs that are created with the pod get their volumes wherever it is scheduled.
    const decision = chooseNode({ ...own, claims: own.claims.filter(isThere) }, view);
    if (!decision.node) {
      return decision.unfit.length > 0 ? explainRefusal(own, decision.unfit, { facts }) : undefined;
    }
    const spec = { containers: [], ...pod.spec, nodeName: decision.node.name };
    on.setPod({ ...pod, spec });
    return undefined;
  };
  return {
    place: (pod) => place(pod),
    resize(pod) {
      state.deletePod(keyOf(pod));
      const { nodeName } = pod.spec ?? {};
      const reason = place(pod, nodeName);
      const alone = buildState(facts.nodes ?? [], []);
      return reason && { reason, isForGood: place(pod, nodeName, alone) !== undefined };
    },
    remove: (pod) => state.deletePod(keyOf(pod)),
  };
}
