// Events about PVCs. Each is recorded when it is new and then every 15 seconds, not at every sync.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { keyOf } from '../../../core/api/meta/object.ts';
import { monotonicMs, type Clock } from '../../../core/base/clock.ts';
import type { EventRecorder } from '../../../core/client/controller-context.ts';
import type { ClaimEvent } from './plan/plan-claim.ts';

/** The resync period of upstream's binder. */
export const RESYNC_MS = 15_000;

export class ClaimEvents {
  readonly #recorder: EventRecorder;
  readonly #clock: Clock;
  readonly #told = new Map<string, { text: string; timeMs: number }>();

  constructor({ recorder, clock }: { recorder: EventRecorder; clock: Clock }) {
    this.#recorder = recorder;
    this.#clock = clock;
  }

  tell(claim: PersistentVolumeClaim, { type, reason, message }: ClaimEvent): void {
    const text = `${claim.metadata.uid} ${reason} ${message}`;
    const timeMs = monotonicMs(this.#clock);
    const last = this.#told.get(keyOf(claim));
    if (last?.text === text && timeMs - last.timeMs < RESYNC_MS) return;
    this.#told.set(keyOf(claim), { text, timeMs });
    this.#recorder.event(claim, type, { reason, message });
  }

  forget(key: string): void {
    this.#told.delete(key);
  }
}
