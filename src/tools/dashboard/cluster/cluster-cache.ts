// Watches the resources behind all views, once for all browser tabs, and monitors the API server's
// reachability.
import {
  controllerOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { ordinalSets } from '../../../core/api/ordinal/any-set.ts';
import { parsePodName } from '../../../core/api/ordinal/pod-identity.ts';
import * as other from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import * as builtin from '../../../core/api/resources.ts';
import { volumeSnapshots } from '../../../core/api/snapshot/snapshot-resources.ts';
import { sleep } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { unlessAborted } from '../../../core/client/abort.ts';
import { plannerOptionsFor, readServerFacts, type ServerFacts } from '../../explain/read-facts.ts';
import type { Ref } from '../protocol.ts';
import { WatchedKind, type WatchOptions } from './watched-kind.ts';

const POLL_MS = 50;
const PING_MS = 2000;
const PING_TIMEOUT_MS = 10_000;
/**
 * How often unwatched resources are tried again, in pings. CRDs may be installed and permissions
 * granted while the dashboard is open.
 */
const PINGS_BETWEEN_RETRIES = 15;

function watchedKinds(options: WatchOptions) {
  const watch = <T extends KubernetesObject>(resource: ResourceDefinition<T>) =>
    new WatchedKind(resource, options);
  return {
    pods: watch(builtin.pods),
    statefulSets: watch(builtin.statefulSets),
    ordinalSets: watch(ordinalSets),
    deployments: watch(builtin.deployments),
    replicaSets: watch(builtin.replicaSets),
    daemonSets: watch(other.daemonSets),
    jobs: watch(other.jobs),
    cronJobs: watch(other.cronJobs),
    networkPolicies: watch(other.networkPolicies),
    revisions: watch(builtin.controllerRevisions),
    claims: watch(builtin.persistentVolumeClaims),
    volumes: watch(builtin.persistentVolumes),
    snapshots: watch(volumeSnapshots),
    storageClasses: watch(builtin.storageClasses),
    nodes: watch(builtin.nodes),
    services: watch(builtin.services),
    events: watch(builtin.events),
    quotas: watch(other.resourceQuotas),
    budgets: watch(builtin.podDisruptionBudgets),
  };
}

export class ClusterCache {
  readonly kinds: ReturnType<typeof watchedKinds>;
  readonly all: readonly WatchedKind<KubernetesObject>[];
  server: ServerFacts = {
    options: plannerOptionsFor(),
  };
  /** Why the server does not answer. */
  lost: string | undefined;
  readonly #options: WatchOptions;
  readonly #listeners = new Set<() => void>();
  readonly #stopping = new AbortController();

  constructor(options: WatchOptions) {
    this.#options = options;
    this.kinds = watchedKinds(options);
    this.all = Object.values(this.kinds) as unknown as WatchedKind<KubernetesObject>[];
    const { pods, replicaSets, jobs, revisions, claims, events } = this.kinds;
    const byOwner = (object: KubernetesObject) => [
      controllerOf(object)?.uid ?? `none/${namespaceOf(object)}`,
    ];
    for (const kind of [pods, replicaSets, jobs, revisions]) kind.addIndex('owner', byOwner);
    claims.addIndex('stem', (claim) => [
      `${namespaceOf(claim)}/${parsePodName(nameOf(claim)).parent}`,
    ]);
    events.addIndex('about', (event) => [`${namespaceOf(event)}/${event.involvedObject.name}`]);
    for (const kind of this.all) kind.listen(() => this.changed());
  }

  /** Explanations wait for this, because partial caches would produce false reasons. */
  get hasSynced(): boolean {
    return this.all.every(({ isSettled }) => isSettled);
  }

  kindOf(kind: string): WatchedKind<KubernetesObject> | undefined {
    return this.all.find(({ resource }) => resource.kind === kind);
  }

  find({ kind, namespace, name }: Ref): KubernetesObject | undefined {
    return this.kindOf(kind)?.lister.get({ namespace, name });
  }

  /** Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Notifies listeners. Also called when data outside this cache changes. */
  changed(): void {
    for (const listener of this.#listeners) listener();
  }

  /** Resolves when all caches have synced or the signal aborts. */
  async synced(signal: AbortSignal): Promise<void> {
    while (!this.hasSynced && !signal.aborted) await sleep(this.#options.clock, POLL_MS, signal);
  }

  /** Throws when the server does not answer, or shows no pods: every set would seem to be empty. */
  async start(): Promise<void> {
    const { pods } = this.kinds;
    await Promise.all([this.#ping(), pods.connect(this.#options, () => this.changed())]);
    if (pods.access !== 'watched') {
      const action = 'use -n to choose a namespace in which you can list pods';
      throw new OrdinalError('ORD_UI_RIGHTS', errorMessage(pods.refusal), { action });
    }
    void this.#keepConnected();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.all.map((kind) => kind.stop()));
  }

  async #keepConnected(): Promise<void> {
    const { signal } = this.#stopping;
    // If pods are readable in only one namespace, all other kinds are limited to it.
    const scope = { ...this.#options, isOneNamespace: this.kinds.pods.namespace !== undefined };
    for (let round = 0; !signal.aborted; round++) {
      const isRetry = round % PINGS_BETWEEN_RETRIES === 0;
      const due = this.all.filter(
        ({ access }) => this.lost !== undefined || (isRetry && access !== 'watched'),
      );
      try {
        if (round > 0) await this.#ping();
        const results = await Promise.allSettled(
          due.map((kind) => kind.connect(scope, () => this.changed())),
        );
        const failed = results.find((result) => result.status === 'rejected');
        this.lost = failed && errorMessage(failed.reason);
      } catch (error) {
        this.lost = errorMessage(error);
      }
      if (due.length > 0 || this.lost !== undefined) this.changed();
      await sleep(this.#options.clock, PING_MS, signal);
    }
  }

  async #ping(): Promise<void> {
    const { client, clock } = this.#options;
    const patience = new AbortController();
    const silence = `the API server has not answered for ${PING_TIMEOUT_MS / 1000} s`;
    const timer = clock.schedule(PING_TIMEOUT_MS, () =>
      patience.abort(new OrdinalError('ORD_CONNECTION', silence)),
    );
    try {
      this.server = await unlessAborted(readServerFacts(client), patience.signal);
    } finally {
      timer.cancel();
    }
  }
}
