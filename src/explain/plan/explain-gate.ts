// The gates of the engine as reasons: what members of a set wait for because of each other or of
// the set's own fields.
import { setObject } from '../../controllers/statefulset/plan/waits.ts';
import { formatTime } from '../../base/time.ts';
import { findCondition } from '../../api/meta/conditions.ts';
import { nameOf } from '../../api/meta/object.ts';
import { GATES, type GateName } from '../../controllers/statefulset/plan/gates.ts';
import { leads } from '../../controllers/statefulset/plan/hooks.ts';
import { parsePodName, podNameOf } from '../../controllers/statefulset/plan/identity.ts';
import { neededByAll } from '../../controllers/statefulset/plan/quorum.ts';
import type { Snapshot, Wait } from '../../controllers/statefulset/plan/snapshot.ts';
import { failureIn } from '../../controllers/statefulset/plan/verify.ts';
import { type Command, kubectl, patchCommand } from './command.ts';
import { makeReason, type Reason } from './reason.ts';
import { placesOf } from '../../controllers/statefulset/plan/places.ts';

/** The pod's own state, which explain-pod.ts looks into, and its claims. */
const OWN: readonly GateName[] = [
  'PodTerminal',
  'PodTerminating',
  'PodNotRunning',
  'PodNotReady',
  'ClaimUnbound',
  'VolumeGrows',
];

/** True for gates that a pod keeps closed for itself alone. */
export const isOfOne = (gate: GateName) => OF_ONE.has(gate);

const OF_ONE: ReadonlySet<GateName> = new Set([
  'PodNotAvailable',
  'NotFirstUnavailable',
  'MemberJoins',
  'MemberLeaves',
  'MemberResizes',
  'MemberVerifies',
  'LeaderHandsOver',
  'LeaderCordoned',
  'HookRefused',
  'QuorumOfAll',
]);

/** Nothing for gates that are explained elsewhere. */
export function explainGate(snapshot: Snapshot, wait: Wait): Reason | undefined {
  const { gate, waitsFor, object, sinceMs, opensAtMs } = wait;
  if (OWN.includes(gate) || object === setObject(snapshot)) return undefined;
  const [, name = ''] = waitsFor.object.split('/');
  const time = (ms: number | undefined) => (ms === undefined ? undefined : formatTime(ms));
  return makeReason(gate, {
    byItself: true,
    ...(isOfOne(gate) || !waitsFor.object.startsWith('Pod/') ? {} : { waitsFor: waitsFor.object }),
    ...tell(snapshot, wait, name),
    since: time(sinceMs),
    opensAt: time(opensAtMs),
  });
}

interface Told {
  readonly message: string;
  readonly opens: string;
  readonly byItself?: boolean;
  readonly commands?: readonly Command[];
}

function tell(snapshot: Snapshot, wait: Wait, name: string): Told {
  const { set } = snapshot;
  const { gate, object, ordinals } = wait;
  switch (gate) {
    case 'EarlierSlot':
      return {
        message: `${name} must be ready first: the set starts its pods in order`,
        opens: name,
      };
    case 'PodNotAvailable':
      return {
        message: `it must stay ready for ${set.spec?.minReadySeconds} s (minReadySeconds)`,
        opens: 'time',
      };
    case 'ClaimStale':
    case 'ClaimTerminating':
      return {
        message: `its claim ${name} is being deleted, and must be gone before a new one is made`,
        opens: `ordinal why pvc/${name}`,
      };
    case 'SlotsFirst':
    case 'HigherCondemned':
      return {
        message: `it goes, as the set has ${placesOf(set).count} replicas, after ${name}`,
        opens: name,
      };
    case 'NotFirstUnavailable':
      return {
        message: 'it goes, but while it is not ready all members below it must be ready first',
        opens: 'the members below',
      };
    case 'ScalingFirst':
    case 'UpdateOrder':
    case 'UpdateBudget':
      return { message: `it gets the new template after ${name}, ${turnOf(wait)}`, opens: name };
    case 'Partition':
      return {
        message: `the partition ${partitionOf(set)} keeps it at the old template`,
        opens: 'a smaller partition',
        byItself: false,
        commands: [
          patchCommand(set, { spec: { updateStrategy: { rollingUpdate: { partition: 0 } } } }),
        ],
      };
    case 'Paused':
      return {
        message: 'the set is paused: it keeps the old template',
        opens: 'go on with the update:',
        byItself: false,
        commands: [patchCommand(set, { spec: { paused: false } })],
      };
    case 'OnDelete': {
      const { first, last } = ordinals ?? { first: 0, last: 0 };
      const metadata = { ...set.metadata, name: podNameOf(set, last) };
      return {
        message: 'it keeps the old template until somebody deletes it (OnDelete)',
        opens: last > first ? 'delete them one by one, such as' : 'delete it:',
        byItself: false,
        commands: [kubectl('delete', { apiVersion: 'v1', kind: 'Pod', metadata })],
      };
    }
    case 'RecreateOldPods':
      return { message: `it is made when the old pods are gone, such as ${name}`, opens: name };
    default:
      return (
        tellHook(snapshot, gate, name) ??
        tellOrdinal(snapshot, gate, name) ?? { message: GATES[gate].why, opens: object }
      );
  }
}

function turnOf({ waitsFor: { field } }: Wait): string {
  if (field === GATES.MemberVerifies.field) return 'in which hooks.verify must succeed';
  if (field === GATES.MemberResizes.field) return 'which gets other CPU and memory';
  return 'which must be ready';
}

/** Members of an OrdinalSet that wait for a hook. */
function tellHook({ set, pods }: Snapshot, gate: GateName, name: string): Told | undefined {
  const pod = pods.find((one) => nameOf(one) === name);
  const hookEvents = {
    opens: 'its command succeeds; how it goes is in the events:',
    commands: [kubectl('describe', set)],
  };
  switch (gate) {
    case 'MemberJoins':
      return { message: 'it joins its cluster by the hook of the set', ...hookEvents };
    case 'MemberLeaves': {
      const isWanted = placesOf(set).indexOf(parsePodName(name).ordinal) >= 0;
      const then = isWanted ? 'comes back as new' : 'goes';
      return {
        message: `it leaves its cluster by the hook of the set, then ${then}`,
        ...hookEvents,
      };
    }
    case 'LeaderHandsOver':
      return { message: 'it hands over by the hook of the set, then its pod goes', ...hookEvents };
    case 'LeaderCordoned':
      return {
        message: 'its node is cordoned: it hands over before it may be evicted',
        ...hookEvents,
      };
    case 'MemberVerifies': {
      const failure = pod && failureIn(pod);
      if (!failure)
        return { message: 'hooks.verify checks it before the update continues', ...hookEvents };
      const opens = 'a template that passes; the hook is also repeated every 10 s:';
      return { message: failure, opens, byItself: false, commands: [kubectl('edit', set)] };
    }
    case 'HookRefused':
      return {
        message: 'a hook is due in it, but it was not built from a revision of the set',
        opens: 'do by hand what the hook would do, then delete it:',
        byItself: false,
        commands: pod ? [kubectl('delete', pod)] : [],
      };
    default:
      return undefined;
  }
}

/** What else only members of an OrdinalSet wait for. */
function tellOrdinal({ set, pods }: Snapshot, gate: GateName, name: string): Told | undefined {
  switch (gate) {
    case 'HeirMissing':
      return { message: `it leads, and goes when ${name} is ready to take over`, opens: name };
    case 'LeaderBroken':
      if (!pods.some((pod) => leads(set, pod))) {
        return {
          message: `no member has led since ${name}, and this one may be needed for the election`,
          opens: 'another member leads, or 30 s pass',
        };
      }
      return {
        message: `the leader ${name} does not work, and may be the only one with all data`,
        opens: `another member leads, or ${name} works again`,
      };
    case 'MemberResizes': {
      const conditions = pods.find((pod) => nameOf(pod) === name)?.status?.conditions;
      const pending = findCondition(conditions, 'PodResizePending');
      return pending
        ? { message: `it runs on with what it has: ${pending.message}`, opens: 'room on its node' }
        : { message: 'it gets its new CPU and memory while it runs', opens: 'its node' };
    }
    case 'QuorumNeeded':
      return {
        message: 'without it fewer than minAvailable would be ready',
        opens: 'another member gets ready',
      };
    case 'QuorumOfAll': {
      const wake = { ordinals: { ...set.spec?.ordinals, offline: null } };
      const rests = (set.spec?.ordinals?.offline ?? []).length > 0;
      return {
        message: neededByAll(set) ?? GATES[gate].why,
        opens: rests ? 'wake up who rests, or ask for fewer:' : 'ask for fewer:',
        byItself: false,
        commands: [patchCommand(set, { spec: rests ? wake : { minAvailable: 1 } })],
      };
    }
    case 'GroupTurn':
      return {
        message: `it gets the new template after the set ${name} of its rollout group`,
        opens: `ordinal why oset/${name}`,
      };
    case 'VolumeMigrates': {
      const copier = { apiVersion: 'v1', kind: 'Pod', metadata: { ...set.metadata, name } };
      return {
        message: `the pod ${name} checks its volume and copies it to another storage class`,
        opens: 'that pod finishes; see its log and the events of the set:',
        commands: [kubectl('logs', copier), kubectl('describe', set)],
      };
    }
    default:
      return undefined;
  }
}

const partitionOf = ({ spec }: Snapshot['set']) =>
  spec?.updateStrategy?.rollingUpdate?.partition ?? 0;
