// Writes what was planned: to pods, PVCs, the Service, the OrdinalSet and the members.
import {
  chooseUserIds,
  isControlledBy,
  limitRanges,
  markPod,
  ordinalSets,
  persistentVolumeClaims,
  resourceQuotas,
  services,
  userIdsOf,
  variantToKeep,
  withUserIds,
  type OrdinalSet,
} from 'ordinalset';
import { replicaSetIdIn } from './member-report.ts';
import {
  ACCEPTED_VERSION,
  claimName,
  FCV,
  HEALTHY_READINESS_GATE,
  namespaceOf,
  ROLE_LABEL,
  SUPPORTED_FCVS,
  unresolvedHostText,
} from './names.ts';
import { buildService, buildMongodbSet } from './objects.ts';
import type { MongoDBContext, MemberSessions } from './observe.ts';
import {
  primaryOf,
  wasInitiated,
  type ObservedReplicaSet,
  type ReconcileStep,
} from './observed-replica-set.ts';
import { isDownForPeers, isMemberReady, ordinalsToKeep } from './plan.ts';
import type { PodStage } from './pod-stage.ts';
import { latestVariantFor, podTemplatesOf } from './pod-template.ts';
import type { RunCommand } from './session.ts';
import { fcvsOfSpec, fcvToRecord, incompatibleVersion } from './versions.ts';
import { blockedOrdinals, claimAnnotations, restoreObstacle } from './volumes.ts';

/**
 * Sets each pod's role label and readiness gate, from which the OrdinalSet learns which member is
 * the primary and which members are ready.
 */
export async function syncPodRolesAndReadiness(
  facts: ObservedReplicaSet,
  { client }: MongoDBContext,
): Promise<void> {
  const primary = primaryOf(facts);
  for (const [ordinal, pod] of facts.pods) {
    // A member that does not respond may be unreachable only for the operator. Unless its peers
    // confirm that it is down, its readiness gate is left unchanged, and so is its role label while
    // no primary is known.
    const isKnown = !facts.unreachable.has(ordinal) || isDownForPeers(facts, ordinal);
    if (!isKnown && !primary) continue;
    await markPod(client, pod, {
      labels: { [ROLE_LABEL]: ordinal === primary?.ordinal ? 'primary' : undefined },
      gates: isKnown ? { [HEALTHY_READINESS_GATE]: isMemberReady(facts, ordinal) } : {},
    });
  }
}

/** Records on each PVC which replica set its member has reported. */
export async function annotateClaims(
  facts: ObservedReplicaSet,
  { client }: MongoDBContext,
): Promise<void> {
  const { mongodb } = facts;
  for (const [ordinal, report] of [...facts.reports, ...facts.foreignReports]) {
    const claim = facts.claims.get(ordinal);
    const id = replicaSetIdIn(report);
    if (!claim || id === undefined) continue;
    const annotations = {
      ...claimAnnotations(mongodb, claim, id),
      ...(report.fcv && { [FCV]: fcvToRecord(facts, report.fcv) }),
    };
    const { uid, annotations: present = {} } = claim.metadata;
    if (Object.entries(annotations).every(([key, value]) => (present[key] ?? null) === value))
      continue;
    const name = { namespace: namespaceOf(mongodb), name: claimName(mongodb, ordinal) };
    const body = { metadata: { uid, annotations } };
    await client.resource(persistentVolumeClaims).patch(name, { type: 'merge', body });
  }
}

/**
 * Creates or updates the objects that the MongoDB owns. This runs even if members are unhealthy,
 * because the spec may contain the fix.
 */
export async function applyObjects(
  facts: ObservedReplicaSet,
  stage: PodStage,
  context: MongoDBContext,
) {
  const { mongodb } = facts;
  await context.own(services, buildService(mongodb));
  const hasOwnSet = facts.set !== undefined && isControlledBy(facts.set, mongodb);
  const isRefused = incompatibleVersion(facts) !== undefined;
  if (!hasOwnSet && (isRefused || restoreObstacle(facts)))
    return { set: facts.set, variant: undefined };

  const variant = await chooseVariant(facts, stage, context);
  const ordinals = ordinalsToKeep(facts);
  const offline = blockedOrdinals(facts, ordinals);
  const snapshot = wasInitiated(facts) ? undefined : mongodb.spec.restoreFrom;
  const fcvs = fcvsOfSpec(mongodb, facts.set?.metadata.annotations?.[ACCEPTED_VERSION]);
  const desired = buildMongodbSet(mongodb, { ordinals, offline, variant, stage, snapshot, fcvs });
  if (isRefused && facts.set) {
    return {
      set: await context.own(ordinalSets, withPodsOf(facts.set, desired)),
      variant: undefined,
    };
  }
  return { set: await context.own(ordinalSets, desired), variant };
}

/**
 * Returns the desired OrdinalSet with the pod template of the live one. No member restarts, while
 * scaling and volume expansion still proceed.
 */
function withPodsOf({ metadata, spec }: OrdinalSet, desired: ReturnType<typeof buildMongodbSet>) {
  const annotations = Object.entries(metadata.annotations ?? {}).filter(
    ([key]) => key in desired.metadata.annotations,
  );
  // A restore of older data is what makes the refused version fit, so this follows the spec.
  const fcvs = { [SUPPORTED_FCVS]: desired.metadata.annotations[SUPPORTED_FCVS] };
  return {
    metadata: { ...desired.metadata, annotations: { ...Object.fromEntries(annotations), ...fcvs } },
    spec: { ...desired.spec, ...(spec && { template: spec.template, overrides: spec.overrides }) },
  };
}

async function chooseVariant(
  { mongodb, set, pods }: ObservedReplicaSet,
  stage: PodStage,
  { client, openshift }: MongoDBContext,
): Promise<string> {
  const hasRun = pods.size > 0 || mongodb.status?.wasInitiated === true;
  const ids = chooseUserIds(set, { hasRun, openshift });
  const kept = variantToKeep(set, (variant) => podTemplatesOf(mongodb, variant, stage));
  if (kept !== undefined && userIdsOf(kept) === ids) return kept;
  const namespace = namespaceOf(mongodb);
  const ranges = await client.resource(limitRanges).list({ namespace });
  const quotas = await client.resource(resourceQuotas).list({ namespace });
  return withUserIds(latestVariantFor(ranges.items, quotas.items), ids);
}

export async function runAction(
  facts: ObservedReplicaSet,
  { ordinal, command }: NonNullable<ReconcileStep['action']>,
  sessions: MemberSessions,
): Promise<void> {
  const run = sessions.get(ordinal);
  if (!run) throw new Error(`there is no connection to member ${ordinal}`);
  if (ordinal === primaryOf(facts)?.ordinal) await pinDefaultWriteConcern(run);
  await run(command).catch((error: Error) => {
    // mongod has found itself under none of the host names of the configuration.
    if (!error.message.includes('maps to this node')) throw error;
    throw new Error(unresolvedHostText(facts.mongodb, ordinal), { cause: error });
  });
}

/**
 * Sets an explicit default write concern. MongoDB refuses a reconfiguration that would change the
 * implicit default, such as adding an arbiter.
 */
async function pinDefaultWriteConcern(run: RunCommand): Promise<void> {
  const { defaultWriteConcernSource } = await run({ getDefaultRWConcern: 1 });
  if (defaultWriteConcernSource === 'global') return;
  await run({ setDefaultRWConcern: 1, defaultWriteConcern: { w: 'majority' } });
}
