// The final Status of exec and attach, sent on the error channel (API-734).
import type { Status } from '../../../core/api/generated/types.ts';
import { internalError, StatusError } from '../../../core/api/meta/status-error.ts';
import { errorMessage } from '../../../core/base/errors.ts';

const SUCCESS = { metadata: {}, status: 'Success' };

/**
 * The Status of a process that ended with `exitCode`. If that promise rejects, the Status is a
 * failure.
 */
export async function exitStatus(exitCode: Promise<number>): Promise<Partial<Status>> {
  try {
    const code = await exitCode;
    if (code === 0) return SUCCESS;
    return {
      metadata: {},
      status: 'Failure',
      message: `command terminated with non-zero exit code: exit status ${code}`,
      reason: 'NonZeroExitCode',
      details: { causes: [{ reason: 'ExitCode', message: String(code) }] },
    };
  } catch (error) {
    return error instanceof StatusError ? error.status : internalError(errorMessage(error)).status;
  }
}

/** What the error channel carries: JSON since version 4, before that only the text of a failure. */
export function errorChannelText(status: Partial<Status>, version: number): string {
  if (version >= 4) return JSON.stringify(status);
  return status.status === 'Success' ? '' : (status.message ?? '');
}
