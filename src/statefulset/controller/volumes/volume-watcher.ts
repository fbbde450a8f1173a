// Expands volumes before they are full (OS-408). Usage is measured periodically inside the members,
// outside the syncs, which works on any cluster without access to nodes.
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { isTerminating, keyOf, nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import { isConflict } from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import { sharesFileSystem } from '../../../core/api/storage/volume-usage.ts';
import type { Clock, Timer } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import type { EventRecorder } from '../../../core/client/controller-context.ts';
import type { Lister } from '../../../core/client/informer.ts';
import { isRunningReady } from '../../../core/workload/plan/pod-state.ts';
import type { RunInPod } from '../../../core/workload/run-hook.ts';
import { mountedClaim } from '../plan/claims.ts';
import { withRequestedSize, sizeOf } from '../plan/volumes/claim-size.ts';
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

export class VolumeWatcher {
  readonly #options: VolumeWatcherOptions;
  /** The sets that were measured recently, by key. */
  readonly #resting = new Map<string, Timer>();
  /** By key: the measurements that failed the last time. */
  readonly #failed = new Map<string, ReadonlySet<string>>();
  readonly #abort = new AbortController();

  constructor(options: VolumeWatcherOptions) {
    this.#options = options;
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
    void this.#askAll(set, running, runInPod);
  }

  forget(key: string): void {
    this.#failed.delete(key);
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

  /** Measures pods sequentially, because it is not urgent and may start a process in each. */
  async #askAll(set: AnySet, pods: readonly Pod[], runInPod: RunInPod): Promise<void> {
    const [failedBefore, failed] = [this.#failed.get(keyOf(set)), new Set<string>()];
    this.#failed.set(keyOf(set), failed);
    for (const pod of pods) {
      const measured = await this.#options.measureVolumes?.(pod).catch(() => undefined);
      for (const { name, ...mount } of claimMountsOf(set, pod)) {
        if (this.#abort.signal.aborted) return;
        let level = measured?.get(name);
        try {
          level ??= await this.#ask(pod, mount, runInPod);
          await this.#keepRoom(set, { namespace: namespaceOf(set), name }, level);
        } catch (error) {
          if (this.#abort.signal.aborted || isConflict(error) || !isRunningReady(pod)) continue;
          // Report a failed measurement only if it fails twice in the same container, because a
          // container restart also kills the command.
          const restarts = pod.status?.containerStatuses?.map(({ restartCount }) => restartCount);
          const attempt = `${name} ${uidOf(pod)} ${restarts?.join()}`;
          failed.add(attempt);
          if (!level && !failedBefore?.has(attempt)) continue;
          const message = `PVC ${name}, in Pod ${nameOf(pod)}: ${errorMessage(error)}`;
          this.#say(set, 'Warning', 'FailedResize', message);
        }
      }
    }
  }

  async #ask(pod: Pod, { container, path }: Mount, runInPod: RunInPod): Promise<FillLevel> {
    const df = (flags: string) =>
      runInPod(pod, { container, command: ['df', flags, path] }, this.#abort.signal);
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
    const before = sizeOf(claim);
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
