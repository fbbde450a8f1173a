// The MongoDB operator. Each reconciliation observes the members, plans one step, carries it out
// and reports the result in the status.
import { BlockedError, connectToPod, controllerFor, defineOperator, ignoring } from 'ordinalset';
import {
  isNotFound,
  isTerminating,
  may,
  refuseForeign,
  waitForRestore,
  watching,
} from 'ordinalset';
import {
  certificateRights,
  limitRanges,
  ordinalSets,
  persistentVolumeClaims,
  pods,
} from 'ordinalset';
import { resourceQuotas, secrets, services, volumeSnapshots } from 'ordinalset';
import type { JobTimes, KubernetesObject, ReconcileContext } from 'ordinalset';
import { applyObjects, annotateClaims, syncPodRolesAndReadiness, runAction } from './apply.ts';
import { backUp } from './backups.ts';
import { syncCertificates } from './certificates.ts';
import { disownSecrets } from './credentials.ts';
import { primaryOf, type ReconcileStep } from './facts.ts';
import { gaugesOf } from './gauges.ts';
import { keyWithoutWhitespace, syncMemberKeys } from './member-keys.ts';
import { mongodbs, type MongoDB } from './mongodb-kind.ts';
import { labelsOf, nameOf, namespaceOf, OWNER_LABEL } from './names.ts';
import { observeReplicaSet, podsOfSet, type MongoDBContext } from './observe.ts';
import { plan } from './plan.ts';
import { planTls } from './pod-stage.ts';
import { buildStatus, type ReconcileOutcome } from './status.ts';
import { syncUsers } from './users.ts';
import { resetStatusAfterRestore } from './volumes.ts';

/**
 * Default settings, which tests override. The operator polls at these intervals, because MongoDB
 * offers no way to watch for elections.
 */
const DEFAULT_SETTINGS = {
  connect: connectToPod,
  busyIntervalMs: 1000,
  idleIntervalMs: 5000,
  reportTimeoutMs: 5000,
  divergedAfterMs: 30_000,
  openshift: false,
};
type Settings = typeof DEFAULT_SETTINGS;

/** After this time, the connections of a reconciliation are closed whatever they wait for. */
const RECONCILE_TIMEOUT_MS = 60_000;

async function reconcile(mongodb: MongoDB, base: ReconcileContext<MongoDB>, settings: Settings) {
  if (isTerminating(mongodb)) return undefined;
  const connections = new AbortController();
  const timer = base.clock.schedule(RECONCILE_TIMEOUT_MS, () =>
    connections.abort(new Error('timed out')),
  );
  const signal = AbortSignal.any([base.signal, connections.signal]);
  const context = { ...base, ...settings, signal };

  const outcome = await takeStep(mongodb, context).catch((error): ReconcileOutcome => ({
    step: failure(error),
  }));
  timer.cancel();
  connections.abort(new Error('the reconciliation has ended'));

  const status = buildStatus(outcome.facts?.mongodb ?? mongodb, outcome, context);
  context.setGauges(gaugesOf(outcome, status.conditions));
  await context.writeStatus(status);
  const isBusy = outcome.step !== undefined || typeof outcome.backup === 'object';
  return { requeueAfterMs: isBusy ? settings.busyIntervalMs : settings.idleIntervalMs };
}

async function takeStep(mongodb: MongoDB, context: MongoDBContext): Promise<ReconcileOutcome> {
  await disownSecrets(mongodb, context);
  const set = await readOwnSet(mongodb, context);
  const known = {
    mongodb: resetStatusAfterRestore(mongodb, set),
    set,
    pods: podsOfSet(set, context),
  };
  waitForRestore(known.pods.values());
  const keyfile = await syncMemberKeys(known, context);
  const [key = ''] = keyfile.keys;
  const { facts: observed, sessions } = await observeReplicaSet(
    known,
    keyfile.keys.map(keyWithoutWhitespace),
    context,
  );

  await syncPodRolesAndReadiness(observed, context);
  await annotateClaims(observed, context);
  const certificates = await syncCertificates(observed, sessions, context);
  const { tlsMode, wait } = planTls(observed, certificates, context.clock.now());
  if (wait && !set) return { facts: observed, step: wait, certificates };
  const applied = await applyObjects(
    observed,
    { tlsMode, keyfileRevision: keyfile.revision },
    context,
  );

  // Plan with the OrdinalSet that was just applied, so that a pending update is not mistaken for a
  // finished one.
  const facts = { ...observed, set: applied.set };
  let step: ReconcileStep | undefined = plan(facts) ?? wait ?? keyfile.wait;
  const primary = primaryOf(facts);
  const runOnPrimary = primary && sessions.get(primary.ordinal);
  try {
    if (step?.action) await runAction(facts, step.action, sessions);
    else if (runOnPrimary) await syncUsers({ mongodb, key, runOnPrimary }, context);
  } catch (error) {
    step = failure(error, step);
  }
  let snapshot: JobTimes | undefined;
  const onTimes = (times: JobTimes) => (snapshot = times);
  const backup = await backUp(facts, { sessions, onTimes }, context).catch((error) =>
    failure(error),
  );
  return { facts, step, backup, snapshot, certificates, variant: applied.variant };
}

/** The set records which members may run, so it is read from the API server and not the cache. */
async function readOwnSet(mongodb: MongoDB, context: MongoDBContext) {
  const name = { namespace: namespaceOf(mongodb), name: nameOf(mongodb) };
  const ownership = { owner: mongodb, labels: labelsOf(mongodb) };
  const set = await context.client.resource(ordinalSets).get(name).catch(ignoring(isNotFound));
  refuseForeign(set, ownership);
  refuseForeign(context.cached(services).get(name), ownership);
  return set;
}

function failure(error: unknown, during?: ReconcileStep): ReconcileStep {
  if (error instanceof BlockedError) return error.waiting;
  // A transient error must not replace a status message that tells the user what to do.
  if (during?.isStalled) return during;
  const cause = (error as Error).message;
  const message = during ? `${during.message}: ${cause}` : cause;
  return { reason: 'Failing', message, needsHelp: true };
}

const labelledObjects = {
  labelSelector: OWNER_LABEL,
  wakes: ({ metadata }: KubernetesObject) => [
    `${metadata.namespace}/${metadata.labels?.[OWNER_LABEL]}`,
  ],
};

export function mongodbOperatorWith(settings: Partial<Settings>) {
  const controller = controllerFor(mongodbs, {
    owns: [ordinalSets, services],
    watches: [watching(pods, labelledObjects), watching(secrets, labelledObjects)],
    uses: [
      // These permissions also cover the password Secrets and the primary's pod label.
      ...certificateRights,
      may([pods, 'status'], 'patch'),
      may([pods, 'portforward'], 'get', 'create'),
      may(persistentVolumeClaims, 'get', 'list', 'patch'),
      may(volumeSnapshots, 'list', 'create', 'delete'),
      may(limitRanges, 'list'),
      may(resourceQuotas, 'list'),
    ],
    reconcile: (mongodb, context) =>
      reconcile(mongodb, context, { ...DEFAULT_SETTINGS, ...settings }),
  });
  return defineOperator({ name: 'mongodb-operator', kinds: [mongodbs], controllers: [controller] });
}

export const mongodbOperator = mongodbOperatorWith({});
