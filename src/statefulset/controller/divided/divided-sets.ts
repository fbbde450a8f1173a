// The multi-cluster sets of one controller. They have their own queue, so that a slow cluster does
// not delay other sets.
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { splitKey, uidOf } from '../../../core/api/meta/object.ts';
import { isAlreadyExists, isConflict } from '../../../core/api/meta/status-error.ts';
import { type AnySet, isDividedSet } from '../../../core/api/ordinal/any-set.ts';
import { contextsOf } from '../../../core/api/ordinal/cluster-assignment.ts';
import { SYNC_FAILED } from '../../../core/api/ordinal/condition-names.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { createController } from '../../../core/client/controller.ts';
import type {
  ClusterObservation,
  ObjectsInCluster,
  UnreachableCluster,
} from '../plan/divided/observation.ts';
import {
  type DividedContext,
  type LinkedClusterAccess,
  DividedSetState,
} from './divided-set-state.ts';
import { reportStatus, type DividedSync } from './multi-cluster-sync.ts';
import { PeerConnections } from './peers.ts';
import { readCluster, combinedVersionOf } from './read-cluster.ts';
import { syncDivided } from './sync-divided.ts';
import type { DividedSets, SharedSyncContext } from './when-needed.ts';

/** The polling interval after a change. It backs off while nothing changes. */
const PAUSE_MIN_MS = 100;
const PAUSE_MAX_MS = 3000;
const PAUSE_FACTOR = 1.5;

export function createDividedSets(
  base: SharedSyncContext,
  reach: LinkedClusterAccess,
): DividedSets {
  const { clock, logger, metrics } = base;
  const memories = new Map<string, DividedSetState>();
  const wakeAll = () => {
    for (const key of memories.keys()) queue.enqueue(key);
  };
  const peers = new PeerConnections({ links: reach.links, clock, onBack: wakeAll });
  const enqueueAfter = (key: string, delayMs: number) => queue.enqueueAfter(key, delayMs);
  const engine = { ...base, ...reach, peers, enqueueAfter };
  const reconcile = async (key: string) => {
    try {
      return await syncKey(key, engine, memories);
    } catch (error) {
      // Retry without back-off, so that the loss of a cluster is detected in time even while syncs
      // keep failing.
      const isRace = isConflict(error) || isAlreadyExists(error);
      logger[isRace ? 'debug' : 'warn']('sync failed', { set: key, error: errorMessage(error) });
      return { requeueAfterMs: memories.get(key)?.pace.pauseMs || PAUSE_MAX_MS };
    }
  };
  const queue = createController({ name: 'divided-ordinalset', reconcile, clock, logger, metrics });
  const unsubscribe = reach.links.subscribe(wakeAll);
  return {
    enqueue: (key) => queue.enqueue(key),
    start: () => queue.start(),
    async stop() {
      unsubscribe();
      const stopped = queue.stop();
      peers.stop();
      await stopped;
      for (const memory of memories.values()) memory.stop();
    },
  };
}

async function syncKey(
  key: string,
  engine: DividedContext,
  memories: Map<string, DividedSetState>,
) {
  const cached = engine.caches.sets.get(splitKey(key));
  let memory = memories.get(key);
  if (!cached || !isDividedSet(cached) || memory?.uid !== uidOf(cached)) {
    memory?.stop();
    memories.delete(key);
    if (!cached || !isDividedSet(cached)) return undefined;
    memories.set(key, (memory = new DividedSetState(cached, engine)));
  }
  memory.justMarked.clear();
  const observation = await look(key, cached, { engine, memory });
  if (!observation) return { requeueAfterMs: PAUSE_MAX_MS };
  const version = combinedVersionOf(observation.seen);
  const longer = Math.min(memory.pace.pauseMs * PAUSE_FACTOR, PAUSE_MAX_MS);
  memory.pace = { version, pauseMs: version === memory.pace.version ? longer : PAUSE_MIN_MS };
  memory.see(observation);
  await syncAndReport({ observation, engine, memory });
  return { requeueAfterMs: memory.pace.pauseMs };
}

/**
 * OS-105: runs a sync, and reports a persistent failure in the status. If the failed sync has
 * already written the status, this write conflicts, and the next sync reports the failure instead.
 */
async function syncAndReport(sync: DividedSync): Promise<void> {
  const { observation, memory } = sync;
  try {
    await syncDivided(sync);
    memory.failure = memory.failures.note(observation.set, undefined);
  } catch (error) {
    if (isConflict(error)) throw error;
    memory.failure = memory.failures.note(observation.set, error) ?? memory.failure;
    const isShown = findCondition(observation.set.status?.conditions, SYNC_FAILED) !== undefined;
    if (memory.failure !== undefined && !isShown) {
      await reportStatus(sync, observation.set.status).catch(() => {});
    }
    throw error;
  }
}

/**
 * Reads the set from all of its clusters. Returns undefined if a cache is stale; that cache's next
 * event requeues the set.
 */
async function look(
  key: string,
  cached: AnySet,
  { engine, memory }: { engine: DividedContext; memory: DividedSetState },
): Promise<ClusterObservation | undefined> {
  const { client, clock, kind, links, peers } = engine;
  const contexts = contextsOf(cached, cached.status?.division);
  const ownNames = contexts.flatMap((context) => links.get(context)?.ownName ?? []);
  const known = cached.status?.division && cached.status.cluster;
  const self = known ?? ownNames.find((name) => contexts.includes(name)) ?? ownNames[0] ?? '';
  const others = contexts.filter((context) => context !== self);
  if (others.filter((context) => peers.isAwaited(context)).length > 0) return undefined;
  const answers = await Promise.all(
    others.map((context) => peers.ask(context, (there) => readCluster(there, key))),
  );
  // Read the local cluster last, so that its data is fresh even if the other clusters were slow to
  // answer.
  const own = await readCluster(client, key);
  if (!own.set || uidOf(own.set) !== memory.uid || !isDividedSet(own.set)) return undefined;
  const set = kind.read(own.set);
  const asked = new Set([self, ...others]);
  if (!contextsOf(set, set.status?.division).every((context) => asked.has(context)))
    return undefined;
  const seen = new Map<string, ObjectsInCluster>([[self, own]]);
  const silent = new Map<string, UnreachableCluster>();
  for (const [at, answer] of answers.entries()) {
    if ('cause' in answer) silent.set(others[at] as string, answer);
    else seen.set(others[at] as string, answer);
  }
  return { self, set, seen, silent, fencedByHook: memory.fencedByHook, nowMs: clock.now() };
}
