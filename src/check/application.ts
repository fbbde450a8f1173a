// The checked application in one cluster: reads its objects, and waits until it is ready.
import type { Pod } from '../api/generated/types.ts';
import {
  controllerOf,
  keyOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../api/meta/object.ts';
import { ignoring, isNotFound } from '../api/meta/status-error.ts';
import { ordinalSets, type AnySet } from '../api/ordinal/any-set.ts';
import { jobs } from '../api/other-resources.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import * as resources from '../api/resources.ts';
import { sleep, steadyMs, systemClock } from '../base/clock.ts';
import { parseTime } from '../base/pure/time.ts';
import type { Client } from '../client/client.ts';
import { KindFinder } from '../client/kind-finder.ts';
import { explanationText } from '../explain/explanation-text.ts';
import { why } from '../explain/why.ts';
import type { CheckedCluster } from './checked-cluster.ts';
import {
  allMembers,
  declaredStartMs,
  fingerprintOf,
  isServing,
  isStuck,
  whatIsNotReady,
  type ApplicationState,
  type Owner,
} from './plan/application-state.ts';

/** The kinds of which an application consists. Those that create others come first. */
export const APPLICATION_KINDS = [
  resources.statefulSets,
  ordinalSets,
  resources.deployments,
  jobs,
  resources.podDisruptionBudgets,
  resources.services,
  resources.persistentVolumeClaims,
  resources.configMaps,
  resources.secrets,
  resources.endpoints,
  resources.leases,
] as unknown as readonly ResourceDefinition[];

export const POLL_MS = 150;
const POLL_MS_MAX = 750;
/** The longest grace period that is waited for. */
export const GRACE_MS_MAX = 300_000;
/** How long pods may fail again and again before a first start is given up. */
const STUCK_MS_MAX = 20_000;
/** The limit of a wait in which members keep being replaced, or an image is being pulled. */
const WAIT_MS_MAX = 1_800_000;

export interface ReadyWait {
  /** The limit, counted from the last time that another pod became ready. */
  readonly timeoutMs: number;
  /** How long it must stay ready. A container without a probe is ready before it can fail. */
  readonly settleMs: number;
  /** Ends early if nothing is starting, and allows for image pulls and the pods' own probes. */
  readonly isFirstStart?: boolean;
  readonly needsSets?: boolean;
}

/** Each poll lists several kinds, so a wait in which nothing changes polls less often. */
export const pauseAfter = (waitedMs: number): number =>
  Math.min(Math.max(waitedMs / 4, POLL_MS), POLL_MS_MAX);

const identityOf = (object: KubernetesObject) => `${object.kind}/${keyOf(object)}`;

export class Application {
  readonly cluster: CheckedCluster;
  readonly client: Client;
  readonly #signal: AbortSignal;
  /** The objects that existed before the application was installed. */
  readonly #foreign: ReadonlySet<string>;
  readonly #kinds: KindFinder;

  constructor(cluster: CheckedCluster, signal: AbortSignal, foreign: ReadonlySet<string>) {
    this.cluster = cluster;
    this.client = cluster.client;
    this.#signal = signal;
    this.#foreign = foreign;
    this.#kinds = new KindFinder(cluster.client);
  }

  /** The same application in a copy of its cluster. */
  in(cluster: CheckedCluster): Application {
    return new Application(cluster, this.#signal, this.#foreign);
  }

  /** An application that consists of whatever is created from now on. */
  async next(): Promise<Application> {
    const lists = await Promise.all(APPLICATION_KINDS.map((kind) => this.list(kind)));
    return new Application(this.cluster, this.#signal, new Set(lists.flat().map(identityOf)));
  }

  async list<T extends KubernetesObject>(kind: ResourceDefinition<T>): Promise<T[]> {
    const list = await this.client.resource(kind).list().catch(ignoring(isNotFound));
    return (list?.items ?? []).filter((object) => !this.#foreign.has(identityOf(object)));
  }

  async read(): Promise<ApplicationState> {
    // Sets are read first, so that a status is never newer than the pods.
    const lists = await Promise.all([this.list(resources.statefulSets), this.list(ordinalSets)]);
    const sets: AnySet[] = lists.flat();
    const [owners, deployments, ownJobs, pods] = await Promise.all([
      Promise.all(sets.map((set) => this.ownerOf(set))),
      this.list(resources.deployments),
      this.list(jobs),
      this.list(resources.pods),
    ]);
    const byUid = new Map(owners.flatMap((one) => (one ? [[uidOf(one.owner), one.owner]] : [])));
    return { sets, owners: [...byUid.values()], deployments, jobs: ownJobs, pods };
  }

  async members(): Promise<Pod[]> {
    return allMembers(await this.read());
  }

  /** The custom resource that controls a set, with its path in the API. */
  async ownerOf(set: AnySet): Promise<{ owner: Owner; path: string } | undefined> {
    const reference = controllerOf(set);
    const kind = reference && (await this.#kinds.find({ ...reference, metadata: {} }));
    if (!reference || !kind) return undefined;
    const scope = kind.namespaced ? `/namespaces/${namespaceOf(set)}` : '';
    const path = `${kind.root}${scope}/${kind.name}/${encodeURIComponent(reference.name)}`;
    const read = this.client.transport.request({ method: 'GET', path });
    const owner = await read.catch(ignoring(isNotFound));
    return owner ? { owner: owner as unknown as Owner, path } : undefined;
  }

  /** Returns what is not ready when the time is up, or nothing. */
  async untilReady(wait: ReadyWait): Promise<string[]> {
    const startMs = steadyMs(systemClock);
    const seenReady = new Set<string>();
    let [progressMs, activeMs, steadySinceMs, changedMs] = [startMs, startMs, startMs, startMs];
    let lastWaits = '';
    let fingerprint: string | undefined;
    for (;;) {
      this.#signal.throwIfAborted();
      const state = await this.read();
      const nowMs = steadyMs(systemClock);
      const waits = whatIsNotReady(state);
      if (wait.needsSets !== false && waits.length === 0 && allMembers(state).length === 0) {
        waits.push('there is no StatefulSet or OrdinalSet with members');
      }
      const current = waits.length === 0 ? fingerprintOf(state) : undefined;
      if (current === undefined || current !== fingerprint) steadySinceMs = nowMs;
      fingerprint = current;
      if (current !== undefined && nowMs - steadySinceMs >= wait.settleMs) return [];

      const seenBefore = seenReady.size;
      for (const pod of state.pods.filter(isServing)) seenReady.add(uidOf(pod));
      const isPulling = wait.isFirstStart && (await this.#isPulling(state));
      if (seenReady.size > seenBefore || state.pods.some(isStopping) || isPulling)
        progressMs = nowMs;
      if (!isStuck(state)) activeMs = nowMs;
      const limitMs = wait.timeoutMs + (wait.isFirstStart ? declaredStartMs(state) : 0);
      const isHopeless = wait.isFirstStart && nowMs - Math.max(activeMs, progressMs) > STUCK_MS_MAX;
      const isOver = nowMs - progressMs > limitMs || nowMs - startMs > limitMs + WAIT_MS_MAX;
      if (waits.length > 0 && (isOver || isHopeless)) return waits;
      if (nowMs - progressMs > 2 * limitMs + wait.settleMs) return ['the members keep restarting'];
      if (waits.join() !== lastWaits) [lastWaits, changedMs] = [waits.join(), nowMs];
      await sleep(systemClock, pauseAfter(waits.length > 0 ? nowMs - changedMs : 0), this.#signal);
    }
  }

  async #isPulling({ pods }: ApplicationState): Promise<boolean> {
    const pending = new Set(pods.filter((pod) => pod.status?.phase === 'Pending').map(uidOf));
    if (pending.size === 0) return false;
    const events = (await this.list(resources.events)).filter(({ involvedObject }) =>
      pending.has(involvedObject?.uid ?? ''),
    );
    const count = (...reasons: string[]) =>
      events.filter(({ reason = '' }) => reasons.includes(reason)).length;
    return count('Pulling') > count('Pulled', 'Failed', 'ImageNotUsed');
  }

  /** What `ordinal why` prints. */
  async explain(): Promise<string> {
    const explanations = await why(this.client, { clock: systemClock, withOthers: true });
    // The restarts of members that are ready again are those that the scenario has caused.
    const isReady = whatIsNotReady(await this.read()).length === 0;
    const shown = isReady ? explanations.map((one) => ({ ...one, members: [] })) : explanations;
    return explanationText(shown, systemClock.now()).trimEnd();
  }
}

/** Whether a pod is within its grace period. That time is not counted as recovery. */
function isStopping({ metadata }: Pod): boolean {
  const endMs = parseTime(metadata.deletionTimestamp ?? undefined);
  if (endMs === undefined) return false;
  const beginMs = endMs - 1000 * (metadata.deletionGracePeriodSeconds ?? 0);
  return systemClock.now() < Math.min(endMs, beginMs + GRACE_MS_MAX);
}
