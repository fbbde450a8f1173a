// Errors for local faults (disk, ports, kernel). Each has a stable code, a message, the cause and a
// suggested action. API requests fail with StatusError (api/meta/status-error.ts) instead.
import type { ErrorCode } from './error-codes.ts';

export class OrdinalError extends Error {
  override name = 'OrdinalError';
  /** A stable code that begins with `ORD_`. */
  readonly code: ErrorCode;
  /** What the user can do about it, one sentence. */
  readonly action: string | undefined;

  constructor(
    code: ErrorCode,
    message: string,
    options: { action?: string | undefined; cause?: unknown } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.action = options.action;
  }
}

/** The text of anything thrown. */
export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** The system error code (`ENOENT`, …) of anything thrown, if it has one. */
export function systemErrorCode(error: unknown): string | undefined {
  const code = (error as { code?: unknown } | undefined)?.code;
  return typeof code === 'string' ? code : undefined;
}

/** True if there is no space, or no space for this user. */
export function isDiskFull(error: unknown): boolean {
  return ['ENOSPC', 'EDQUOT'].includes(systemErrorCode(error) ?? '');
}
