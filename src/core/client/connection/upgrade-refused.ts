// The server's refusal to turn a request into a stream.
import { errorMessage } from '../../base/errors.ts';

export class UpgradeRefused extends Error {
  readonly status: number;

  constructor(reason: unknown, status: number) {
    super(`${errorMessage(reason)} (HTTP ${status})`);
    this.status = status;
  }
}

/** Whether the error, or one of its causes, is a refusal with one of these HTTP statuses. */
export function isRefusedWith(error: unknown, ...statuses: number[]): boolean {
  if (error instanceof UpgradeRefused) return statuses.includes(error.status);
  return error instanceof Error && isRefusedWith(error.cause, ...statuses);
}
