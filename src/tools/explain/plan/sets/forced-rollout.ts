// The steps with which a user gives old members the new template, although the rollout waits.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { controllerOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { isOrdered, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { ordinalStart } from '../../../../core/api/ordinal/members.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { isBelowPartition } from '../../../../core/api/ordinal/update-reach.ts';
import { isBroken, runningSteadilyFromMs } from '../../../../core/workload/plan/pod-health.ts';
import { isPausedByUser } from '../../../../statefulset/controller/plan/acceptance/stalled-set.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { kubectl, objectArguments, patchCommand, plainKubectl, type Command } from '../command.ts';
import type { Step } from '../reason.ts';
import { failingMemberOf } from './failing-member.ts';

const runsUnready = (pod: Pod, nowMs: number) =>
  isBroken(pod, nowMs) &&
  runningSteadilyFromMs(pod) <= nowMs &&
  !pod.status?.containerStatuses?.some(({ started }) => started === false);

/** In order, the first member would wait for a quorum that needs the later ones. */
const policyOf = (set: AnySet, podManagementPolicy: string) =>
  isOrdered(set) ? { podManagementPolicy } : {};

/** During a pause, a deleted pod would return with its old template (OS-301). */
const pauseOf = (set: AnySet, paused: boolean) => (isPausedByUser(set) ? { paused } : {});

function manualUpdates(set: AnySet): Command {
  const updateStrategy = { type: 'OnDelete', rollingUpdate: null };
  const spec = { updateStrategy, ...policyOf(set, 'Parallel'), ...pauseOf(set, false) };
  return patchCommand(set, { spec });
}

function restoredStrategy(set: AnySet, updateStrategy = set.spec?.updateStrategy): Command {
  const spec = { updateStrategy, ...policyOf(set, 'OrderedReady'), ...pauseOf(set, true) };
  return patchCommand(set, { spec });
}

const KEEPS_FIELDS =
  "Afterwards, `kubectl patch` keeps the strategy's fields, so server-side apply needs --force-conflicts to change one, and cannot remove it";

/** Below the partition, a lost pod would get the old template again (SS-421). */
function restoringStep(set: AnySet, updated: readonly Pod[]): Step {
  const lowest = Math.min(...updated.map(ordinalOf));
  if (!isBelowPartition(set, lowest))
    return {
      how: `then restore the strategy. ${KEEPS_FIELDS}:`,
      commands: [restoredStrategy(set)],
    };
  const strategy = set.spec?.updateStrategy;
  const rollingUpdate = { ...strategy?.rollingUpdate, partition: lowest - ordinalStart(set) };
  return {
    how: `then restore the strategy, with a partition that includes these pods in the update. ${KEEPS_FIELDS}:`,
    commands: [restoredStrategy(set, { ...strategy, rollingUpdate })],
  };
}

/** An operator would restore its strategy. */
export const mayForceRollout = (set: AnySet) =>
  set.kind === 'OrdinalSet' &&
  set.spec?.updateStrategy?.type === 'RollingUpdate' &&
  !controllerOf(set);

/**
 * Gives these pods the new template. A plain deletion would bring them back with the old one. They
 * may never become ready, so no step waits for that.
 */
export function updateNowSteps(set: AnySet, old: readonly Pod[], introduction: string): Step[] {
  const names = old.map(nameOf);
  const inNamespace = ['-n', namespaceOf(set)];
  // The controller accepts the new strategy only once a start is over.
  const isAccepted = '--for=jsonpath={.status.accepted.spec.updateStrategy.type}=OnDelete';
  return [
    {
      how: `${introduction}. For that, set the strategy OnDelete, and delete ${names.length === 1 ? 'the pod' : 'the pods'}:`,
      commands: [
        manualUpdates(set),
        kubectl('wait', set, isAccepted, '--timeout=5m'),
        // kubectl can miss a deletion if the pod returns at once, and would then wait for days.
        plainKubectl('delete', 'pod', ...names, ...inNamespace, '--timeout=5m'),
        plainKubectl('wait', 'pod', ...names, ...inNamespace, '--for=create', '--timeout=5m'),
      ],
    },
    restoringStep(set, old),
  ];
}

/**
 * For an updated member that runs but stays unready. If it cannot communicate with the old members,
 * only an outage ends the rollout, and an OrdinalSet never causes one by itself. Empty unless `pod`
 * is the first such member, so that the steps are printed once.
 */
export function forcedRolloutSteps(pod: Pod, snapshot: Snapshot): Step[] {
  const { set, pods, revisions, nowMs } = snapshot;
  if (!mayForceRollout(set) || failingMemberOf(snapshot)?.mayLackPeers === false) return [];
  const isUpdated = (member: Pod) => revisionOf(member) === nameOf(revisions.update);
  if (pod !== pods.find((candidate) => isUpdated(candidate) && runsUnready(candidate, nowMs)))
    return [];
  const old = pods.filter((candidate) => !isUpdated(candidate)).map(nameOf);
  if (old.length === 0) return [];
  return [
    {
      how:
        'or replace all old members at once. This causes an outage in which all members are down. It helps only if old and new members cannot communicate, ' +
        'as after a new shared key; with a broken template, all members stay down. First take a backup to TARGET:',
      commands: [{ program: 'ordinal', args: ['backup', 'TARGET', ...objectArguments(set)] }],
    },
    {
      how: 'then set the strategy OnDelete, delete the old pods, and wait for the new ones:',
      commands: [
        manualUpdates(set),
        plainKubectl('delete', 'pod', ...old.toSorted(), '-n', namespaceOf(set)),
        kubectl('wait', set, '--for=condition=Ready', '--timeout=10m'),
      ],
    },
    {
      how: `then restore the strategy, also if the members have stayed down. ${KEEPS_FIELDS}:`,
      commands: [restoredStrategy(set)],
    },
  ];
}
