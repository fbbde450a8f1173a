// The MongoDB operator. Each reconciliation observes the members, plans one step, carries it out
// and reports the result in the status.
import { setMaxListeners } from 'node:events';
import {
  BlockedError,
  certificateRights,
  connectToPod,
  controllerFor,
  defineOperator,
  ignoring,
  isConditionTrue,
  isControlledBy,
  isNotFound,
  isTerminating,
  limitRanges,
  may,
  ordinalSets,
  persistentVolumeClaims,
  pods,
  refuseForeign,
  resourceQuotas,
  secrets,
  services,
  stopOrStartSets,
  volumeSnapshots,
  waitForRestore,
  watching,
  type JobTimes,
  type KubernetesObject,
  type OrdinalSet,
  type ReconcileContext,
} from 'ordinalset';
import { applyObjects, annotateClaims, syncPodRolesAndReadiness, runAction } from './apply.ts';
import { backUp, backUpStopped } from './backups.ts';
import { syncCertificates } from './certificates.ts';
import { disownSecrets } from './credentials.ts';
import { gaugesOf } from './gauges.ts';
import {
  areMembersUnchanged,
  cachedVersions,
  watchUserSecrets,
  type IdleWatch,
} from './idle-watch.ts';
import { keyWithoutWhitespace, syncMemberKeys } from './member-keys.ts';
import { mongodbs, type MongoDB } from './mongodb-kind.ts';
import { labelsOf, nameOf, namespaceOf, OWNER_LABEL } from './names.ts';
import { observeReplicaSet, podsOfSet, type MongoDBContext } from './observe.ts';
import { primaryOf, type ReconcileStep } from './observed-replica-set.ts';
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

/**
 * The times of an idle watch, as multiples of `idleIntervalMs`. A poll and its timeout together are
 * shorter than that interval, so polling finds a hung member no later than reconciling would.
 */
const IDLE_WATCH = { poll: 0.6, timeout: 0.2, duration: 12 };

/** By the UID of the MongoDB. Each removes itself when it ends. */
type IdleWatches = Map<string | undefined, IdleWatch>;
type Context = ReconcileContext<MongoDB> & Settings;

async function pollOrReconcile(mongodb: MongoDB, context: Context, watches: IdleWatches) {
  const { clock, idleIntervalMs } = context;
  const watch = watches.get(mongodb.metadata.uid);
  const isUnchanged =
    watch?.versions === cachedVersions(mongodb, context) &&
    (await areMembersUnchanged(watch, { clock, timeoutMs: IDLE_WATCH.timeout * idleIntervalMs }));
  if (isUnchanged) return { requeueAfterMs: IDLE_WATCH.poll * idleIntervalMs };
  watch?.end();
  if (isTerminating(mongodb) || context.signal.aborted) return undefined;
  return { requeueAfterMs: await reconcile(mongodb, context, watches) };
}

/** Returns the time until the next call. */
async function reconcile(mongodb: MongoDB, base: Context, watches: IdleWatches): Promise<number> {
  const { clock, busyIntervalMs, idleIntervalMs } = base;
  const versions = cachedVersions(mongodb, base);
  const { signal, end, endAfter } = connectionLifetime(base);
  const context = { ...base, signal };
  endAfter(RECONCILE_TIMEOUT_MS);
  const outcome = await takeStep(mongodb, context).catch((error): ReconcileOutcome => ({
    step: failure(error),
  }));
  const { facts, sessions, step, backup, snapshot } = outcome;
  const isWatched = facts && sessions && isIdle(outcome) && !signal.aborted;
  if (!isWatched) end();

  const status = buildStatus(facts?.mongodb ?? mongodb, outcome, context);
  context.setGauges(gaugesOf(outcome, status.conditions));
  await context.writeStatus(status).catch((error: unknown) => {
    end();
    throw error;
  });
  if (!isWatched || signal.aborted) {
    const waitsForUser = isConditionTrue(status.conditions, 'Stalled') && !step?.action;
    const isBusy = step && !step.isIntended && !waitsForUser;
    return isBusy || isUnderWay(backup) ? busyIntervalMs : idleIntervalMs;
  }
  const { uid } = mongodb.metadata;
  watches.set(uid, { versions, reports: facts.reports, sessions, end });
  signal.addEventListener('abort', () => watches.delete(uid));
  watchUserSecrets(mongodb, context, end);
  const snapshotInMs = (snapshot?.dueMs ?? 0) - clock.now();
  endAfter(
    Math.min(IDLE_WATCH.duration * idleIntervalMs, snapshotInMs > 0 ? snapshotInMs : Infinity),
  );
  return IDLE_WATCH.poll * idleIntervalMs;
}

/** A signal that closes the connections of one reconciliation, at the latest when we stop. */
function connectionLifetime({ clock, signal: stopping }: Context) {
  const connections = new AbortController();
  // Each member and each of the user's Secrets has a connection.
  setMaxListeners(0, connections.signal);
  let timer: { cancel(): void } | undefined;
  const close = (why: string) => {
    timer?.cancel();
    stopping.removeEventListener('abort', end);
    connections.abort(new Error(why));
  };
  const end = () => close('the reconciliation has ended');
  const endAfter = (delayMs: number) => {
    timer?.cancel();
    timer = clock.schedule(delayMs, () => close('timed out'));
  };
  stopping.addEventListener('abort', end);
  return { signal: connections.signal, end, endAfter };
}

const isUnderWay = (backup: ReconcileOutcome['backup']) =>
  typeof backup === 'object' && !backup.needsHelp;

/** A failed snapshot waits for the user, and a new CA for the clients. Both may take weeks. */
function isIdle({ facts, step, backup, certificates }: ReconcileOutcome): boolean {
  const tls = certificates?.state;
  const isTlsSettled = typeof tls !== 'object' || tls.reason === 'ChangingCA';
  // A request that has failed is repeated soon.
  const isBackupSettled =
    typeof backup !== 'object' || (!isUnderWay(backup) && backup.reason !== 'Failing');
  return !step && facts?.unreachable.size === 0 && isTlsSettled && isBackupSettled;
}

async function takeStep(mongodb: MongoDB, context: MongoDBContext): Promise<ReconcileOutcome> {
  await disownSecrets(mongodb, context);
  const set = await readOwnSet(mongodb, context);
  const own = set && isControlledBy(set, mongodb) ? [set] : [];
  const { object, runningSpec, stopped, starting } = await stopOrStartSets(mongodb, own, context);
  if (stopped) {
    const backup =
      stopped.isIntended && (await backUpStopped(object, set, context).catch(backupFailure));
    return { step: stopped, runningSpec, ...backup };
  }
  const outcome = await stepOfRunning(object, set, context).catch((error): ReconcileOutcome => ({
    step: failure(error),
  }));
  return { ...outcome, runningSpec, step: outcome.step ?? starting };
}

const backupFailure = (error: unknown) => ({ backup: failure(error) });

async function stepOfRunning(
  mongodb: MongoDB,
  set: OrdinalSet | undefined,
  context: MongoDBContext,
): Promise<ReconcileOutcome> {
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
  return { facts, sessions, step, backup, snapshot, certificates, variant: applied.variant };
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
  const idleWatches: IdleWatches = new Map();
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
      pollOrReconcile(mongodb, { ...context, ...DEFAULT_SETTINGS, ...settings }, idleWatches),
  });
  return defineOperator({ name: 'mongodb-operator', kinds: [mongodbs], controllers: [controller] });
}

export const mongodbOperator = mongodbOperatorWith({});
