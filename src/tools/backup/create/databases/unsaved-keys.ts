// What a backup does about the keys that a database has only in memory.
import { containerStatusOf } from '../../../../core/api/core/pod/container-status.ts';
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { keyOf, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import { Turns } from '../../../../core/base/turns.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { ownDisksOf } from '../../../catalog/plan/data/data-directories.ts';
import { type DatabaseContainer } from '../../../catalog/plan/data/servers.ts';
import { podWorkloadOf } from '../../../catalog/plan/data/workload.ts';
import { savingServersOf } from '../../../databases/databases.ts';
import { type SaveOutcome, type SaveRequest, type SaveResult } from '../../../databases/save.ts';
import type { LeftOutItem } from '../../format/backup-format.ts';
import { excludedPaths } from '../../format/exclusions.ts';
import { missingData } from '../../format/partial.ts';
import { EXCLUDE_ANNOTATION } from '../../plan/excluded-claims.ts';
import type { PodWithClaims } from './empty-volumes.ts';
import { exitCodesDuring } from './watch-exits.ts';

export interface RunningPod extends PodWithClaims {
  /** A hook runs in the pod before its volumes are read. */
  readonly hasHook: boolean;
  /** Looks at the PVCs without the container's help. */
  hasFile(name: string, claims: readonly PersistentVolumeClaim[]): Promise<boolean>;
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

const BY_STOP = 'It also saves them if the backup stops its pod, as with --without-snapshots';
const FOR_A_CACHE = `If it is a cache, give the PVC the annotation ${EXCLUDE_ANNOTATION}=true`;

export class UnsavedKeys {
  readonly #cluster: OpenCluster;
  readonly #work: OperationContext;
  /** The last result for each container. */
  readonly #servers = new Map<string, SavedServer>();
  /** The UIDs of pods. A later look finds nothing to save, but the earlier dump is not flushed. */
  readonly #unflushed = new Set<string>();
  /** A save may double a server's memory, and the servers of several namespaces share nodes. */
  readonly #saves = new Turns();

  constructor(cluster: OpenCluster, work: OperationContext) {
    this.#cluster = cluster;
    this.#work = work;
  }

  /** Saves one server at a time. Returns false if a stop of the pod may lose keys. */
  async save(running: RunningPod): Promise<boolean> {
    const { pod } = running;
    let isSaved = true;
    for (const { save, ...found } of savingServersOf(pod.spec)) {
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
      const saved = isFinal
        ? earlier!
        : await this.#saves.alone(() => this.#saveServer(save, server, { ...running, claims }));
      this.#servers.set(key, saved);
      isSaved &&= saved.missing.length === 0 || saved.needsStop;
    }
    return isSaved;
  }

  async #saveServer(
    save: (request: SaveRequest) => Promise<SaveResult[]>,
    server: DatabaseContainer,
    running: RunningPod,
  ): Promise<SavedServer> {
    const { pod, claims, title, hasHook } = running;
    const { signal, warn } = this.#work;
    const timeoutMs = timeoutOf(this.#work);
    const request = { cluster: this.#cluster, pod, server, claims, hasHook, signal, timeoutMs };
    const hasFile = (name: string) => running.hasFile(name, claims);
    const results = await save({ ...request, hasFile, excludedPathsOf: excludedPaths });
    if (results.some(({ needsFlush }) => needsFlush)) this.#unflushed.add(uidOf(pod));
    const outcomes = results.map(({ outcome }) => outcome);
    const { name, persistence } = server.database;
    const cache = outcomes.find((outcome) => outcome.is === 'cache');
    const warns = cache !== undefined && !hasHook;
    if (warns)
      warn(
        `warning: ${name} in ${title} ${cache.cause}, so the backup lacks the keys that were written since its last save. ${persistence?.advice} ${FOR_A_CACHE}`,
      );
    const lacking = results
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

  #of(pods: readonly Pod[]): SavedServer[] {
    const uids = new Set(pods.map(uidOf));
    return [...this.#servers.values()].filter(({ pod }) => uids.has(uidOf(pod)));
  }
}

function missingItemsOf(
  { outcome, savesOnStop }: SaveResult,
  { database }: DatabaseContainer,
  { pod, claims, isAccepted }: RunningPod,
): LeftOutItem[] {
  const subject = `${database.name} in pod ${nameOf(pod)}`;
  if (outcome.is === 'elsewhere' && !isAccepted) {
    const reason = `the database is not in the backup, because ${subject} saves its keys outside its PVCs. ${outcome.hint}. Take a dump first, then mount the PVC there, and load the dump. ${FOR_A_CACHE}`;
    return claims.map((claim) => missingData.database(keyOf(claim), reason));
  }
  if (outcome.is !== 'unasked' && outcome.is !== 'unsaved') return [];
  const failure = outcome.is === 'unasked' ? 'could not be asked to save' : 'has not saved';
  const remedies = [outcome.remedy, ...(savesOnStop ? [BY_STOP] : []), FOR_A_CACHE];
  const reason = `${subject} ${failure} the keys in its memory, because ${outcome.cause}. ${remedies.join('. ')}`;
  return claims.map((claim) => missingData.writes(keyOf(claim), reason));
}
