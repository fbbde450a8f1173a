// Expands volumes before they are full (OS-408). Usage is measured periodically inside the members,
// outside the syncs, which works on any cluster without access to nodes.
import { setMaxListeners } from 'node:events';
import { withRequestedSize, requestedSizeOf } from '../../../core/api/core/volume/claim-size.ts';
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { isTerminating, keyOf, nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import { isConflict } from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import { sharesFileSystem } from '../../../core/api/storage/volume-usage.ts';
import { type Clock, type Timer, sleep } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { assert } from '../../../core/base/pure/assert.ts';
import { DeadlineError, withinDeadline } from '../../../core/client/abort.ts';
import type { Client } from '../../../core/client/client.ts';
import type { EventRecorder } from '../../../core/client/controller-context.ts';
import type { Lister } from '../../../core/client/informer.ts';
import { isRunningReady } from '../../../core/workload/plan/pod-state.ts';
import type { RunInPod } from '../../../core/workload/run-hook.ts';
import { mountedClaim } from '../plan/claims.ts';
import {
  fullerLevelOf,
  usedPercentOf,
  expandedSizeFor,
  type FillLevel,
} from '../plan/volumes/fill-level.ts';

/**
 * Returns the fill level of each of a pod's mounted PVCs, by PVC name. It works even if the pod's
 * containers are not running.
 */
export type MeasureVolumes = (pod: Pod) => Promise<ReadonlyMap<string, FillLevel>>;

export interface VolumeWatcherOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly recorder: EventRecorder;
  readonly claims: Pick<Lister<PersistentVolumeClaim>, 'get'>;
  readonly runInPod: RunInPod | undefined;
  readonly measureVolumes?: MeasureVolumes | undefined;
  readonly enqueueAfter: (key: string, delayMs: number) => void;
  /** Called for each claim that has grown, as it is stored now. */
  readonly onGrown: (set: AnySet, claim: PersistentVolumeClaim) => void;
}

const PERIOD_MS = 60_000;
/** A shorter interval for an unhealthy member, which may run only briefly if its volume is full. */
const SOON_MS = 10_000;
/** `df` on a dead network mount never returns. */
const DF_TIMEOUT_MS = 20_000;
/** A node measures all its volumes together. If one of them hangs, `df` measures the others. */
const NODE_TIMEOUT_MS = 5000;
/** A `df` that hangs may outlive its connection, so it is repeated less and less often. */
const SKIPPED_ROUNDS_MAX = 15;
/** The members of a large set start at fixed times, so that few connections open together. */
const BATCH = { members: 10, intervalMs: 500 };

/** The measurements of one volume in one run of its containers. */
interface History {
  isRunning: boolean;
  hasFailed: boolean;
  /** Consecutive ones. */
  timeouts: number;
  roundsToSkip: number;
}

interface Volume extends Mount {
  readonly name: string;
  readonly history: History;
}

export class VolumeWatcher {
  readonly #options: VolumeWatcherOptions;
  /** The sets that were measured recently, by key. */
  readonly #resting = new Map<string, Timer>();
  /** By the key of the set. */
  readonly #histories = new Map<string, ReadonlyMap<string, History>>();
  readonly #abort = new AbortController();

  constructor(options: VolumeWatcherOptions) {
    this.#options = options;
    setMaxListeners(0, this.#abort.signal);
  }

  /**
   * Starts a background measurement if one is due, and schedules the sync that will start the next
   * one. Every sync calls this method.
   */
  look(set: AnySet, pods: readonly Pod[]): void {
    const { clock, enqueueAfter, runInPod } = this.#options;
    if (!set.spec?.volumeGrowth || !runInPod || this.#abort.signal.aborted) return;
    const key = keyOf(set);
    if (this.#resting.has(key)) return;
    const running = pods.filter((pod) => this.#canTell(pod));
    if (running.length === 0) return;
    const wake = () => {
      this.#resting.delete(key);
      enqueueAfter(key, 0);
    };
    const periodMs = running.every(isRunningReady) ? PERIOD_MS : SOON_MS;
    this.#resting.set(key, clock.schedule(periodMs, wake));
    this.#startRound(set, running);
  }

  forget(key: string): void {
    this.#histories.delete(key);
    this.#resting.get(key)?.cancel();
    this.#resting.delete(key);
  }

  stop(): void {
    this.#abort.abort();
    for (const timer of this.#resting.values()) timer.cancel();
  }

  #canTell(pod: Pod): boolean {
    const phases = this.#options.measureVolumes ? ['Running', 'Pending'] : ['Running'];
    const isPlaced = (pod.spec?.nodeName ?? '') !== '' || pod.status?.phase === 'Running';
    return isPlaced && phases.includes(pod.status?.phase ?? '') && !isTerminating(pod);
  }

  /** No measurement waits for another one. */
  #startRound(set: AnySet, pods: readonly Pod[]): void {
    const before = this.#histories.get(keyOf(set));
    const histories = new Map<string, History>();
    this.#histories.set(keyOf(set), histories);
    for (const [index, pod] of pods.entries()) {
      const restarts = pod.status?.containerStatuses?.map(({ restartCount }) => restartCount);
      const due: Volume[] = [];
      for (const mount of claimMountsOf(set, pod)) {
        const key = `${mount.name} ${uidOf(pod)} ${restarts?.join()}`;
        const history = before?.get(key) ?? {
          isRunning: false,
          hasFailed: false,
          timeouts: 0,
          roundsToSkip: 0,
        };
        histories.set(key, history);
        if (history.roundsToSkip > 0) history.roundsToSkip--;
        else if (!history.isRunning) due.push({ ...mount, history });
      }
      const delayMs = Math.floor(index / BATCH.members) * BATCH.intervalMs;
      if (due.length > 0) void this.#measureMember(set, pod, { due, delayMs });
    }
  }

  async #measureMember(
    set: AnySet,
    pod: Pod,
    { due, delayMs }: { due: readonly Volume[]; delayMs: number },
  ): Promise<void> {
    const { clock, measureVolumes } = this.#options;
    const { signal } = this.#abort;
    for (const { history } of due) history.isRunning = true;
    if (delayMs > 0) await sleep(clock, delayMs, signal);
    const deadline = { clock, signal, timeoutMs: NODE_TIMEOUT_MS };
    const measured =
      measureVolumes &&
      (await withinDeadline(deadline, () => measureVolumes(pod)).catch(() => undefined));
    if (signal.aborted || !this.#histories.has(keyOf(set))) return;
    for (const volume of due)
      void this.#measureVolume({ set, pod }, volume, measured?.get(volume.name));
  }

  async #measureVolume(
    { set, pod }: { set: AnySet; pod: Pod },
    { name, history, ...mount }: Volume,
    level: FillLevel | undefined,
  ): Promise<void> {
    const { hasFailed, timeouts } = history;
    Object.assign(history, { hasFailed: false, timeouts: 0 });
    const report = (problem: string) =>
      this.#say(set, 'Warning', 'FailedResize', `PVC ${name}, in Pod ${nameOf(pod)}: ${problem}`);
    try {
      level ??= await this.#ask(pod, mount);
      await this.#keepRoom(set, { namespace: namespaceOf(set), name }, level);
    } catch (error) {
      if (error instanceof DeadlineError) {
        history.timeouts = timeouts + 1;
        history.roundsToSkip = Math.min(2 ** timeouts - 1, SKIPPED_ROUNDS_MAX);
        report(
          `df ${mount.path} timed out after ${DF_TIMEOUT_MS / 1000}s; check the mount and the node`,
        );
      } else if (!this.#abort.signal.aborted && !isConflict(error) && isRunningReady(pod)) {
        // Report a failed measurement only if it fails twice in the same container, because a
        // container restart also kills the command.
        history.hasFailed = true;
        if (level || hasFailed) report(errorMessage(error));
      }
    } finally {
      history.isRunning = false;
    }
  }

  async #ask(pod: Pod, { container, path }: Mount): Promise<FillLevel> {
    const { clock, runInPod } = this.#options;
    assert(runInPod, 'a round starts only if commands can run in pods');
    const deadline = { clock, signal: this.#abort.signal, timeoutMs: DF_TIMEOUT_MS };
    const df = (flags: string) =>
      withinDeadline(deadline, (signal) =>
        runInPod(pod, { container, command: ['df', flags, path] }, signal),
      );
    const { exitCode, output } = await df('-Pk');
    const level = fillLevel(output);
    if (exitCode !== 0 || !level)
      throw new Error(output.trim() || `df exited with code ${exitCode} and printed nothing`);
    // Ignore errors, because not every `df` supports `-i`, and not every file system counts inodes.
    const inodes = await df('-Pi').catch(() => undefined);
    const capacityBytes = 1024 * (level.used + level.free);
    return fullerLevelOf(
      { ...level, capacityBytes },
      inodes?.exitCode === 0 ? fillLevel(inodes.output) : undefined,
    );
  }

  async #keepRoom(
    set: AnySet,
    name: { namespace: string; name: string },
    level: FillLevel,
  ): Promise<void> {
    const { client, claims, onGrown } = this.#options;
    const claim = claims.get(name);
    const growth = set.spec?.volumeGrowth;
    if (!claim || !growth) return;
    const size = expandedSizeFor(claim, level, growth);
    if (size === undefined) return;
    const before = requestedSizeOf(claim);
    const fill = level.isOfInodes
      ? `uses ${usedPercentOf(level)} % of its inodes`
      : `is ${usedPercentOf(level)} % full`;
    if (sharesFileSystem(claim, level)) {
      const message = `PVC ${name.name} shares a file system that ${fill}; expanding it would add no space`;
      this.#say(set, 'Warning', 'SharedFileSystemFull', message);
      return;
    }
    const what = `PVC ${name.name} of ${before} ${fill}`;
    if (size === before) {
      this.#say(set, 'Warning', 'VolumeAtLimit', `${what}, and has reached its limit`);
      return;
    }
    onGrown(
      set,
      await client.resource(persistentVolumeClaims).update(withRequestedSize(claim, size)),
    );
    this.#say(set, 'Normal', 'VolumeGrows', `${what}: expanding it to ${size}`);
  }

  #say(set: AnySet, type: 'Normal' | 'Warning', reason: string, message: string): void {
    this.#options.recorder.event(set, type, { reason, message });
  }
}

interface Mount {
  readonly container: string;
  readonly path: string;
}

/** Finds a container mount for each of a member's PVCs, where its usage can be measured. */
function claimMountsOf(set: AnySet, pod: Pod): (Mount & { name: string })[] {
  return (set.spec?.volumeClaimTemplates ?? []).flatMap((template) => {
    const name = mountedClaim(pod, nameOf(template));
    for (const { name: container, volumeMounts = [] } of pod.spec?.containers ?? []) {
      const path = volumeMounts.find((mount) => mount.name === nameOf(template))?.mountPath;
      if (name === undefined || path === undefined) continue;
      return [{ name, container, path }];
    }
    return [];
  });
}

/** Parses the output of `df -P`: device, size, used, free, percent, mount point. */
function fillLevel(output: string): FillLevel | undefined {
  const [, used, free] = /\s\d+\s+(\d+)\s+(\d+)\s+\d+%\s/.exec(output) ?? [];
  return used === undefined ? undefined : { used: Number(used), free: Number(free) };
}
