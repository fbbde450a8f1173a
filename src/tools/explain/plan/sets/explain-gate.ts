// Turns the planner's gates into reasons. A gate is a condition that makes a member wait, either
// for another member or because of a field of the set.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import {
  isTerminating,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { isDividedSet } from '../../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import { ordinalOf, parsePodName, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { quoted } from '../../../../core/base/pure/command.ts';
import { countWithNoun } from '../../../../core/base/pure/text.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { isLeaderPod } from '../../../../core/workload/plan/leader-pod.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { noSpareMemberMessage } from '../../../../statefulset/controller/plan/membership/quorum.ts';
import { verifyFailureOf } from '../../../../statefulset/controller/plan/rollout/verify.ts';
import type { Snapshot, Wait } from '../../../../statefulset/controller/plan/snapshot.ts';
import { GATES, type GateName } from '../../../../statefulset/controller/plan/waits/gates.ts';
import { setWaitKey } from '../../../../statefulset/controller/plan/waits/waits.ts';
import { kubectl, patchCommand, type Command, whyCommand } from '../command.ts';
import { makeReason, type Reason } from '../reason.ts';
import { explainLeavingPod, explainPendingLeave } from './explain-leaving.ts';
import { explainQuorumWait } from './explain-quorum.ts';
import { updatePaceText, restartAdviser } from './restarts.ts';

/** Gates about a pod's own state and PVCs, which explain-pod.ts explains. */
const OWN: readonly GateName[] = [
  'PodTerminal',
  'PodTerminating',
  'PodNotRunning',
  'PodNotReady',
  'ClaimUnbound',
  'VolumeGrows',
];

/** Whether the gate blocks only the pod that causes it. */
export const blocksOnlyOwnPod = (gate: GateName) => OF_ONE.has(gate);

const OF_ONE: ReadonlySet<GateName> = new Set([
  'PodNotAvailable',
  'NotFirstUnavailable',
  'MemberJoins',
  'MemberLeaves',
  'LeaveUnfinished',
  'LeaveNeedsPod',
  'MemberReplaced',
  'ReplacementHeld',
  'MemberResizes',
  'MemberVerifies',
  'LeaderHandsOver',
  'LeaderCordoned',
  'HookRefused',
  'QuorumOfAll',
]);

/** The ordinals of the pods that wait. */
export function rangeOf({ object, ordinals }: Wait): { first: number; last: number } {
  if (ordinals) return ordinals;
  const { ordinal } = parsePodName(object.slice(object.indexOf('/') + 1));
  return { first: ordinal, last: ordinal };
}

/** Returns undefined for gates that are explained elsewhere. */
export function explainWait(snapshot: Snapshot, wait: Wait): Reason | undefined {
  const { gate, waitsFor, object, sinceMs, opensAtMs } = wait;
  if (OWN.includes(gate) || object === setWaitKey(snapshot)) return undefined;
  const [, name = ''] = waitsFor.object.split('/');
  const time = (ms: number | undefined) => (ms === undefined ? undefined : formatTime(ms));
  return makeReason(gate, {
    byItself: true,
    ...(blocksOnlyOwnPod(gate) || !waitsFor.object.startsWith('Pod/')
      ? {}
      : { waitsFor: waitsFor.object }),
    ...tell(snapshot, wait, name),
    since: time(sinceMs),
    opensAt: time(opensAtMs),
  });
}

interface Explanation {
  readonly message: string;
  readonly opens?: string;
  readonly byItself?: boolean;
  readonly commands?: readonly Command[];
}

function tell(snapshot: Snapshot, wait: Wait, name: string): Explanation {
  const { set } = snapshot;
  switch (wait.gate) {
    case 'EarlierSlot':
      return {
        message: `${name} must be ready first: the set starts its pods in order`,
        opens: `wait for ${name}`,
      };
    case 'PodNotAvailable':
      return {
        message: `it must stay ready for ${set.spec?.minReadySeconds} s (minReadySeconds)`,
      };
    case 'ClaimStale':
    case 'ClaimTerminating':
      return {
        message: `its PVC ${name} is being deleted, and must be gone before a new one is created`,
        opens: `run ${quoted(whyCommand(beside(set, 'PersistentVolumeClaim', name)))} for details`,
      };
    case 'LeaveNeedsPod':
      return explainPendingLeave(snapshot, parsePodName(name).ordinal);
    case 'RevisionUnproven':
      return {
        message: `it keeps its old template, also in a new pod, while ${name} tries the new one`,
        opens: `see ${name}`,
      };
    case 'QuorumNeeded':
      return explainQuorumWait(snapshot, rangeOf(wait).first);
    case 'StopOrder':
      return {
        message: `the set is stopped, and it stops after ${name}`,
        opens: `wait for ${name}`,
      };
    case 'SlotsFirst':
      return {
        message: `it will be removed once ${name} is ready, because the set scales down only while its remaining members are ready`,
        opens: `wait for ${name}`,
      };
    case 'HigherCondemned':
      return {
        message:
          `it will be removed after ${name}, because the set ` +
          `has ${countWithNoun(desiredOrdinals(set).count, 'replica')}`,
        opens: `wait for ${name}`,
      };
    case 'NotFirstUnavailable':
      return {
        message:
          'it will be removed, but because it is not ready, all ' +
          'lower ordinals must be ready first',
        opens: 'wait for the pods with lower ordinals',
      };
    default:
      return tellUpdate(snapshot, wait, name);
  }
}

function tellUpdate(snapshot: Snapshot, wait: Wait, name: string): Explanation {
  const { set } = snapshot;
  const { gate, object, ordinals } = wait;
  switch (gate) {
    case 'ScalingFirst':
    case 'UpdateOrder':
    case 'UpdateBudget':
      return {
        message: `it will be updated after ${name}, ${turnOf(wait)}`,
        opens: `wait for ${name}`,
      };
    case 'Partition':
      return {
        message: `partition ${partitionOf(set)} keeps it on the old template`,
        opens: `lower the partition, and the set updates the pods ${updatePaceText(set)}:`,
        byItself: false,
        commands: [
          patchCommand(set, { spec: { updateStrategy: { rollingUpdate: { partition: 0 } } } }),
        ],
      };
    case 'Paused':
      return {
        message: 'the set is paused, so the pod keeps the old template',
        opens:
          set.spec?.updateStrategy?.type === 'OnDelete'
            ? 'resume the rollout, and ask again:'
            : `resume the rollout, which updates the pods ${updatePaceText(set)}:`,
        byItself: false,
        commands: [patchCommand(set, { spec: { paused: false } })],
      };
    case 'OnDelete': {
      const waiting = snapshot.pods.filter((pod) => isAmong(pod, ordinals));
      const next = waiting.find((pod) => !isUp(pod)) ?? waiting.at(-1);
      const isOld = (pod: Pod) => revisionOf(pod) !== nameOf(snapshot.revisions.update);
      const restart = next && restartAdviser(snapshot, snapshot.pods.findLast(isOld))(next);
      return {
        message: 'it keeps the old template until you delete it (update strategy OnDelete)',
        opens: 'delete the pods one at a time',
        ...restart,
        byItself: false,
      };
    }
    case 'RecreateOldPods':
      return {
        message: `it will be created after the old pods, such as ${name}, are gone`,
        opens: `wait for ${name}`,
      };
    default:
      return (
        tellHook(snapshot, gate, name) ??
        tellOrdinal(snapshot, gate, name) ?? {
          message: GATES[gate].why,
          opens: `wait for ${object}`,
        }
      );
  }
}

const isAmong = (pod: Pod, { first, last }: Wait['ordinals'] = { first: 0, last: 0 }) =>
  first <= ordinalOf(pod) && ordinalOf(pod) <= last && !isTerminating(pod);

function turnOf({ waitsFor: { field } }: Wait): string {
  if (field === GATES.MemberVerifies.field) return 'in which hooks.verify must succeed';
  if (field === GATES.MemberResizes.field) return 'which is being resized in place';
  if (field === GATES.LeaveUnfinished.field) return 'which is still leaving';
  return 'which must be ready';
}

/** Members of an OrdinalSet that wait for a hook. */
function tellHook(snapshot: Snapshot, gate: GateName, name: string): Explanation | undefined {
  const { set, pods } = snapshot;
  const pod = pods.find((candidate) => nameOf(candidate) === name);
  const hookEvents = {
    opens: 'wait for the hook to succeed; the events show its progress:',
    commands: [kubectl('describe', set)],
  };
  switch (gate) {
    case 'MemberJoins':
      return { message: "it is joining the application's cluster (hooks.join)", ...hookEvents };
    case 'MemberReplaced':
      return {
        message: 'it is being replaced with a member that has empty volumes',
        opens: 'wait until its pod and PVCs are deleted; if its node is gone, delete the Node',
      };
    case 'ReplacementHeld':
      return {
        message:
          'it is to be replaced, but the other members have no quorum, or one has not stayed ready for 30s yet',
        opens: 'make the other members ready, or restore a backup with `ordinal restore`',
      };
    case 'MemberLeaves':
    case 'LeaveUnfinished':
      return pod && explainLeavingPod(snapshot, pod);
    case 'LeaderHandsOver':
      return {
        message: 'it is handing over leadership, and then its pod is deleted',
        ...hookEvents,
      };
    case 'LeaderCordoned':
      return {
        message: 'its node is cordoned, so it hands over leadership before it can be evicted',
        ...hookEvents,
      };
    case 'MemberVerifies': {
      const failure = pod && verifyFailureOf(pod);
      if (!failure)
        return { message: 'hooks.verify checks it before the update continues', ...hookEvents };
      const opens = `the hook is retried every 10 s. If the template is at fault, fix it, and the set updates the pods ${updatePaceText(set)}:`;
      return { message: failure, opens, byItself: false, commands: [kubectl('edit', set)] };
    }
    case 'HookRefused':
      return {
        message:
          'a hook must run in this pod, but the pod was not created from a revision of the set',
        opens:
          'if it leads, hand over manually. Then delete the pod; a member that has to leave is started again for that:',
        byItself: false,
        commands: pod ? [kubectl('delete', pod)] : [],
      };
    default:
      return undefined;
  }
}

/** Explains the remaining gates that only OrdinalSets have. */
function tellOrdinal(
  { set, pods }: Snapshot,
  gate: GateName,
  name: string,
): Explanation | undefined {
  switch (gate) {
    case 'HeirMissing':
      return {
        message: `it is the leader, and will be deleted when ${name} is ready to take over`,
        opens: `wait for ${name}`,
      };
    case 'JoinFirst':
      return {
        message: `it keeps running until ${name} has joined, because the quorum needs its vote`,
        opens: `wait for ${name}`,
      };
    case 'ReturnNeedsLeader':
      return {
        message:
          "it has left the application's cluster, and its old PVCs are deleted only if a ready member leads",
        opens: 'wait for a leader; without one, the member returns on its old PVCs after 30 s',
      };
    case 'LeaderBroken':
      if (!pods.some((pod) => isLeaderPod(set, pod))) {
        return {
          message:
            `the set has had no leader since ${name}, and this ` +
            'member may be needed for the election',
          opens: 'wait until another member is the leader, or for 30 s',
        };
      }
      return {
        message: `the leader ${name} is unhealthy, and may be the only member with all the data`,
        opens: `wait until another member is the leader, or ${name} recovers`,
      };
    case 'MemberResizes': {
      const conditions = pods.find((pod) => nameOf(pod) === name)?.status?.conditions;
      const pending = findCondition(conditions, 'PodResizePending');
      return pending
        ? {
            message: `it keeps running with its current resources: ${pending.message}`,
            opens: 'free up resources on its node',
          }
        : { message: 'its CPU and memory are being resized in place', opens: 'wait for its node' };
    }
    case 'QuorumOfAll':
      return tellNoSpareMember(set);
    case 'GroupTurn':
      return {
        message: `it will be updated after the set ${name} of its rollout group`,
        opens: `run ${quoted(whyCommand(beside(set, 'OrdinalSet', name)))} for details`,
      };
    case 'VolumeMigrates': {
      const copier = { apiVersion: 'v1', kind: 'Pod', metadata: { ...set.metadata, name } };
      return {
        message: `the pod ${name} checks its volume and copies it to another storage class`,
        opens:
          'wait for that pod to finish. If it does not exist, the events of the set say why, for example that the new volume was not empty:',
        commands: [kubectl('logs', copier), kubectl('describe', set)],
      };
    }
    default:
      return undefined;
  }
}

function tellNoSpareMember(set: Snapshot['set']): Explanation {
  const wake = { ordinals: { ...set.spec?.ordinals, offline: null } };
  if (desiredOrdinals(set).count === 0 && !isDividedSet(set)) {
    return {
      message: 'all members are offline, but the quorum keeps this one running',
      opens: 'to stop the whole set, use spec.stopped instead of ordinals.offline:',
      byItself: false,
      commands: [patchCommand(set, { spec: { ...wake, stopped: true } })],
    };
  }
  const lower = { minAvailable: desiredOrdinals(set).count - 1 };
  const rests = (set.spec?.ordinals?.offline ?? []).length > 0;
  return {
    message: noSpareMemberMessage(set) ?? GATES.QuorumOfAll.why,
    opens: rests
      ? 'bring the offline members back, and the update continues:'
      : 'lower minAvailable, so that members can be down one at a time:',
    byItself: false,
    commands: [patchCommand(set, { spec: rests ? wake : lower })],
  };
}

const partitionOf = ({ spec }: Snapshot['set']) =>
  spec?.updateStrategy?.rollingUpdate?.partition ?? 0;

/** A reference to another object in the namespace of the set. */
const beside = (set: KubernetesObject, kind: string, name: string) => ({
  apiVersion: '',
  kind,
  metadata: { name, namespace: namespaceOf(set) },
});
