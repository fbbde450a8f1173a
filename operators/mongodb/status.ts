// Builds the status of a MongoDB from the outcome of a reconciliation.
import {
  findCondition,
  isStalled,
  updateConditions,
  waitsForUser,
  withKstatus,
  type Certificates,
  type JobTimes,
  type Waiting,
} from 'ordinalset';
import { highestTerm } from './election-term.ts';
import { isHealthy } from './member-report.ts';
import type { MongoDB } from './mongodb-kind.ts';
import { desiredOrdinals, hostOf, podName, REPLICA_SET_NAME, userSecretName } from './names.ts';
import type { MemberSessions, MongoDBContext } from './observe.ts';
import {
  primaryOf,
  wasInitiated,
  type OplogDivergence,
  type ObservedReplicaSet,
  type ReconcileStep,
} from './observed-replica-set.ts';
import { stageOf, usesTls } from './pod-stage.ts';

/**
 * The maximum number of hosts in the connection URI. Drivers discover the other members from any
 * listed host.
 */
const MAX_HOSTS_IN_URI = 3;

export interface ReconcileOutcome {
  /** Absent if the reconciliation ended before the members were asked. */
  readonly facts?: ObservedReplicaSet;
  readonly sessions?: MemberSessions;
  readonly step: ReconcileStep | undefined;
  readonly backup?: Waiting | string | undefined;
  readonly certificates?: Certificates | undefined;
  readonly snapshot?: JobTimes | undefined;
  readonly variant?: string | undefined;
  readonly runningSpec?: object;
}

export function buildStatus(mongodb: MongoDB, outcome: ReconcileOutcome, context: MongoDBContext) {
  const hosts = desiredOrdinals(mongodb)
    .slice(0, Math.min(MAX_HOSTS_IN_URI, mongodb.spec.members))
    .map((ordinal) => hostOf(mongodb, ordinal));
  const template = outcome.facts?.set?.spec?.template;
  const { tlsMode, keyfileRevision } = template ? stageOf(template) : (mongodb.status ?? {});
  const uri = `mongodb://${hosts.join(',')}/?replicaSet=${REPLICA_SET_NAME}${usesTls(tlsMode) ? '&tls=true' : ''}`;
  return {
    observedGeneration: mongodb.metadata.generation,
    conditions: buildConditions(mongodb, outcome, context),
    uri,
    users: mongodb.spec.users.map(({ name, database }) => ({
      name,
      secretName: userSecretName(mongodb, name),
      uri: `${uri}&authSource=${database}`,
    })),
    tlsMode,
    keyfileRevision,
    podTemplateVariant: outcome.variant ?? mongodb.status?.podTemplateVariant,
    wasInitiated: mongodb.status?.wasInitiated ?? false,
    replicaSetId: mongodb.status?.replicaSetId,
    observedRestore: mongodb.status?.observedRestore,
    highestTerm: outcome.facts ? highestTerm(outcome.facts) : mongodb.status?.highestTerm,
    featureCompatibilityVersion: mongodb.status?.featureCompatibilityVersion,
    runningSpec: outcome.runningSpec ?? mongodb.status?.runningSpec,
    readyMembers: 0,
    members: [],
    ...(outcome.facts && memberFields(outcome.facts)),
  };
}

const divergenceField = (seen: OplogDivergence | undefined) =>
  seen && { lastWrite: seen.lastWrite, since: seen.since };

function memberFields(facts: ObservedReplicaSet) {
  const { mongodb, reports, foreignReports } = facts;
  const primary = primaryOf(facts);
  const members = [...facts.pods.keys()].map((ordinal) => ({
    name: podName(mongodb, ordinal),
    state: (reports.get(ordinal) ?? foreignReports.get(ordinal))?.state ?? 'DOWN',
    votes:
      primary?.config.members.find(({ host }) => host === hostOf(mongodb, ordinal))?.votes ?? 0,
    divergence: divergenceField(facts.diverged.get(ordinal)),
  }));
  return {
    members,
    readyMembers: [...reports.values()].filter(({ state }) => isHealthy(state)).length,
    // The replica set is recorded only once it has a primary. Until then, the user may still
    // replace the volumes.
    ...(primary && {
      primary: podName(mongodb, primary.ordinal),
      wasInitiated: true,
      featureCompatibilityVersion: primary.fcv,
      replicaSetId: facts.replicaSetId,
    }),
  };
}

function buildConditions(mongodb: MongoDB, outcome: ReconcileOutcome, context: MongoDBContext) {
  const { facts, step, backup, certificates } = outcome;
  // Events are rate-limited, so they are kept for actions and for problems.
  const isQuiet = !step?.action && !step?.needsHelp;
  const states = {
    Ready: step ? { ...step, isQuiet } : readyMessage(mongodb),
    BackedUp: backup,
    CertificatesReady: certificates?.state,
    Restored: facts && restoreState(facts),
  };
  const conditions = updateConditions(mongodb, states, context)
    .filter(({ type }) => type !== 'Restored' || mongodb.spec.restoreFrom)
    .filter(
      ({ type }) => type !== 'CertificatesReady' || (mongodb.spec.tls && !mongodb.spec.stopped),
    );
  const isSetStalled = facts?.set !== undefined && isStalled(facts.set);
  return withKstatus(conditions, {
    isStalled: isSetStalled || waitsForUser(mongodb, step, context.clock),
    now: new Date(context.clock.now()),
  });
}

/** Tells whether the data of a running replica set come from the snapshot in the spec. */
function restoreState(facts: ObservedReplicaSet): Waiting | string | undefined {
  const { spec, status } = facts.mongodb;
  if (!spec.restoreFrom || !wasInitiated(facts)) return undefined;
  const restored = `The data were restored from VolumeSnapshot ${spec.restoreFrom}`;
  // The `Restored` condition counts as proof too, because the PVC that names the snapshot may be
  // replaced later.
  const isRestored =
    facts.claims.get(0)?.spec?.dataSource?.name === spec.restoreFrom ||
    findCondition(status?.conditions, 'Restored')?.message === restored;
  if (isRestored) return restored;
  const message =
    'spec.restoreFrom is ignored, because the replica set already has data. To restore ' +
    `${spec.restoreFrom}, create a MongoDB under another name, or delete this one and its PVCs`;
  return { reason: 'AlreadyInitiated', message, needsHelp: true };
}

const readyMessage = ({ spec }: MongoDB) =>
  `All members are healthy${spec.image ? '. They run spec.image, which spec.version does not change' : ''}`;
