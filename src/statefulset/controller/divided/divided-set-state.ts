// What a controller remembers about one multi-cluster set between syncs, and the background work
// that it runs for that set. None of this state needs to survive a restart.
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { isTerminating, keyOf, nameOf, uidOf } from '../../../core/api/meta/object.ts';
import type { AnySet, ClusterAssignment, SetHook } from '../../../core/api/ordinal/any-set.ts';
import { clusterByOrdinal } from '../../../core/api/ordinal/cluster-assignment.ts';
import { ordinalOf } from '../../../core/api/ordinal/pod-identity.ts';
import { monotonicMs } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import type { LinkedCluster, LinkedClusters } from '../../../core/client/linked-clusters.ts';
import { isRunningReady } from '../../../core/workload/plan/pod-state.ts';
import { hookFailure, type RunInPod } from '../../../core/workload/run-hook.ts';
import { LeaderTracker } from '../leader/last-leaders.ts';
import { HookRunner } from '../membership/hook-runner.ts';
import { TerminationTimes } from '../membership/termination-times.ts';
import { membersIn, type ClusterObservation } from '../plan/divided/observation.ts';
import { clustersToFence } from '../plan/divided/role.ts';
import { isBuiltBySet, withDefaultHookContainer } from '../plan/membership/hook-target.ts';
import { SyncFailures } from '../status/sync-failures.ts';
import { VolumeWatcher } from '../volumes/volume-watcher.ts';
import type { PeerConnections } from './peers.ts';
import { routedClient } from './routed-client.ts';
import type { SharedSyncContext } from './when-needed.ts';

export interface LinkedClusterAccess {
  readonly links: LinkedClusters;
  /** How commands are run in the pods of another cluster. */
  readonly runIn: (cluster: LinkedCluster) => RunInPod | undefined;
  /** False in the embedded cluster, whose DNS finds the other members by itself. */
  readonly writesNames?: boolean;
}

export interface DividedContext extends SharedSyncContext, LinkedClusterAccess {
  readonly peers: PeerConnections;
  readonly enqueueAfter: (key: string, delayMs: number) => void;
}

const FENCE_RETRY_MS = 10_000;

export class DividedSetState {
  readonly uid: string;
  /** A client that routes pod and PVC requests by the last sync's ordinal assignment. */
  readonly members: Client;
  readonly #hooks: HookRunner;
  /** The UIDs of the pods on which a hook has left its mark since this sync began to read. */
  readonly justMarked = new Set<string>();
  readonly volumes: VolumeWatcher;
  readonly endingPods = new TerminationTimes();
  readonly lastLeaders = new LeaderTracker();
  readonly fencedByHook = new Set<string>();
  /** By cluster: when the pods' dependencies were last copied, and for which state of the set. */
  readonly supplied = new Map<string, { readonly state: string; readonly atMs: number }>();
  /** When the names of remote members were last written, for which state, and what prevented it. */
  names:
    | {
        readonly state: string;
        readonly atMs: number;
        readonly obstacle: { readonly reason: string; readonly message: string } | undefined;
      }
    | undefined;
  /** The last division that all clusters were seen to have. */
  agreed: ClusterAssignment | undefined;
  /** The error of the previous syncs, if they keep failing. */
  failure: string | undefined;
  readonly failures: SyncFailures;
  readonly runInPod: RunInPod;
  claims: readonly PersistentVolumeClaim[] = [];
  /**
   * The combined version of the objects that the last sync observed, and the polling interval that
   * followed that sync.
   */
  pace = { version: '', pauseMs: 0 };
  readonly #engine: DividedContext;
  readonly #abort = new AbortController();
  /** Clusters that have answered since this controller first saw the set. */
  readonly #heard = new Set<string>();
  /** By cluster: when the `fence` hook may next be called. */
  readonly #nextFenceMs = new Map<string, number>();
  #observation: ClusterObservation | undefined;

  constructor(set: AnySet, engine: DividedContext) {
    this.uid = uidOf(set);
    this.#engine = engine;
    this.failures = new SyncFailures(engine.clock);
    this.members = routedClient((ordinal) => {
      const { context, there } = this.#holderOf(ordinal);
      const pods = this.#observation?.seen.get(context)?.pods ?? [];
      return { client: this.clientOf(context), pods, owner: { home: this.uid, there } };
    });
    this.runInPod = async (pod, hook, signal) =>
      await this.#runIn(this.#holderOf(ordinalOf(pod)).context)(pod, hook, signal);
    const beside = { ...engine, client: this.members, runInPod: this.runInPod };
    const onMarked = (_set: AnySet, pod: Pod) => void this.justMarked.add(uidOf(pod));
    this.#hooks = new HookRunner({ ...beside, onMarked });
    const get = ({ name }: { name: string }) => this.claims.find((claim) => nameOf(claim) === name);
    this.volumes = new VolumeWatcher({ ...beside, claims: { get }, onGrown: () => {} });
  }

  see(observation: ClusterObservation): void {
    this.#observation = observation;
    for (const context of observation.seen.keys()) {
      this.#heard.add(context);
      this.fencedByHook.delete(context);
    }
  }

  /** Skips a call that was planned without the mark of a hook that has just ended. */
  readonly hooks: Pick<HookRunner, 'run'> = {
    run: async (set, pod, call) => {
      if (!this.justMarked.has(uidOf(pod))) await this.#hooks.run(set, pod, call);
    },
  };

  clientOf(context: string): Client {
    const { client, peers } = this.#engine;
    return context === this.#observation?.self ? client : peers.client(context);
  }

  /**
   * Runs the `fence` hook in the background for each lost cluster. Skips clusters that have never
   * answered this controller, because they may have fenced the local cluster.
   */
  fenceLost(observation: ClusterObservation, division: ClusterAssignment): void {
    const hook = observation.set.spec?.hooks?.fence;
    const nowMs = monotonicMs(this.#engine.clock);
    for (const context of clustersToFence(observation, division)) {
      if (!hook || !this.#heard.has(context)) continue;
      if ((this.#nextFenceMs.get(context) ?? -Infinity) > nowMs) continue;
      this.#nextFenceMs.set(context, Infinity);
      void this.#fence(observation, context, { ...hook, command: [...hook.command, context] });
    }
  }

  stop(): void {
    this.#abort.abort();
    this.#hooks.stop();
    this.volumes.stop();
  }

  async #fence(observation: ClusterObservation, lost: string, hook: SetHook): Promise<void> {
    const { recorder, clock, enqueueAfter } = this.#engine;
    const say = (type: 'Normal' | 'Warning', reason: string, message: string) =>
      recorder.event(observation.set, type, { reason, message: `fence of ${lost}: ${message}` });
    const works = (pod: Pod) =>
      isRunningReady(pod) && !isTerminating(pod) && isBuiltBySet(observation, pod);
    const [runner] = [...observation.seen.keys()].flatMap((context) =>
      membersIn(observation, context).flatMap((pod) => (works(pod) ? [{ context, pod }] : [])),
    );
    try {
      if (!runner) throw new Error('no member is ready to run it');
      say('Normal', 'HookStarted', `${hook.command.join(' ')} in Pod ${nameOf(runner.pod)}`);
      const run = this.#runIn(runner.context);
      const call = withDefaultHookContainer(observation, runner.pod, hook);
      const { exitCode, output } = await run(runner.pod, call, this.#abort.signal);
      if (exitCode !== 0) throw new Error(hookFailure({ exitCode, output }));
      this.fencedByHook.add(lost);
      say('Normal', 'HookSucceeded', 'done');
      enqueueAfter(keyOf(observation.set), 0);
    } catch (error) {
      if (!this.#abort.signal.aborted) say('Warning', 'HookFailed', errorMessage(error));
    }
    this.#nextFenceMs.set(lost, monotonicMs(clock) + FENCE_RETRY_MS);
  }

  #holderOf(ordinal: number): { context: string; there: string } {
    const division = this.#observation?.set.status?.division;
    const context = division && clusterByOrdinal(division).get(ordinal);
    const copy = context === undefined ? undefined : this.#observation?.seen.get(context)?.set;
    if (context === undefined || !copy) throw new Error(`no answer for the member ${ordinal}`);
    return { context, there: uidOf(copy) };
  }

  #runIn(context: string): RunInPod {
    const { kind, links, runIn } = this.#engine;
    const linked = context === this.#observation?.self ? undefined : links.get(context);
    const run = context === this.#observation?.self ? kind.runInPod : linked && runIn(linked);
    if (!run) throw new Error(`there is no way to run commands in the pods of ${context}`);
    return run;
  }
}
