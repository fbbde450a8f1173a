// Keeps the warnings about a body when the request fails later (API-114).
import { StatusError } from '../../../core/api/meta/status-error.ts';

/** Runs `work`, and attaches the warnings so far to its StatusError. */
export async function withWarningsOnError<T>(
  warnings: () => readonly string[],
  work: () => Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof StatusError) error.warnings = [...warnings(), ...error.warnings];
    throw error;
  }
}
