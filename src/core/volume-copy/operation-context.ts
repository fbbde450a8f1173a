// The signal, callbacks and limits that each step of a backup, a restore or a move receives.
import { type Warn } from '../base/pure/warning.ts';

export interface OperationContext {
  /** Stops the operation and removes its temporary objects. */
  readonly signal: AbortSignal;
  /** Receives problems that do not stop the operation. */
  readonly warn: Warn;
  /** The image of the helper pods. Default: `host` on Ordinal, and Node.js on Debian elsewhere. */
  readonly image?: string | undefined;
  /**
   * With restic, allows passing storage credentials to helper pods even if those credentials also
   * give access to other namespaces' backups.
   */
  readonly shareCredentials?: boolean | undefined;
  /** The limit of each single wait. Default: 10 minutes, and a day for snapshots. */
  readonly timeoutMs?: number | undefined;
  /** How long restored pods must stay ready without a restart. Default: 30 seconds. */
  readonly minReadyMs?: number | undefined;
  /** Called while the data of a volume is transferred, and with undefined when that has ended. */
  readonly onProgress?: ((progress: Progress | undefined) => void) | undefined;
  /** Set by `retryIfHelperLost`, not by callers: a leased Job has expired, or its pod has ended. */
  readonly onHelperLost?: ((message: string) => void) | undefined;
}

export interface Progress {
  /** For example, `reading PVC shop/data-web-0`. */
  readonly what: string;
  readonly bytes: number;
  /** Undefined if it is not known in advance. */
  readonly totalBytes: number | undefined;
}

const DEFAULT_TIMEOUT_MS = 600_000;

export const timeoutOf = ({ timeoutMs }: OperationContext) => timeoutMs ?? DEFAULT_TIMEOUT_MS;

/** Picks the fields from the options of a call, and fills in the defaults. */
export function operationContextOf(options: Partial<OperationContext>): OperationContext {
  const { signal = new AbortController().signal, warn = () => {}, image, timeoutMs } = options;
  const { minReadyMs, onProgress, onHelperLost, shareCredentials } = options;
  return { signal, warn, image, timeoutMs, minReadyMs, onProgress, onHelperLost, shareCredentials };
}
