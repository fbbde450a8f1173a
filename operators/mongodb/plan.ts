// Decides which members run and what the operator does next. It performs no I/O.
import { findCondition, isPodUpToDate, needsAction, ordinalsOf } from 'ordinalset';
import { raiseTerm } from './election-term.ts';
import { hasRecentHeartbeatFrom, isHealthy, type MemberReport } from './member-report.ts';
import { nextMembershipChange, type MembershipChange } from './membership.ts';
import {
  desiredOrdinals,
  HEALTHY_READINESS_GATE,
  hostOf,
  keyfileSecretName,
  podName,
} from './names.ts';
import {
  configuredOrdinals,
  describeProblems,
  failingOrdinals,
  primaryOf,
  type ObservedReplicaSet,
  type Primary,
  type ReconcileStep,
} from './observed-replica-set.ts';
import { planWithoutPrimary } from './plan-without-primary.ts';
import { incompatibleVersion, planFcv } from './versions.ts';
import { discardCommand, foreignVolumes, replicaSetConflict, restoreObstacle } from './volumes.ts';

const STEP_DOWN = { replSetStepDown: 60, secondaryCatchUpPeriodSecs: 10 };
/** mongod may exit during a rollback, and finish it after the next start. */
const CRASHES_BEFORE_ADVICE = 3;
/** A DNS cache of 30 seconds and two heartbeat timeouts fit into this. */
const REACH_SECONDS_MAX = 60;

/**
 * A new pod has a new address. A heartbeat to the old one can hang for ten seconds, and an election
 * would wait just as long. So the pod becomes ready only when the other members have reached it.
 */
export function isMemberReady({ pods, reports }: ObservedReplicaSet, ordinal: number): boolean {
  const report = reports.get(ordinal);
  if (!isHealthy(report?.state)) return false;
  const { name = '', uptime = Infinity } = report?.peers?.find(({ self }) => self) ?? {};
  const gate = findCondition(pods.get(ordinal)?.status?.conditions, HEALTHY_READINESS_GATE);
  if (gate?.status === 'True' || uptime >= REACH_SECONDS_MAX) return true;
  return [...reports.values()].every((other) => hasRecentHeartbeatFrom(other, name, uptime));
}

/**
 * True if the other members do not reach this one either. Only members that see a majority are
 * believed, because one that is cut off sees all the healthy ones as down.
 */
export function isDownForPeers({ mongodb, reports }: ObservedReplicaSet, ordinal: number): boolean {
  const stateIn = ({ peers }: MemberReport, host: string) =>
    peers?.find(({ name }) => name === host)?.stateStr;
  const seesMajority = (report: MemberReport) => {
    const voters = report.config?.members.filter(({ votes }) => votes > 0) ?? [];
    return voters.filter(({ host }) => isHealthy(stateIn(report, host))).length * 2 > voters.length;
  };
  const states = [...reports.values()]
    .filter(seesMajority)
    .flatMap((report) => stateIn(report, hostOf(mongodb, ordinal)) ?? []);
  return states.length > 0 && !states.some(isHealthy);
}

/** A member keeps its pod and its PVC until a majority knows that it has left the replica set. */
export function ordinalsToKeep(facts: ObservedReplicaSet): number[] {
  const { mongodb, set, pods } = facts;
  // In a new replica set, a member that was never scheduled must not hold up the others.
  const mayHaveData = (ordinal: number) =>
    mongodb.status?.wasInitiated || pods.get(ordinal)?.spec?.nodeName;
  const isRemovalCommitted = primaryOf(facts)?.isCommitted === true;
  const unconfirmed = set && !isRemovalCommitted ? ordinalsOf(set).filter(mayHaveData) : [];
  return [...new Set([...desiredOrdinals(mongodb), ...configuredOrdinals(facts), ...unconfirmed])];
}

/** Returns undefined when the replica set matches the spec and all members are healthy. */
export function plan(facts: ObservedReplicaSet): ReconcileStep | undefined {
  const obstacle =
    restoreObstacle(facts) ??
    missingSnapshot(facts) ??
    replicaSetConflict(facts) ??
    keyfileMismatch(facts) ??
    raiseTerm(facts);
  if (obstacle) return obstacle;

  const primary = primaryOf(facts);
  const refusal = incompatibleVersion(facts) ?? stalledSet(facts);
  if (refusal && facts.reports.size === 0) return refusal;
  if (!primary) return planWithoutPrimary(facts);

  // A member that needs the user's attention does not hold up the changes that are safe.
  const change = planMembership(facts, primary);
  if (change?.isSafe && primary.isCommitted) return applyChange(primary, change);
  return (
    foreignVolumes(facts) ??
    divergedMembers(facts) ??
    (change && holdChange(facts, change)) ??
    (refusal?.isStalled ? refusal : undefined) ??
    unhealthyMembers(facts, primary) ??
    planUpdate(facts, primary) ??
    planFcv(facts, primary) ??
    refusal
  );
}

/** The set keeps its members as they are, for example after a mistake in `spec.template`. */
function stalledSet({ set }: ObservedReplicaSet): ReconcileStep | undefined {
  const { reason, message = '' } = findCondition(set?.status?.conditions, 'Progressing') ?? {};
  const isCurrent = set?.status?.observedGeneration === set?.metadata.generation;
  if (!isCurrent || (reason !== 'InvalidSpec' && reason !== 'UpdateRefused')) return undefined;
  // The first override of the set is `spec.template` of the MongoDB.
  return needsAction(reason, message.replaceAll('spec.overrides[0]: ', ''));
}

function missingSnapshot({
  mongodb,
  isSnapshotMissing,
}: ObservedReplicaSet): ReconcileStep | undefined {
  if (!isSnapshotMissing) return undefined;
  const message =
    `VolumeSnapshot ${mongodb.spec.restoreFrom} does not exist in this namespace. ` +
    'Correct spec.restoreFrom, or create the snapshot';
  // The MongoDB is not marked as stalled, because the snapshot may be applied a moment after it.
  return { reason: 'SnapshotNotFound', message, needsHelp: true };
}

function keyfileMismatch({ mongodb, rejectingKey }: ObservedReplicaSet): ReconcileStep | undefined {
  const [first] = rejectingKey;
  if (first === undefined) return undefined;
  const names = rejectingKey.map((ordinal) => podName(mongodb, ordinal)).join(', ');
  return needsAction(
    'KeyfileMismatch',
    `The key in Secret ${keyfileSecretName(mongodb)} has changed since ${names} started. Put ` +
      `back the previous key, which is in /tmp/key of ${podName(mongodb, first)}, or delete ` +
      'these pods together to switch to the new key',
  );
}

function planMembership({ mongodb, reports, diverged }: ObservedReplicaSet, primary: Primary) {
  const { config, peers = [] } = primary;
  // Only members that have no configuration or are `REMOVED` can join. Any other member still
  // follows an old configuration, and may still accept writes.
  const joinable = [...reports]
    .filter(([, report]) => !report.config || report.state === 'REMOVED')
    .map(([ordinal]) => ordinal)
    .filter((ordinal) => !diverged.has(ordinal));
  return nextMembershipChange({
    mongodb,
    members: config.members,
    primaryHost: peers.find(({ self }) => self)?.name ?? '',
    states: new Map(peers.map(({ name, stateStr }) => [name, stateStr])),
    joinable,
  });
}

function applyChange(
  { ordinal, config }: Primary,
  { description, members }: MembershipChange,
): ReconcileStep {
  // The primary fills in its own term.
  const replSetReconfig = { ...config, term: undefined, version: config.version + 1, members };
  return {
    reason: 'Changing',
    message: `Changing the replica set: ${description}`,
    action: { ordinal, command: members ? { replSetReconfig } : STEP_DOWN },
  };
}

function holdChange(
  facts: ObservedReplicaSet,
  { description, isSafe }: MembershipChange,
): ReconcileStep {
  const problems = describeProblems(facts, isHealthy);
  const until = isSafe ? 'the last change is committed' : 'enough remaining members are healthy';
  const message = `Waiting to ${description} until ${until}${problems && `: ${problems}`}`;
  return { reason: 'Held', message, needsHelp: !isSafe && failingOrdinals(facts).length > 0 };
}

function divergedMembers(facts: ObservedReplicaSet): ReconcileStep | undefined {
  const { mongodb } = facts;
  const diverged = [...facts.diverged].flatMap(([ordinal, { hasLasted }]) =>
    hasLasted ? ordinal : [],
  );
  if (diverged.length === 0) return undefined;
  const names = diverged.map((ordinal) => podName(mongodb, ordinal)).join(', ');
  const isStale = diverged.every((ordinal) => facts.reports.get(ordinal)?.state === 'RECOVERING');
  const problem = isStale
    ? "cannot catch up: the last write there is older than the primary's oplog. Delete"
    : "cannot rejoin: the last write there is not in the primary's oplog. Save any data that you need, then delete";
  return needsAction(
    'ResyncRequired',
    `${names} ${problem} the volumes to resync: ${discardCommand(facts, diverged)}`,
  );
}

function unhealthyMembers(
  facts: ObservedReplicaSet,
  { peers = [] }: Primary,
): ReconcileStep | undefined {
  const problems = describeProblems(facts, isHealthy);
  if (problems) {
    const failing = failingOrdinals(facts);
    const crashing = failing.filter((ordinal) =>
      facts.pods
        .get(ordinal)
        ?.status?.containerStatuses?.some(
          ({ restartCount }) => restartCount >= CRASHES_BEFORE_ADVICE,
        ),
    );
    const advice =
      crashing.length > 0
        ? `. If the log blames the data, resync from the primary: ${discardCommand(facts, crashing)}`
        : '';
    return { reason: 'Waiting', message: problems + advice, needsHelp: failing.length > 0 };
  }
  // Votes are assigned from the primary's view of the members, which can be one heartbeat behind.
  const lagging = peers.find(({ stateStr }) => !isHealthy(stateStr));
  const message = `The primary still sees ${lagging?.name} in state ${lagging?.stateStr}`;
  return lagging && { reason: 'Waiting', message };
}

/**
 * Plans the operator's part of a rolling update: stepping down the primary when its pod is the last
 * outdated one. The OrdinalSet replaces the pods.
 */
function planUpdate(
  { mongodb, set, pods }: ObservedReplicaSet,
  primary: Primary,
): ReconcileStep | undefined {
  const { members } = primary.config;
  const counts = [pods.size, members.length, set?.status?.readyReplicas];
  const isSettled =
    set?.status?.observedGeneration === set?.metadata.generation &&
    counts.every((count) => count === desiredOrdinals(mongodb).length);
  const outdated = [...pods]
    .filter(([, pod]) => !set || !isPodUpToDate(set, pod))
    .map(([ordinal]) => ordinal);

  const isPrimaryNext = outdated.length === 1 && outdated[0] === primary.ordinal;
  const hasSuccessor = members.filter(({ priority }) => priority > 0).length > 1;
  if (isSettled && isPrimaryNext && hasSuccessor) {
    return {
      reason: 'Updating',
      message: `Stepping down the primary ${podName(mongodb, primary.ordinal)} to update it last`,
      action: { ordinal: primary.ordinal, command: STEP_DOWN },
    };
  }
  const progress = findCondition(set?.status?.conditions, 'Progressing');
  // A scale-down is not waited for: the pod of a removed member may never terminate if its machine
  // is lost.
  const isComplete = progress?.reason === 'Complete' || progress?.reason === 'ScalingDown';
  if (isSettled && isComplete && outdated.length === 0) return undefined;
  const message = (!isComplete && progress?.message) || 'Waiting for the pods to match the spec';
  return { reason: 'Updating', message };
}
