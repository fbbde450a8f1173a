// What a backup does about the keys that Redis and its relatives have only in memory.
import type { PersistentVolumeClaim, Pod, PodSpec } from '../../../../core/api/generated/types.ts';
import {
  isTerminating,
  keyOf,
  nameOf,
  namespacedName,
  uidOf,
} from '../../../../core/api/meta/object.ts';
import { pods as podResource } from '../../../../core/api/resources.ts';
import { sleep, systemClock } from '../../../../core/base/clock.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { databaseOf } from '../../../catalog/plan/catalog.ts';
import { ownDisksOf } from '../../../catalog/plan/data/data-directories.ts';
import {
  keepsWritesInMemory,
  mustHaveFiles,
  neverSaves,
} from '../../../catalog/plan/data/persistence.ts';
import {
  serversOfPod,
  type DatabaseContainer,
  type Server,
} from '../../../catalog/plan/data/servers.ts';
import { podWorkloadOf } from '../../../catalog/plan/data/workload.ts';
import type { SaveOutcome } from '../../../databases/redis/decide-save.ts';
import { saveKeys, type SaveResult } from '../../../databases/redis/save-keys.ts';
import { containerStatusOf } from '../../../stops/plan/lost-data.ts';
import type { LeftOutItem } from '../../format/backup-format.ts';
import { missingData } from '../../format/partial.ts';
import { EXCLUDE_ANNOTATION } from '../../plan/excluded-claims.ts';
import type { PodWithClaims } from './empty-volumes.ts';
import { exitCodesDuring } from './watch-exits.ts';

export interface RunningPod extends PodWithClaims {
  /** A hook runs in the pod before its volumes are read. */
  readonly hasHook: boolean;
  /** Looks at the PVCs without the container's help. */
  hasAppendOnlyFile(claims: readonly PersistentVolumeClaim[]): Promise<boolean>;
}

interface SavedServer {
  readonly pod: Pod;
  readonly server: DatabaseContainer;
  readonly results: readonly SaveResult[];
  readonly missing: readonly LeftOutItem[];
  /** What is missing, it would save if it were stopped. */
  readonly needsStop: boolean;
  /** The PVCs that `missing` is about. */
  readonly claims: readonly PersistentVolumeClaim[];
  /** It has keys, and saves none when it stops. */
  readonly forgetsKeys: boolean;
  /** An empty PVC is no surprise: the server has no keys, or the backup has said what it lacks. */
  readonly explainsEmptiness: boolean;
}

const DEFAULT_GRACE_SECONDS = 30;
const BY_STOP = 'It also saves them if the backup stops its pod, as with --without-snapshots';
const FOR_A_CACHE = `If it is a cache, give the PVC the annotation ${EXCLUDE_ANNOTATION}=true`;

/**
 * A script may start the server beside a Sentinel or a client, so each container of such an image
 * is looked at. Its processes show whether it has a server.
 */
export function redisContainersOf(spec: Partial<PodSpec> = {}): Server[] {
  const servers = serversOfPod(spec);
  const others = (spec.containers ?? []).flatMap((container): Server[] => {
    const database = databaseOf(container);
    const isServer = servers.some((server) => server.container === container);
    return database && !isServer ? [{ container, database, recognizedBy: 'image' }] : [];
  });
  return [...servers, ...others].filter(({ database }) => database.persistence);
}

export class UnsavedKeys {
  readonly #cluster: OpenCluster;
  readonly #work: OperationContext;
  /** The last result for each container. */
  readonly #servers = new Map<string, SavedServer>();
  /** The UIDs of pods. A later look finds nothing to save, but the earlier dump is not flushed. */
  readonly #unflushed = new Set<string>();

  constructor(cluster: OpenCluster, work: OperationContext) {
    this.#cluster = cluster;
    this.#work = work;
  }

  /** Saves one server at a time. Returns false if a stop of the pod may lose keys. */
  async save(running: RunningPod): Promise<boolean> {
    const { pod } = running;
    let isSaved = true;
    for (const found of redisContainersOf(pod.spec)) {
      const server = { ...found, workload: podWorkloadOf(pod), application: running.known };
      const own = ownDisksOf(server).flatMap((disk) => disk.claims);
      const claims = running.claims.filter((claim) => own.includes(nameOf(claim)));
      const isRunning = containerStatusOf(pod, server.container)?.state?.running !== undefined;
      if (!isRunning || claims.length === 0) continue;
      const key = `${keyOf(pod)} ${server.container.name} ${claims.map(nameOf).join()}`;
      const earlier = this.#servers.get(key);
      // Another attempt would only wait, or fail, once more.
      const isFinal =
        earlier?.results.some(({ outcome }) => outcome.is === 'unsaved') &&
        uidOf(earlier.pod) === uidOf(pod);
      const saved = isFinal ? earlier! : await this.#saveServer(server, { ...running, claims });
      this.#servers.set(key, saved);
      isSaved &&= saved.missing.length === 0 || saved.needsStop;
    }
    return isSaved;
  }

  async #saveServer(server: DatabaseContainer, running: RunningPod): Promise<SavedServer> {
    const { pod, claims, title, hasHook } = running;
    const { signal, warn } = this.#work;
    const timeoutMs = timeoutOf(this.#work);
    const request = { cluster: this.#cluster, pod, server, claims, signal, timeoutMs };
    const results = await saveKeys(request);
    if (results.some(({ needsFlush }) => needsFlush)) this.#unflushed.add(uidOf(pod));
    const outcomes: SaveOutcome[] = [];
    for (const { outcome } of results)
      outcomes.push(outcome.is === 'unasked' ? await excused(outcome, server, running) : outcome);
    const { name, persistence } = server.database;
    const warns = outcomes.some(({ is }) => is === 'cache') && !hasHook;
    if (warns)
      warn(
        `warning: ${name} in ${title} has its append-only file turned off, and no save points, so the backup lacks the keys that were written since its last save. ${persistence?.advice} ${FOR_A_CACHE}`,
      );
    const lacking = outcomes
      .map((outcome, at) => ({ outcome, savesOnStop: results[at]!.savesOnStop === true }))
      .map((result) => ({ ...result, items: missingItemsOf(result, server, running) }))
      .filter(({ items }) => items.length > 0);
    const missing = lacking.flatMap(({ items }) => items);
    const needsStop = lacking.length > 0 && lacking.every(({ savesOnStop }) => savesOnStop);
    const isExplained = ({ is }: SaveOutcome) => is === 'stored' || is === 'unsaved';
    const explainsEmptiness = warns || outcomes.some(isExplained);
    const forgetsKeys = outcomes.some((outcome) => outcome.is === 'cache' && outcome.hasKeys);
    return { pod, server, results, missing, needsStop, claims, forgetsKeys, explainsEmptiness };
  }

  get missing(): LeftOutItem[] {
    return [...this.#servers.values()].flatMap(({ missing }) => missing);
  }

  explainsEmptiness(pod: Pod): boolean {
    return this.#of([pod]).some(({ explainsEmptiness }) => explainsEmptiness);
  }

  /** Whether a server of the pod was made to save, and has not flushed the rename of its dump. */
  needsFlush(pod: Pod): boolean {
    return this.#unflushed.has(uidOf(pod));
  }

  /** Whether a server of these pods cannot be made to save, but saves when it is stopped. */
  needsStop(pods: readonly Pod[]): boolean {
    return this.#of(pods).some(({ needsStop }) => needsStop);
  }

  /** Runs `stop`. Only then does the backup have the keys of the servers that need a stop. */
  async saveByStop(pods: readonly Pod[], stop: () => Promise<void>): Promise<void> {
    const uids = new Set(pods.map(uidOf));
    const due = [...this.#servers].filter(([, one]) => one.needsStop && uids.has(uidOf(one.pod)));
    const containers = due.map(([, { pod, server }]) => ({ pod, container: server.container }));
    const exitCodes = await exitCodesDuring(this.#cluster.client, containers, stop);
    for (const [at, [key, saved]] of due.entries()) {
      const { pod, server, claims } = saved;
      const reason = `${server.database.name} in pod ${nameOf(pod)} has exited with code ${exitCodes[at]} when it was stopped, so it may not have saved the keys in its memory. Raise its terminationGracePeriodSeconds, and check that its volume has room for a second dump`;
      const unsaved = exitCodes[at] ? claims : [];
      const missing = unsaved.map((claim) => missingData.writes(keyOf(claim), reason));
      this.#servers.set(key, { ...saved, missing, needsStop: false });
    }
  }

  /** Whether a stop of these pods would erase the keys of a server without save points. */
  forgetsKeys(pods: readonly Pod[]): boolean {
    return this.#of(pods).some(({ forgetsKeys }) => forgetsKeys);
  }

  /** Whether a server of these pods may be killed without the save with which it usually stops. */
  mayMissSignal(pods: readonly Pod[]): boolean {
    return this.#of(pods).some(({ results }) => results.some(({ shutDown }) => shutDown));
  }

  /**
   * Call it when the pods are evicted. A server that still runs late in the grace period has missed
   * the signal, and is told to stop. It never fails, and ends when `stopped` is aborted.
   */
  async shutDownLate(pods: readonly Pod[], stopped: AbortSignal): Promise<void> {
    const api = this.#cluster.client.resource(podResource);
    const watch = async ({ pod, server, results }: SavedServer) => {
      if (!results.some(({ shutDown }) => shutDown)) return;
      const graceSeconds = pod.spec?.terminationGracePeriodSeconds ?? DEFAULT_GRACE_SECONDS;
      // A preStop hook may need the server for a failover.
      const share = server.container.lifecycle?.preStop ? 0.8 : 0.5;
      for (let live = pod; !isTerminating(live);) {
        await sleep(systemClock, 1000 * share * Math.max(graceSeconds, 1), stopped);
        live = await api.get(namespacedName(pod));
        if (uidOf(live) !== uidOf(pod)) return;
      }
      for (const { shutDown } of results) await shutDown?.(stopped);
    };
    await Promise.allSettled(this.#of(pods).map(watch));
  }

  #of(pods: readonly Pod[]): SavedServer[] {
    const uids = new Set(pods.map(uidOf));
    return [...this.#servers.values()].filter(({ pod }) => uids.has(uidOf(pod)));
  }
}

/** A server that cannot be asked needs no save if something else shows that. */
async function excused(
  outcome: SaveOutcome,
  server: DatabaseContainer,
  running: RunningPod,
): Promise<SaveOutcome> {
  const skipped = { is: 'skipped' } as const;
  // Other programs use the port, the directory and the image of Redis too.
  const isLikely = serversOfPod(server.workload.pod).some(
    ({ container, recognizedBy }) =>
      container === server.container && (recognizedBy === 'image' || recognizedBy === 'command'),
  );
  if (!isLikely && outcome.is === 'unasked' && outcome.isUnseen) return skipped;
  if (mustHaveFiles(server) || running.hasHook) return skipped;
  if (neverSaves(server))
    return keepsWritesInMemory(server) ? { is: 'cache', hasKeys: true } : skipped;
  // The file stays on the volume after the option has been turned off.
  const hasFile = !keepsWritesInMemory(server) && (await running.hasAppendOnlyFile(running.claims));
  return hasFile ? skipped : outcome;
}

function missingItemsOf(
  { outcome, savesOnStop }: SaveResult,
  { database }: DatabaseContainer,
  { pod, claims, isAccepted }: RunningPod,
): LeftOutItem[] {
  const subject = `${database.name} in pod ${nameOf(pod)}`;
  if (outcome.is === 'elsewhere' && !isAccepted) {
    const reason = `the database is not in the backup, because ${subject} saves its keys outside its PVCs. The query \`CONFIG GET dir\` shows where. Take a dump first, then mount the PVC there, and load the dump. ${FOR_A_CACHE}`;
    return claims.map((claim) => missingData.database(keyOf(claim), reason));
  }
  if (outcome.is !== 'unasked' && outcome.is !== 'unsaved') return [];
  const failure = outcome.is === 'unasked' ? 'could not be asked to save' : 'has not saved';
  const remedies = [outcome.remedy, ...(savesOnStop ? [BY_STOP] : []), FOR_A_CACHE];
  const reason = `${subject} ${failure} the keys in its memory, because ${outcome.cause}. ${remedies.join('. ')}`;
  return claims.map((claim) => missingData.writes(keyOf(claim), reason));
}
