// The StatefulSet controller: its caches, its queue and its workers.
import type {
  CustomResourceDefinition,
  PersistentVolumeClaim,
  Pod,
} from '../../core/api/generated/types.ts';
import { keyOf, uidOf } from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import type { Clock } from '../../core/base/clock.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import type { ControllerContext } from '../../core/client/controller-context.ts';
import { createController } from '../../core/client/controller.ts';
import { createEventRecorder } from '../../core/client/event-recorder.ts';
import { WriteLog } from '../../core/workload/write-log.ts';
import type { CacheScope } from './cache-scope.ts';
import { DefinitionCheck } from './definition-check.ts';
import { lazyDividedSets, type LoadDivided } from './divided/when-needed.ts';
import { LostPods, type LostPodsOptions } from './fencing/lost-pods.ts';
import { CordonedNodes } from './leader/cordoned-nodes.ts';
import { LeaderTracker } from './leader/last-leaders.ts';
import { HookRunner } from './membership/hook-runner.ts';
import { TerminationTimes } from './membership/termination-times.ts';
import { reproducesRevisionData, revisionDecider } from './plan/revisions.ts';
import type { EngineOptions, Plan, Snapshot, Wait } from './plan/snapshot.ts';
import { cacheRevisionDecisions } from './rollout/revision-memory.ts';
import { createSetCaches, type TrackedCache } from './set-caches.ts';
import { type SetKind, STATEFUL_SETS } from './set-kind.ts';
import { subscribeTriggers } from './set-triggers.ts';
import { createSetMetrics, publishOrdinalSetMetrics } from './status/set-metrics.ts';
import { StatusThrottle } from './status/status-throttle.ts';
import { SyncFailures } from './status/sync-failures.ts';
import type { SyncContext } from './sync-context.ts';
import { syncSet } from './sync-set.ts';
import { UnlabelledDependents } from './unlabelled-dependents.ts';
import { ClaimNameConflicts } from './volumes/claim-names.ts';
import { LostVolumes } from './volumes/lost-volumes.ts';
import { VolumeWatcher, type VolumeWatcherOptions } from './volumes/volume-watcher.ts';
import { WaitIndex } from './wait-index.ts';

export interface StatefulSetControllerOptions extends EngineOptions {
  /** Sets synced at once; default 20 (SS-806). */
  readonly workers?: number;
  /**
   * The minimum milliseconds between status writes that change only counts, while a set's pods are
   * being created or deleted (SS-549). The default is 100, and the interval grows when many sets
   * are busy. With 0, every change is written.
   */
  readonly statusPeriodMs?: number;
  /** Called for every decision before it is carried out: for audits of the controller. */
  readonly onPlan?: (snapshot: Snapshot, plan: Plan) => void;
  /**
   * Loads the support for multi-cluster sets when the first one appears. If this is absent, such
   * sets are rejected.
   */
  readonly loadDivided?: LoadDivided | undefined;
  /** What the caches receive and keep. Default: `shared`. */
  readonly cacheScope?: CacheScope;
  /** The CRD of this build. If it is given, the controller reports an older one in the cluster. */
  readonly expectedDefinition?: CustomResourceDefinition;
}

/**
 * The default number of workers. It is more than upstream's 5, because a sync mostly waits for the
 * API and writes are batched.
 */
const SYNCS_AT_ONCE = 20;
/**
 * The default for `statusPeriodMs`. It is longer than one write takes, but shorter than a container
 * takes to start.
 */
const STATUS_PERIOD_MS = 100;
/**
 * OS-105: the longest retry back-off. It is short because no event tells the controller that a
 * quota or a policy has stopped rejecting a pod.
 */
const RETRY_MS_MAX = 30_000;

export interface StatefulSetController extends Runnable {
  /** What the set of `namespace/name` waits for since its last sync. */
  waits(key: string): readonly Wait[];
}

export function createStatefulSetController(
  context: ControllerContext,
  options: StatefulSetControllerOptions,
  kind: SetKind = STATEFUL_SETS,
): StatefulSetController {
  const { client, clock, random, logger, metrics } = context;
  const caches = createSetCaches(context.informers, kind, options.cacheScope);
  const { forget, ...remembered } = createMemory(clock, options);
  const { writes } = remembered;
  const name = kind.resource.singular;
  const component = `${name}-controller`;
  const recorder = createEventRecorder({ client, clock, random, logger, component });
  const waits = new WaitIndex();
  const figures = createSetMetrics(metrics);
  if (metrics && name === 'ordinalset') publishOrdinalSetMetrics(metrics, kind, caches.sets);
  const { comparesRebuilt = true } = options;
  const decide = cacheRevisionDecisions(
    revisionDecider(comparesRebuilt ? reproducesRevisionData : () => false),
  );
  const onPlan = (snapshot: Snapshot, plan: Plan) => {
    waits.set(keyOf(snapshot.set), plan.waits);
    figures.planned(snapshot.set, plan);
    options.onPlan?.(snapshot, plan);
  };
  const onStale = (cache: TrackedCache) => figures.skipped(cache);
  const onGone = (key: string) => {
    forget(key);
    waits.delete(key);
    figures.gone(key);
    beside.volumes.forget(key);
    claimNames.forget(key);
    checks.unlabelled?.forget(key);
  };
  const effects = { client, clock, logger, recorder };
  const enqueueAfter = (key: string, delayMs: number) => controller.enqueueAfter(key, delayMs);
  const beside = workersOf(kind, { ...effects, writes, claims: caches.claims, enqueueAfter });
  const nodes = new CordonedNodes(context, { sets: caches.sets, enqueueAfter });
  const claimNames = new ClaimNameConflicts({ client, sets: caches.sets });
  const checks = checksOf(options, { ...effects, caches, enqueueAfter });
  const tools = { ...context, ...effects, ...checks };
  const engine = { ...tools, kind, options, decide, caches, claimNames, onPlan };
  const divided = lazyDividedSets(engine, options.loadDivided);
  const told = { onStale, onGone, onDivided: divided.take };
  const sync = { ...engine, ...beside, ...remembered, ...told, nodes };
  const controller = createController({
    name,
    reconcile: (key) => reconcile(key, sync),
    retryMsMax: kind === STATEFUL_SETS ? undefined : RETRY_MS_MAX,
    informers: Object.values(caches.informers),
    workers: options.workers ?? SYNCS_AT_ONCE,
    clock,
    logger,
    metrics,
  });
  const unsubscribe = subscribeTriggers(controller, caches, waits);
  unsubscribe.push(...(checks.unlabelled?.subscribe() ?? []));
  return {
    waits: (key) => waits.of(key),
    async start() {
      for (const part of [recorder, checks.definition, controller]) await part?.start();
    },
    async stop() {
      for (const stop of unsubscribe) stop();
      beside.hooks.stop();
      beside.volumes.stop();
      for (const part of [controller, checks.definition, nodes, divided, recorder])
        await part?.stop();
    },
  };
}

async function reconcile(key: string, context: SyncContext & ReturnType<typeof checksOf>) {
  try {
    return await syncSet(key, context);
  } catch (error) {
    context.unlabelled?.noteFailure(key, error);
    throw error;
  }
}

/** What a controller checks when it runs as a program of its own, on somebody else's cluster. */
function checksOf(
  { cacheScope, expectedDefinition: expected }: StatefulSetControllerOptions,
  {
    caches,
    enqueueAfter,
    ...tools
  }: LostPodsOptions & Pick<SyncContext, 'caches' | 'logger' | 'recorder'>,
) {
  const onChange = () => caches.sets.list().forEach((set) => enqueueAfter(keyOf(set), 0));
  const isSelective = cacheScope === 'ordinalsets';
  return {
    unlabelled: isSelective ? new UnlabelledDependents(tools.client, caches) : undefined,
    definition: expected && new DefinitionCheck({ ...tools, expected, onChange }),
  };
}

/** The controller's in-memory state between syncs. All of it may be lost at any time. */
function createMemory(clock: Clock, { statusPeriodMs }: StatefulSetControllerOptions) {
  const parts = {
    writes: new WriteLog<TrackedCache>(),
    statusPace: new StatusThrottle(statusPeriodMs ?? STATUS_PERIOD_MS),
    failures: new SyncFailures(clock),
    endingPods: new TerminationTimes(),
    lastLeaders: new LeaderTracker(),
    lostVolumes: new LostVolumes(),
  };
  const forget = (key: string) => {
    for (const part of Object.values(parts)) part.forget(key);
  };
  return { ...parts, forget };
}

interface BesideContext extends LostPodsOptions, Pick<VolumeWatcherOptions, 'claims'> {
  readonly writes: WriteLog<TrackedCache>;
}

/** Creates the background workers for tasks that are too slow for a sync. */
function workersOf({ runInPod, measureVolumes }: SetKind, { writes, ...context }: BesideContext) {
  const record =
    (cache: 'pods' | 'claims') => (set: AnySet, written: Pod | PersistentVolumeClaim) =>
      writes.record({ key: keyOf(set), uid: uidOf(set) }, cache, written);
  return {
    hooks: new HookRunner({ ...context, runInPod, onMarked: record('pods') }),
    lostPods: new LostPods(context),
    volumes: new VolumeWatcher({ ...context, runInPod, measureVolumes, onGrown: record('claims') }),
  };
}
