// One run of one schedule: records its history, and has the steps that faults share.
import type { Pod } from '../../../core/api/generated/types.ts';
import { namespacedName, uidOf } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound, isNotFoundOrConflict } from '../../../core/api/meta/status-error.ts';
import { pods } from '../../../core/api/resources.ts';
import { sleep, monotonicMs, systemClock } from '../../../core/base/clock.ts';
import type { Client } from '../../../core/client/client.ts';
import { isUp } from '../../../core/workload/plan/working-pods.ts';
import { redact, redactLabelledSecrets } from '../../catalog/plan/hide-secrets.ts';
import type { CheckOptions } from '../check-options.ts';
import type { PreparedCluster } from '../cluster/prepare-cluster.ts';
import type { Application } from '../observe/application.ts';
import { pollDelayMs } from '../observe/until-ready.ts';
import { waitReporter } from '../observe/wait-reporter.ts';
import type { HistoryEvent, NewEvent } from '../plan/history.ts';
import type { Finding, MemberState, RunName } from '../plan/report.ts';
import type { Schedule } from '../plan/schedules/schedule.ts';
import { groupOf, isMember } from '../plan/subject.ts';
import type { Workload } from '../workload/workload.ts';

/** Ends a run that has recorded something after which it cannot continue. */
export class RunStoppedError extends Error {}
/** Ends a run that this machine or application does not support. */
export class RunSkippedError extends Error {}

export interface RunContext extends PreparedCluster {
  readonly name: RunName;
  readonly schedule: Schedule;
  readonly options: CheckOptions;
  /** The limit of each recovery. */
  readonly timeoutMs: number;
  /**
   * The groups in which no container reacts to SIGTERM. Later runs do not wait for their pods to
   * stop.
   */
  readonly deafGroups: Set<string>;
}

export const secretRedactor = (secrets: ReadonlySet<string>) => (text: string) =>
  redactLabelledSecrets(redact(text, secrets));

export class Run {
  readonly setting: RunContext;
  readonly application: Application;
  readonly client: Client;
  /** Event times are absolute here, and become relative in the history. */
  readonly #events: HistoryEvent[] = [];
  /** The last version of each member's pod by UID, also after its deletion. */
  readonly #lastSeen = new Map<string, Pod>();
  /** The pods that exist, by UID. */
  readonly #present = new Map<string, Pod>();
  readonly #states = new Map<string, MemberState>();

  constructor(setting: RunContext) {
    this.setting = setting;
    this.application = setting.application;
    this.client = setting.application.client;
  }

  /** `plan/run-state.ts` derives the state that faults share from these events. */
  get events(): readonly HistoryEvent[] {
    return this.#events;
  }

  lastSeen(pod: Pod): Pod | undefined {
    return this.#lastSeen.get(uidOf(pod));
  }

  record(event: NewEvent): void {
    this.#events.push({ ...event, atMs: systemClock.now() });
    // Only `restart` adds to `deafGroups`. If a parallel scenario did, `restart` would cut the
    // grace period short and could not observe the ignored SIGTERM itself.
    if (event.kind === 'stopped' && event.isDeaf && this.setting.name === 'restart')
      this.setting.deafGroups.add(event.group);
    if (event.kind === 'step')
      this.setting.options.onProgress?.(`${this.setting.name}: ${event.text}`);
  }

  step(text: string): void {
    this.record({ kind: 'step', text });
  }

  note(text: string): void {
    this.record({ kind: 'note', text });
  }

  /** Records what the cluster has refused, and returns the error that ends the run. */
  refusal(finding: Finding): RunStoppedError {
    this.record({ kind: 'refusal', ...finding });
    return new RunStoppedError();
  }

  seePod(pod: Pod, isGone: boolean): void {
    const uid = uidOf(pod);
    if (!this.#lastSeen.has(uid) && !isMember(pod)) return;
    this.#lastSeen.set(uid, pod);
    if (isGone) this.#present.delete(uid);
    else this.#present.set(uid, pod);
    const peers = [...this.#present.values()].filter((other) => groupOf(other) === groupOf(pod));
    const name = this.application.nameOf(pod, peers);
    const state = isGone ? 'absent' : stateOf(pod);
    // A Deployment's new pod may take over the member name before the old pod is gone.
    const isReplaced = peers.some(
      (peer) =>
        uidOf(peer) !== uid &&
        !peer.metadata.deletionTimestamp &&
        this.application.nameOf(peer, peers) === name,
    );
    if (state === 'terminating' && this.setting.deafGroups.has(groupOf(pod))) {
      // The pod ignores SIGTERM, so its grace period is cut short. If that request fails, the run
      // only takes longer.
      if ((pod.metadata.deletionGracePeriodSeconds ?? 0) > 1)
        this.deletePod(pod, 1).catch(() => {});
    }
    if (isReplaced || this.#states.get(name) === state) return;
    this.#states.set(name, state);
    this.record({ kind: 'member', name, state });
  }

  /** Returns whether the condition became true in time. `obstacle` is shown in a long wait. */
  async until(
    look: () => Promise<boolean> | boolean,
    timeoutMs = this.setting.timeoutMs,
    obstacle?: () => string,
  ): Promise<boolean> {
    const report = waitReporter(this.setting.options, this.setting.name);
    const startMs = monotonicMs(systemClock);
    while (!(await look())) {
      const waitedMs = monotonicMs(systemClock) - startMs;
      if (waitedMs > timeoutMs) return false;
      if (obstacle) report(obstacle);
      await this.pause(pollDelayMs(waitedMs));
    }
    return true;
  }

  /**
   * Waits until a fault has taken effect, and throws otherwise, so that an ineffective fault does
   * not count as survived.
   */
  async confirm(
    effect: string,
    look: () => Promise<boolean> | boolean,
    timeoutMs?: number,
  ): Promise<void> {
    if (!(await this.until(look, timeoutMs))) throw new Error(`the fault had no effect: ${effect}`);
  }

  /** Returns whether a write that began at `fromMs` or later was acknowledged in time. */
  untilWritten(workload: Workload, fromMs: number, timeoutMs?: number): Promise<boolean> {
    const isWritten = () => {
      const last = workload.writes.findLast(
        (run) => run.outcome === 'acknowledged' && !run.isFromCutNode,
      );
      return last !== undefined && last.startMs >= fromMs;
    };
    const obstacle = () =>
      `no write to ${workload.database.name} succeeds (${secretRedactor(this.setting.options.secrets)(workload.writes.at(-1)?.error ?? 'no answer')})`;
    return this.until(isWritten, timeoutMs, obstacle);
  }

  async pause(ms: number): Promise<void> {
    const { signal } = this.setting.options;
    await sleep(systemClock, ms, signal);
    signal.throwIfAborted();
  }

  /** The current version of this very pod, or undefined if it is gone. */
  async reread(pod: Pod): Promise<Pod | undefined> {
    const found = await this.client
      .resource(pods)
      .get(namespacedName(pod))
      .catch(ignoring(isNotFound));
    return found && uidOf(found) === uidOf(pod) ? found : undefined;
  }

  async deletePod(pod: Pod, gracePeriodSeconds?: number): Promise<void> {
    await this.client
      .resource(pods)
      .delete(namespacedName(pod), { preconditions: { uid: uidOf(pod) }, gracePeriodSeconds })
      .catch(ignoring(isNotFoundOrConflict));
  }
}

function stateOf(pod: Pod): MemberState {
  if (pod.metadata.deletionTimestamp) return 'terminating';
  return isUp(pod) ? 'ready' : 'not-ready';
}
