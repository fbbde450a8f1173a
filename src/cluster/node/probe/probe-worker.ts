// Runs one probe of one container periodically, and applies the probe's thresholds. A container
// that has never been ready gets extra runs between periods. Extra runs can only make the container
// ready earlier, because a failed extra run is neither counted nor reported.
import type { Probe } from '../../../core/api/generated/types.ts';
import { monotonicMs, type Clock, type Timer } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { failedProbe, type ProbeOutcome } from './probe-outcome.ts';

export type ProbeKind = 'startup' | 'liveness' | 'readiness';

export interface ProbeWorkerOptions {
  readonly kind: ProbeKind;
  readonly probe: Probe;
  readonly clock: Clock;
  /** When the container started, in milliseconds since the epoch. */
  readonly startedAtMs: number;
  readonly run: () => Promise<ProbeOutcome>;
  /** Called for each run that counts. */
  readonly onRun?: (success: boolean) => void;
  /** A single run failed. */
  readonly onFailure: (output: string) => void;
  /** A run succeeded with a warning. */
  readonly onWarning: (output: string) => void;
  /** A threshold was reached and the result changed. */
  readonly onResult: (success: boolean) => void;
}

/** The delay of the first extra run, doubled each time. */
const EXTRA_DELAY_MS = 100;

export class ProbeWorker {
  readonly #options: ProbeWorkerOptions;
  #timer: Timer | undefined;
  #stopped = false;
  #last: boolean | undefined;
  #count = 0;
  #result: boolean | undefined;
  #wasReady: boolean;
  /** When the next run of the probe's own period is due. */
  #dueMs = 0;
  #extraDelayMs = EXTRA_DELAY_MS;

  /** `result` is the last result from before a kubelet restart. */
  constructor(options: ProbeWorkerOptions, result: boolean | undefined) {
    this.#options = options;
    this.#result = result;
    this.#wasReady = result === true;
  }

  start(): void {
    const { clock, probe, startedAtMs } = this.#options;
    // A start time in the future means that the clock was set back.
    const ageMs = Math.max(clock.now() - startedAtMs, 0);
    const delayMs = Math.max((probe.initialDelaySeconds ?? 0) * 1000 - ageMs, 0);
    this.#dueMs = monotonicMs(clock) + delayMs;
    this.#schedule();
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  #schedule(): void {
    const { clock, probe, kind } = this.#options;
    const eager = kind === 'readiness' && !this.#wasReady && (probe.successThreshold ?? 1) === 1;
    const leftMs = Math.max(this.#dueMs - monotonicMs(clock), 0);
    const extra = eager && this.#last === false && this.#extraDelayMs < leftMs;
    const delayMs = extra ? this.#extraDelayMs : leftMs;
    if (extra) this.#extraDelayMs *= 2;
    this.#timer = clock.schedule(delayMs, () => void this.#tick(extra));
  }

  async #tick(extra: boolean): Promise<void> {
    const { clock, probe, run } = this.#options;
    const periodMs = (probe.periodSeconds ?? 10) * 1000;
    if (!extra) this.#dueMs = monotonicMs(clock) + periodMs;
    const outcome = await run().catch((error: unknown) => failedProbe(errorMessage(error)));
    if (this.#stopped) return;
    if (!extra || outcome.success) this.#record(outcome);
    if (!this.#onHold()) this.#schedule();
  }

  #record(outcome: ProbeOutcome): void {
    this.#count = this.#last === outcome.success ? this.#count + 1 : 1;
    this.#last = outcome.success;
    this.#options.onRun?.(outcome.success);
    if (!outcome.success) this.#options.onFailure(outcome.output);
    else if (outcome.output !== '') this.#options.onWarning(outcome.output);
    this.#judge(outcome.success);
  }

  #judge(success: boolean): void {
    const { probe, onResult } = this.#options;
    const threshold = success ? (probe.successThreshold ?? 1) : (probe.failureThreshold ?? 3);
    if (this.#count < threshold || this.#result === success) return;
    this.#result = success;
    this.#wasReady ||= success;
    onResult(success);
  }

  /**
   * Whether probing has ended: a startup probe stops after its first result, and a liveness probe
   * after a failure, because the container is then restarted.
   */
  #onHold(): boolean {
    const { kind } = this.#options;
    if (kind === 'startup') return this.#result !== undefined;
    return kind === 'liveness' && this.#result === false;
  }
}
