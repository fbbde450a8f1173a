// The Cassandra operator. Each reconciliation observes the nodes, plans one step, carries it out
// and reports the result in the status.
import {
  BlockedError,
  certificateRights,
  configMaps,
  controllerFor,
  defineOperator,
  isConflict,
  isControlledBy,
  isTerminating,
  lastRestoreOf,
  may,
  nameConflict,
  needsAction,
  ordinalSets,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  services,
  stopOrStartSets,
  storedData,
  waitForRestore,
  watching,
  type KubernetesObject,
  type OrdinalSet,
  type Waiting,
} from 'ordinalset';
import { runAction, type ActionContext } from './actions.ts';
import { applyObjects, assertNoNameConflicts, rackSet } from './apply.ts';
import { cassandras } from './cassandra-kind.ts';
import { syncCertificates } from './certificates.ts';
import { appliedLogin, retentionOptions, superuserLogin } from './credentials.ts';
import { newPlanDraft, waitUntilUp } from './draft.ts';
import { gaugesOf } from './gauges.ts';
import { ledgerWithReports } from './joining.ts';
import { resetLedgerAfterRestore, type RingLedger } from './ledger.ts';
import { childName, OWNER_LABEL } from './names.ts';
import { ringConfigMapData } from './objects.ts';
import {
  hasVolume,
  podsAndClaims,
  readLedger,
  readReports,
  runScript,
  type CassandraContext,
} from './observe.ts';
import type { ObservedRing, RingPlan } from './observed-ring.ts';
import { plan } from './plan.ts';
import { buildStatus, type ReconcileOutcome } from './status.ts';
import { specError } from './validate.ts';

/** The pauses between reconciliations. Each one runs a command in every pod. */
const PAUSE_MS = { busy: 1000, perNode: 200, afterNodetool: 4000, afterError: 4000, idle: 30_000 };

async function reconcile(context: CassandraContext) {
  // Reconciling a terminating Cassandra would recreate the objects that are being
  // garbage-collected.
  if (isTerminating(context.cassandra)) return undefined;
  const outcome = await takeStep(context).catch((error) => failed(error));
  if (outcome.failure || outcome.plan || outcome.stop) {
    const status = buildStatus(outcome, context);
    context.setGauges(gaugesOf(outcome, status.conditions));
    await context.writeStatus(status);
  }
  return { requeueAfterMs: outcome.pauseMs };
}

type Result = ReconcileOutcome & { readonly pauseMs: number };

async function takeStep(given: CassandraContext): Promise<Result> {
  const { racks, whenDeleted } = given.cassandra.spec;
  const sets = racks
    .flatMap((rack) => rackSet(given, rack) ?? [])
    .filter((set) => isControlledBy(set, given.cassandra));
  const { object, stopped, starting, ...state } = await stopOrStartSets(
    given.cassandra,
    sets,
    given,
  );
  // This field cannot wait for the start, because a stopped Cassandra may be deleted.
  const runningSpec = { ...state.runningSpec, whenDeleted };
  const context = { ...given, cassandra: { ...object, spec: { ...object.spec, whenDeleted } } };
  const step = stopped ? stepOfStopped(context, sets) : stepOfRunning(context);
  const stop = stopped ?? starting;
  return { ...(await step.catch((error) => failed(error))), runningSpec, ...(stop && { stop }) };
}

async function stepOfStopped(context: CassandraContext, sets: readonly OrdinalSet[]) {
  const { whenDeleted } = context.cassandra.spec;
  const isOutdated = ({ spec }: OrdinalSet) =>
    spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted !== whenDeleted;
  if (sets.some(isOutdated)) {
    const { credentials, ledger } = await keepObjects(context);
    await appliedLogin(context, credentials, ledger.stage !== 'new');
  }
  return { pauseMs: PAUSE_MS.idle };
}

/** Writes everything that the Cassandra owns, and returns what was observed for that. */
async function keepObjects(context: CassandraContext) {
  const { cassandra } = context;
  const mistake = specError(cassandra);
  if (mistake !== undefined) throw new BlockedError(needsAction('InvalidSpec', mistake));
  assertNoNameConflicts(context);
  const objects = await podsAndClaims(context);
  const { stored, store } = await openLedger(context, objects.claims);
  await store(stored);
  waitForRestore(objects.pods.values());
  const login = await readLogin(context, { ...objects, ledger: stored });
  const certificates = await syncCertificates(context, objects.pods);
  const credentials = { ...login, ca: certificates.ca };

  // The ledger must record that a node is empty before the node starts. Otherwise the node's new
  // host ID would be mistaken for another node's data.
  const reports = await readReports(context, stored, objects.pods);
  const ledger = ledgerWithReports({ ledger: stored, reports });
  await store(ledger);
  const { sets, variant } = await applyObjects(
    certificates.hasClientSecret ? context : withoutTls(context),
    { ledger, reports, pods: objects.pods },
  );

  return { objects, store, credentials, certificates, ledger, reports, sets, variant };
}

async function stepOfRunning(context: CassandraContext): Promise<Result> {
  const { cassandra } = context;
  const { objects, store, credentials, certificates, ledger, reports, sets, variant } =
    await keepObjects(context);
  const nowMs = context.clock.now();
  const known = { ...objects, cassandra, ledger, reports, sets, nowMs, nodetoolOutput: {} };
  const { facts, next } = await planWithNodetool(known, context);
  const outcome = { facts, plan: next, variant, certificates };
  try {
    const actionContext = { ...context, credentials, facts };
    await syncLogin(actionContext, next);
    for (const action of next.actions) await runAction(action, actionContext);
    await store(next.ledger);
  } catch (error) {
    return { ...failed(error, next.wait), ...(!isConflict(error) && outcome) };
  }
  return { ...outcome, pauseMs: pauseAfter(facts, next, certificates.state) };
}

/** A changed password has to reach every replica of the roles, so all nodes must be up. */
async function syncLogin(context: ActionContext, next: RingPlan): Promise<void> {
  const { facts, credentials } = context;
  const { members, stage, isRestored } = facts.ledger;
  const applied = await appliedLogin(context, credentials, stage !== 'new');
  const isDue = !applied.isCurrent || (isRestored && !next.wait);
  const [node] = Object.keys(members);
  if (!isDue || node === undefined || waitUntilUp(newPlanDraft(facts, facts.ledger))) return;
  await runAction({ type: 'apply-login', node, previous: applied.login }, context);
  await applied.record(credentials);
}

async function openLedger(context: CassandraContext, claims: ObservedRing['claims']) {
  const { cassandra } = context;
  const name = childName(cassandra, 'ring');
  const configMap = await storedData(configMaps, name, retentionOptions(context));
  if (configMap.isForeign) throw nameConflict('ConfigMap', name, cassandra);
  const ledger = readLedger(cassandra, claims, configMap.data['ledger']);
  const restore = lastRestoreOf(rackSet(context, cassandra.spec.racks[0] ?? ''));
  return {
    stored: resetLedgerAfterRestore(ledger, restore, cassandra.spec.replace),
    store: (ledger: RingLedger) => configMap.write(ringConfigMapData(cassandra, ledger)),
  };
}

function readLogin(
  context: CassandraContext,
  { ledger, claims }: Pick<ObservedRing, 'ledger' | 'claims'>,
) {
  const hasData = Object.keys(ledger.members).some((node) => hasVolume(claims, node));
  const wasSecured = ledger.stage !== 'new' || ledger.wasRebuilt === true;
  return superuserLogin(context, hasData && wasSecured);
}

function withoutTls(context: CassandraContext): CassandraContext {
  const { tls: _unused, ...spec } = context.cassandra.spec;
  return { ...context, cassandra: { ...context.cassandra, spec } };
}

/** Plans again whenever the planner asks for the output of a nodetool command. */
async function planWithNodetool(
  facts: ObservedRing,
  context: CassandraContext,
): Promise<{ facts: ObservedRing; next: RingPlan }> {
  const next = plan(facts);
  if (!next.wait?.needs) return { facts, next };
  const { node, query } = next.wait.needs;
  const output = await runScript(context, { node }, 'nodetool', query);
  const nodetoolOutput = { ...facts.nodetoolOutput, [query]: output };
  return await planWithNodetool({ ...facts, nodetoolOutput }, context);
}

function pauseAfter(facts: ObservedRing, next: RingPlan, tls: Waiting | string): number {
  const hasProgressed = JSON.stringify(next.ledger) !== JSON.stringify(facts.ledger);
  if (hasProgressed) return 1;
  const isReloading = typeof tls === 'object' && tls.reason === 'Reloading';
  if (!next.wait && !next.maintenance && !isReloading) return PAUSE_MS.idle;
  const hasRunNodetool = Object.keys(facts.nodetoolOutput).length > 0;
  const pauseMs = hasRunNodetool ? PAUSE_MS.afterNodetool : PAUSE_MS.busy;
  return pauseMs + PAUSE_MS.perNode * facts.reports.size;
}

function failed(error: unknown, during?: Waiting): Result {
  // A conflict only means that something was read too early. It is not worth reporting.
  if (isConflict(error)) return { pauseMs: PAUSE_MS.busy };
  const pauseMs = PAUSE_MS.afterError;
  if (error instanceof BlockedError) return { failure: error.waiting, pauseMs };
  const retrying = `Retrying after an error: ${(error as Error).message}`;
  const failure = during
    ? { ...during, message: `${during.message}. ${retrying}` }
    : { reason: 'Failing', message: retrying };
  return { failure, pauseMs };
}

const labelledObjects = {
  labelSelector: OWNER_LABEL,
  wakes: ({ metadata }: KubernetesObject) => [
    `${metadata.namespace}/${metadata.labels?.[OWNER_LABEL]}`,
  ],
};

export function cassandraOperatorWith({ openshift }: Pick<CassandraContext, 'openshift'>) {
  const controller = controllerFor(cassandras, {
    owns: [ordinalSets, services, podDisruptionBudgets],
    watches: [watching(pods, labelledObjects), watching(persistentVolumeClaims, labelledObjects)],
    uses: [
      // These permissions also cover the ledger, the login Secrets and running the node script.
      ...certificateRights,
      may(pods, 'delete'),
      may(persistentVolumeClaims, 'delete'),
      may([pods, 'log'], 'get'),
      may([pods, 'portforward'], 'get', 'create'),
    ],
    reconcile: (cassandra, context) => reconcile({ ...context, cassandra, openshift }),
  });
  return defineOperator({
    name: 'cassandra-operator',
    kinds: [cassandras],
    controllers: [controller],
  });
}

export const cassandraOperator = cassandraOperatorWith({ openshift: false });
