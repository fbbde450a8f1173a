// What every step of an expansion is given.
import type { Clock } from '../../core/base/clock.ts';
import type { Warn } from '../../core/base/pure/warning.ts';
import type { Client } from '../../core/client/client.ts';

export interface ExpandOptions {
  readonly client: Client;
  readonly clock: Clock;
  /** How long to wait for the volumes, and again for the deletion of the set. */
  readonly timeoutMs: number;
  readonly isDryRun?: boolean | undefined;
  /** Ends the wait for the volumes. It does not interrupt the recreation of a set. */
  readonly signal?: AbortSignal | undefined;
  /** Gets a sentence for each step. */
  readonly report: (progress: string) => void;
  readonly warn: Warn;
}
