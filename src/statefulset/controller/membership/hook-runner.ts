// Runs hooks in pods, outside the syncs, because a database can take hours to remove a member.
// Their progress is recorded on the pod, so that another controller can resume (OS-307).
import type { Pod } from '../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespacedName, uidOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  CANCEL_LEAVE,
  HOOK_DONE,
  HOOK_DONE_AT,
  isLeaving,
  LEAVE_FAILED,
  LEAVING_ANNOTATION,
} from '../../../core/api/ordinal/hook-marks.ts';
import { pods } from '../../../core/api/resources.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { formatTime, isFutureTime, parseTime } from '../../../core/base/pure/time.ts';
import type { Client } from '../../../core/client/client.ts';
import type { EventRecorder } from '../../../core/client/controller-context.ts';
import { hookFailure, type RunInPod } from '../../../core/workload/run-hook.ts';
import { leaveFailure } from '../plan/membership/leave.ts';
import type { HookCall } from '../plan/snapshot.ts';

export interface HookRunnerOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly recorder: EventRecorder;
  readonly runInPod: RunInPod | undefined;
  /** Called with the updated pod after each write of its annotations. */
  readonly onMarked: (set: AnySet, pod: Pod) => void;
  readonly enqueueAfter: (key: string, delayMs: number) => void;
}

const RETRY_MS = 10_000;
/**
 * The minimum interval between recording new failures of the `leave` hook, because each write
 * requeues the set.
 */
const FAILURE_EVERY_MS = 60_000;

export class HookRunner {
  readonly #options: HookRunnerOptions;
  /** The running hooks, by pod UID. */
  readonly #running = new Set<string>();
  readonly #abort = new AbortController();

  constructor(options: HookRunnerOptions) {
    this.#options = options;
  }

  /** Does not wait for the hook; one that is already running continues. */
  async run(set: AnySet, pod: Pod, call: HookCall): Promise<void> {
    // `verify` has a key of its own, so that a hanging check does not block the hooks that must run
    // before the pod is replaced.
    const key = call.mark === 'verify' ? `${uidOf(pod)} verify` : uidOf(pod);
    if (this.#running.has(key) || this.#abort.signal.aborted) return;
    // Annotate the pod during this sync, so that the next sync knows that the member is leaving
    // (OS-308).
    if (call.mark === 'leave' && call.refusal === undefined && !isLeaving(set, pod)) {
      await this.#mark(set, pod, {
        [LEAVING_ANNOTATION]: 'true',
        [LEAVE_FAILED]: null,
        [CANCEL_LEAVE]: null,
      });
    }
    this.#running.add(key);
    void this.#carryOut(set, pod, call).then((isDone) => {
      this.#running.delete(key);
      // Requeue after success too, because the sync triggered by the hook's annotation may already
      // have run while the hook still counted as running.
      this.#options.enqueueAfter(keyOf(set), isDone ? 0 : RETRY_MS);
    });
  }

  /** Hooks may keep running in the pods. The next controller calls them again. */
  stop(): void {
    this.#abort.abort();
  }

  async #carryOut(set: AnySet, pod: Pod, call: HookCall): Promise<boolean> {
    const { hook, mark, done, failure, refusal } = call;
    const { recorder, runInPod } = this.#options;
    const say = (type: 'Normal' | 'Warning', reason: string, message: string) =>
      recorder.event(set, type, { reason, message: `${mark} in Pod ${nameOf(pod)}: ${message}` });
    if (refusal !== undefined) {
      say('Warning', 'HookRefused', refusal);
      return false;
    }
    try {
      if (done && hook.command.length === 0) {
        await this.#mark(set, pod, done);
        say('Normal', 'HookSucceeded', 'done');
        return true;
      }
      if (!runInPod) throw new Error('there is no way to run commands in pods');
      say('Normal', 'HookStarted', hook.command.join(' '));
      const { exitCode, output } = await runInPod(pod, hook, this.#abort.signal);
      if (exitCode !== 0) {
        const message = hookFailure({ exitCode, output });
        // Record only the first failure. Each write requeues the set, which would rerun the hook
        // without a pause.
        if (failure && !pod.metadata.annotations?.[failure.key]?.startsWith(failure.prefix)) {
          await this.#mark(set, pod, { [failure.key]: `${failure.prefix}${message}` });
        }
        throw new Error(message);
      }
      const doneAt = formatTime(this.#options.clock.now());
      // After a successful `leave`, set the LEAVING annotation again, in case somebody removed it
      // while the hook ran.
      const left = mark === 'leave' && { [LEAVING_ANNOTATION]: 'true', [LEAVE_FAILED]: null };
      await this.#mark(set, pod, done ?? { [HOOK_DONE]: mark, [HOOK_DONE_AT]: doneAt, ...left });
      say('Normal', 'HookSucceeded', 'done');
      return true;
    } catch (error) {
      if (this.#abort.signal.aborted) return false;
      say('Warning', 'HookFailed', errorMessage(error));
      // A failure to record the error is ignored, because the event also reports the error and the
      // next attempt records it again.
      if (mark === 'leave') await this.#noteFailure(set, pod, errorMessage(error)).catch(() => {});
      return false;
    }
  }

  async #noteFailure(set: AnySet, pod: Pod, message: string): Promise<void> {
    const nowMs = this.#options.clock.now();
    const lastMs = parseTime(pod.metadata.annotations?.[LEAVE_FAILED]?.split(' ')[0]) ?? 0;
    const isRecent =
      lastMs > 0 && nowMs - lastMs < FAILURE_EVERY_MS && !isFutureTime(lastMs, nowMs);
    if (isRecent || leaveFailure(pod) === message) return;
    await this.#mark(set, pod, { [LEAVE_FAILED]: `${formatTime(nowMs)} ${message}` });
  }

  async #mark(set: AnySet, pod: Pod, annotations: Record<string, string | null>): Promise<void> {
    const name = namespacedName(pod);
    const body = { metadata: { uid: uidOf(pod), annotations } };
    const { client, onMarked } = this.#options;
    onMarked(set, await client.resource(pods).patch(name, { type: 'merge', body }));
  }
}
