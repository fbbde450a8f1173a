// Plans for a replica set that has no primary: it is new, restored, electing or without a majority.
import { needsAction } from 'ordinalset';
import type { ReplicaSetConfig } from './member-report.ts';
import { newMember } from './membership.ts';
import {
  desiredOrdinals,
  hostOf,
  nameOf,
  namespaceOf,
  ordinalOfHost,
  podName,
  REPLICA_SET_NAME,
  unresolvedHostText,
} from './names.ts';
import {
  membersByLastWrite,
  describeProblems,
  failingOrdinals,
  type ObservedReplicaSet,
  type ReconcileStep,
} from './observed-replica-set.ts';
import { foreignVolumes } from './volumes.ts';

/** With this annotation the user allows a forced reconfiguration, which can lose writes. */
const REPAIR_ANNOTATION = 'databases.ordinal.dev/repair';

export function planWithoutPrimary(facts: ObservedReplicaSet): ReconcileStep {
  const reports = [...facts.reports.values()];
  const configs = reports.flatMap(({ config }) => config ?? []);
  const listsOurPods = configs.some(({ members }) =>
    members.some(({ host }) => ordinalOfHost(facts.mongodb, host) !== undefined),
  );
  const isConfigured = listsOurPods || reports.some(({ peers }) => peers);
  if (!isConfigured) return planStart(facts);
  return planElection(
    facts,
    configs.reduce((a, b) => (b.version > a.version ? b : a)),
  );
}

function planStart(facts: ObservedReplicaSet): ReconcileStep {
  const { mongodb } = facts;
  // Wait until all members respond. An unreachable member may hold the data, and the operator must
  // never initiate a second replica set.
  const problems = describeProblems(facts, () => true);
  if (problems) {
    const needsHelp = failingOrdinals(facts).length > 0;
    return foreignVolumes(facts) ?? { reason: 'Waiting', message: problems, needsHelp };
  }
  const action = forcedReconfiguration(facts);
  if (action) {
    const message = 'Reconfiguring the replica set, because its data list other hosts';
    return { reason: 'Adopting', message, action };
  }
  if (mongodb.status?.wasInitiated) {
    return needsAction(
      'DataLost',
      'The volumes of all members are empty. Restore a backup with `ordinal restore --in-place`. ' +
        'To start with an empty database, delete the MongoDB and its PVCs, and create it again',
    );
  }
  const members = [{ ...newMember(mongodb, 0, []), votes: 1, priority: 1 }];
  const command = { replSetInitiate: { _id: REPLICA_SET_NAME, version: 1, members } };
  const message = 'Initiating the replica set';
  return { reason: 'Initiating', message, action: { ordinal: 0, command } };
}

function planElection(facts: ObservedReplicaSet, config: ReplicaSetConfig): ReconcileStep {
  const { mongodb, reports } = facts;
  const responding = [...reports]
    .filter(([, { peers }]) => peers)
    .map(([ordinal]) => hostOf(mongodb, ordinal));
  const voters = config.members.filter(({ votes }) => votes > 0);
  const present = voters.filter(({ host }) => responding.includes(host)).length;
  const problems = describeProblems(facts, () => true);
  const count = `${present} of ${voters.length} voting members respond${problems && ` (${problems})`}`;
  // Check whether any member sees a primary, because only the operator may be unable to reach it.
  const isPrimarySeen = [...reports.values()].some(({ peers }) =>
    peers?.some(({ stateStr }) => stateStr === 'PRIMARY'),
  );
  const starting = facts.starting.map((ordinal) => hostOf(mongodb, ordinal));
  const expected = present + voters.filter(({ host }) => starting.includes(host)).length;
  if (expected * 2 > voters.length || isPrimarySeen) {
    return { reason: 'Electing', message: `Waiting for a primary: ${count}` };
  }
  return planRepair(facts, { config, count });
}

function planRepair(
  facts: ObservedReplicaSet,
  lost: { config: ReplicaSetConfig; count: string },
): ReconcileStep {
  const { mongodb, reports } = facts;
  // A member that the configuration lists is REMOVED only if its name does not lead to itself.
  const [stranger] =
    [...reports].find(
      ([ordinal, { state, config }]) =>
        state === 'REMOVED' &&
        config?.members.some(({ host }) => host === hostOf(mongodb, ordinal)),
    ) ?? [];
  const cause = stranger === undefined ? '' : `. ${unresolvedHostText(mongodb, stranger)}`;
  const message = `${lost.count}${cause}. The replica set recovers when a majority is back`;
  const action = forcedReconfiguration(facts);
  if (!action) return { reason: 'NoMajority', message, needsHelp: true };

  // The token identifies this outage, so a forgotten annotation cannot force the next one.
  const term = Math.max(...[...reports.values()].map((report) => report.term ?? 0));
  const token = `${term}.${lost.config.version}`;
  const survivor = podName(mongodb, action.ordinal);
  if (mongodb.metadata.annotations?.[REPAIR_ANNOTATION] === token) {
    const repairing = `Forcing a configuration in which only ${survivor} votes`;
    return { reason: 'Repairing', message: repairing, action };
  }
  const offer =
    `To continue from ${survivor} and lose the writes that only the others have: ` +
    `\`kubectl annotate -n ${namespaceOf(mongodb)} mongodb/${nameOf(mongodb)} ` +
    `--overwrite ${REPAIR_ANNOTATION}=${token}\``;
  return { reason: 'NoMajority', message: `${message}. ${offer}`, needsHelp: true };
}

/**
 * Builds a forced reconfiguration that makes the member with the latest write the only voter.
 * Unresponsive members are removed, because they may have majority-committed writes that this voter
 * lacks, and mongod crashes rather than roll back such writes. They are added again once their
 * oplog has been compared with the primary's.
 */
function forcedReconfiguration(facts: ObservedReplicaSet): ReconcileStep['action'] {
  const { mongodb, reports } = facts;
  const [latest] = membersByLastWrite(facts);
  const config = latest && reports.get(latest.ordinal)?.config;
  if (!latest || !config) return undefined;

  const defaults = newMember(mongodb, latest.ordinal, config.members);
  const { _id } = config.members.find(({ host }) => host === defaults.host) ?? defaults;
  const survivor = {
    ...defaults,
    _id,
    votes: 1,
    priority: 1,
    hidden: false,
    secondaryDelaySecs: 0,
  };
  const otherHosts = desiredOrdinals(mongodb)
    .filter((ordinal) => ordinal !== latest.ordinal && reports.get(ordinal)?.lastWrite)
    .map((ordinal) => hostOf(mongodb, ordinal));
  const others = config.members
    .filter(({ host, arbiterOnly }) => otherHosts.includes(host) && !arbiterOnly)
    .map((member) => ({ ...member, votes: 0, priority: 0 }));
  const replSetReconfig = { ...config, term: undefined, members: [survivor, ...others] };
  return { ordinal: latest.ordinal, command: { replSetReconfig, force: true } };
}
