// Describes a simulated rollout: its steps, its cost, and what the user must do if it gets stuck.
import { nameLengthFault, SET_NAME_LENGTH_MAX } from '../../../../core/api/apps/set-name-length.ts';
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import { resolveIntOrPercent } from '../../../../core/api/meta/share.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals, podNameOf } from '../../../../core/api/ordinal/members.ts';
import { isSurgeMember, ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { limitFaults } from '../../../../core/api/ordinal/set-limits.ts';
import { isPausedByUser } from '../../../../statefulset/controller/plan/acceptance/stalled-set.ts';
import type { Snapshot, Wait } from '../../../../statefulset/controller/plan/snapshot.ts';
import { kubectl, whyCommand, type Command } from '../command.ts';
import { objectDisplayName } from '../events/cluster-event.ts';
import type { ClusterFacts } from '../facts.ts';
import { createSchedulingSimulator } from '../pods/explain-placement.ts';
import { truncatedListText, type Reason, type Step } from '../reason.ts';
import { snapshotOf } from '../sets/engine-view.ts';
import { explainRefusal } from '../sets/explain-creation.ts';
import { explainWait, rangeOf } from '../sets/explain-gate.ts';
import { isLeavingWait, stepsForFailingLeave } from '../sets/explain-leaving.ts';
import { explainTemplateReverts } from '../sets/outdated-pods.ts';
import { hasNewTemplate } from '../sets/replacement.ts';
import { failingRevisions, type RevisionFailure } from './failing-revisions.ts';
import { isBrokenByTemplate, lacksVolume, missingConfigOf } from './missing-config.ts';
import { timingsOf } from './pod-timings.ts';
import { simulateRollout } from './simulate-rollout.ts';
import type { ForecastStep } from './simulated-pods.ts';
import { canGrow } from './workarounds.ts';

/** What would become of the pods. */
export interface Rollout<C = Command> {
  readonly steps: readonly ForecastStep[];
  /** The lowest number of desired members that are available at any moment. */
  readonly leastAvailable: number;
  readonly replicas: number;
  readonly takesMs: number;
  /**
   * `start` is false if no pod was ever ready. `stop` is false if no stop was observed, so the full
   * grace period is assumed.
   */
  readonly isMeasured: { readonly start: boolean; readonly stop: boolean };
  readonly newClaims: readonly string[];
  /** The PVCs that an OrdinalSet expands. */
  readonly grownClaims: readonly string[];
  /** Pods that the set restarts in addition, if their file systems cannot grow while mounted. */
  readonly mayRestart: readonly string[];
  /** Claims that get another class, with their data. */
  readonly migratedClaims: readonly string[];
  /** Whether hooks run before pods are deleted. Their duration is not counted. */
  readonly runsHooks: boolean;
  /** False if the rollout stops at a pod that does not become ready. */
  readonly reachesEnd: boolean;
  /** The pods that a scale-down does not remove for now. `stuck` says what they wait for. */
  readonly waitingRemovals?: readonly string[];
  /** The steps for pods that the rollout cannot reach without intervention. */
  readonly stuck: readonly Step<C>[];
}

/**
 * The largest set that gets a forecast. The planner runs once for every change of every pod, which
 * takes minutes for a larger set.
 */
const FORESEEN_MEMBERS_MAX = 5000;

export function obstacleOf(set: AnySet, pods: readonly Pod[]): string | undefined {
  const faults = limitFaults(set);
  if (faults.length > 0)
    return `Ordinal's controller will not reconcile this set: ${faults.join('; ')}`;
  const tooLong = nameLengthFault(set);
  if (tooLong !== undefined) {
    return `the API server will reject its pods, because ${tooLong}. Use at most ${SET_NAME_LENGTH_MAX} characters`;
  }
  if (Math.max(desiredOrdinals(set).count, pods.length) <= FORESEEN_MEMBERS_MAX) return undefined;
  return `there is no forecast for a set of more than ${FORESEEN_MEMBERS_MAX} members`;
}

/** The empty rollout of a set that cannot be simulated. */
export function unforeseen(set: AnySet, how: string): Rollout {
  return {
    steps: [],
    leastAvailable: 0,
    replicas: desiredOrdinals(set).count,
    takesMs: 0,
    isMeasured: { start: false, stop: false },
    newClaims: [],
    grownClaims: [],
    mayRestart: [],
    migratedClaims: [],
    runsHooks: false,
    reachesEnd: false,
    stuck: [{ how, commands: [] }],
  };
}

export function rolloutOf(
  snapshot: Snapshot,
  { known, later, isQuick }: { known: readonly Pod[]; later: AnySet | undefined; isQuick: boolean },
  facts: ClusterFacts,
) {
  const { set, pods } = snapshot;
  const grace = set.spec?.template.spec?.terminationGracePeriodSeconds ?? 30;
  const timings = timingsOf(known, grace, facts);
  const broken = pods.filter((pod) => isBrokenByTemplate(pod, facts));
  const failing = failingRevisions(
    snapshot,
    broken.filter((pod) => pod.spec?.nodeName && !missingConfigOf(pod, facts)),
  );
  const refusal = facts.refusedPods?.get(uidOf(set));
  const refused = refusal === undefined ? undefined : explainRefusal(set, refusal, undefined);
  const seen = simulateRollout(snapshot, {
    timings,
    obstacles: {
      broken: new Set(broken.map(nameOf)),
      placement: createSchedulingSimulator(facts),
      missingConfigOf: (pod) => refused ?? missingConfigOf(pod, facts),
      lacksVolume: (pod) => lacksVolume(pod, facts),
      failing,
    },
    canGrow: (claim) => canGrow(claim, facts),
    isQuick,
    later: later && snapshotOf(later, facts),
  });
  const touched = new Set(seen.steps.map(({ pod }) => pod));
  const left = broken.filter((pod) => !touched.has(nameOf(pod)) && !isTerminating(pod));
  const grown = new Set(seen.grownClaims);
  const running = pods
    .filter((pod) => !touched.has(nameOf(pod)) && claimNames(pod).some((name) => grown.has(name)))
    .map(nameOf);
  // The members of a stopped set start first, and their PVCs are expanded afterwards (OS-210).
  const returning = [...(set.status?.stop ? touched : [])].filter((pod) =>
    seen.grownClaims.some((name) => name.endsWith(`-${pod}`)),
  );
  const mayRestart = [...running, ...returning];
  const reverts = new Map(explainTemplateReverts(snapshot));
  const waitingRemovals = waitingRemovalsOf(set, seen.pods);
  const rollout: Rollout = {
    steps: seen.steps,
    leastAvailable: Math.min(seen.leastAvailable, leastDuringRestarts(set, mayRestart.length)),
    replicas: desiredOrdinals(set).count,
    takesMs: seen.takesMs,
    isMeasured: { start: timings.startMs !== undefined, stop: timings.hasStopped },
    newClaims: seen.newClaims,
    grownClaims: seen.grownClaims,
    mayRestart,
    migratedClaims: seen.migratedClaims,
    runsHooks: seen.runsHooks,
    reachesEnd: left.length === 0 && seen.blocked.size === 0 && !seen.waits.some(isLeavingWait),
    ...(waitingRemovals.length > 0 && { waitingRemovals }),
    stuck: [
      ...left.map((pod) => stepForBroken(pod, snapshot)),
      ...seen.waits.flatMap((wait) => blockedRemoval({ ...snapshot, pods: seen.pods }, wait)),
      ...stepsForFailingLeave(snapshot, seen.waits),
      ...[...seen.blocked].map(stepForBlocked),
      ...revertStep(set, reverts),
      // If pods revert to an older revision, the step saying that the partition keeps their
      // template would be wrong, so it is omitted.
      ...seen.waits
        .filter(({ gate }) => gate !== 'Partition' || reverts.size === 0)
        .flatMap((wait) => heldBack(snapshot, wait, failing)),
    ],
  };
  return { rollout, recovered: seen.recovered };
}

/**
 * OS-410: the lowest number of available members while pods restart for a volume expansion. These
 * restarts follow `maxUnavailable`, as an update does.
 */
function leastDuringRestarts(set: AnySet, restarts: number): number {
  const { count } = desiredOrdinals(set);
  const most = set.spec?.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1;
  const atOnce = Math.max(resolveIntOrPercent(most, count, 'up'), 1);
  return restarts === 0 ? Infinity : count - Math.min(atOnce, restarts);
}

function revertStep(set: AnySet, reverts: ReadonlyMap<number, Reason>): Step[] {
  const [reason] = reverts.values();
  if (!reason) return [];
  const who = truncatedListText([...reverts.keys()].map((ordinal) => podNameOf(set, ordinal)));
  return reason.opens.map(({ how, commands }) => ({
    how: `${who}: ${reason.message}; ${how}`,
    commands,
  }));
}

function stepForBroken(pod: Pod, snapshot: Snapshot): Step {
  const name = nameOf(pod);
  // OS-301: during a pause, a deleted pod would return with the same template.
  if (isPausedByUser(snapshot.set) || !hasNewTemplate(pod, snapshot)) {
    return {
      how: `${name} is not ready, and this change does not replace it. See why:`,
      commands: [whyCommand(pod)],
    };
  }
  const how = `${name} is not ready, and the set waits for it instead of replacing it. Delete it:`;
  return { how, commands: [kubectl('delete', pod)] };
}

const OBSTACLES: Readonly<Record<string, string>> = {
  ConfigMissing: 'cannot start',
  CreationRefused: 'cannot be created',
  NoServiceAccount: 'cannot be created',
  QuotaExceeded: 'cannot be created',
  WebhookDenies: 'cannot be created',
  WebhookFails: 'cannot be created',
  RevisionFailed: 'is not expected to become ready',
};

function stepForBlocked([podName, { reason, message, opens }]: [string, Reason]): Step {
  const remedies = opens.map(({ how }) => how).join('; ');
  const commands = opens.flatMap((step) => step.commands);
  const what = OBSTACLES[reason] ?? 'cannot be scheduled';
  return { how: `${podName} ${what}: ${message}. To fix this: ${remedies}`, commands };
}

function waitingRemovalsOf(set: AnySet, remaining: readonly Pod[]): string[] {
  const { indexOf } = desiredOrdinals(set);
  return remaining.filter((pod) => indexOf(ordinalOf(pod)) < 0 && !isSurgeMember(pod)).map(nameOf);
}

/** Explains what the members that a scale-down cannot remove wait for. */
function blockedRemoval(snapshot: Snapshot, wait: Wait): Step[] {
  const { set } = snapshot;
  const { gate, waitsFor } = wait;
  const ordinals = gate === 'QuorumNeeded' ? rangeOf(wait) : wait.ordinals;
  if (!ordinals || desiredOrdinals(set).indexOf(ordinals.first) >= 0) return [];
  const hasOwnStep = isLeavingWait(wait) || HOLDS.includes(gate);
  if (hasOwnStep || gate === 'HigherCondemned') return [];
  const who = rangeText(set, ordinals);
  if (gate === 'SlotsFirst') {
    const how = `${who} will be removed once ${objectDisplayName(waitsFor.object)} is ready`;
    return [{ how, commands: [] }];
  }
  const reason = explainWait(snapshot, wait);
  if (!reason) return [];
  const [remedy] = gate === 'QuorumNeeded' && !reason.byItself ? reason.opens : [];
  const how = [`${who}: ${reason.message}`, remedy?.how ?? []].flat().join('; ');
  return [{ how, commands: remedy?.commands ?? [] }];
}

const rangeText = (set: AnySet, { first, last }: NonNullable<Wait['ordinals']>) =>
  `${podNameOf(set, first)}${last > first ? `…${last}` : ''}`;

const HOLDS: readonly Wait['gate'][] = ['OnDelete', 'Partition', 'QuorumOfAll', 'HookRefused'];

/**
 * Explains the members that keep the old template because the set's spec holds back their update.
 */
function heldBack(
  snapshot: Snapshot,
  wait: Wait,
  failing: ReadonlyMap<string, RevisionFailure>,
): Step[] {
  if (!wait.ordinals || !HOLDS.includes(wait.gate)) return [];
  const reason = explainWait(snapshot, wait);
  const who = rangeText(snapshot.set, wait.ordinals);
  if (wait.gate === 'Partition' && failing.has(nameOf(snapshot.revisions.update)))
    return [
      {
        how: `${who}: ${reason?.message}; do not lower it while the new template fails`,
        commands: [],
      },
    ];
  const commands = (reason?.opens ?? []).flatMap((step) => step.commands);
  return [{ how: `${who}: ${reason?.message}`, commands }];
}
