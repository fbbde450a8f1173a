// How a skipped test gives its reason, which test/support/skip-reporter.ts prints after the run.
import type { TestOptions } from 'vitest';

declare module 'vitest' {
  interface TaskMeta {
    skipReason?: string;
  }
}

/** The names of the programs follow it, separated by commas. */
export const NOT_INSTALLED = 'not installed, or only of BusyBox: ';

/** The reason to skip tests that need these missing programs. Undefined if there are none. */
export const notInstalled = (missing: readonly string[]) =>
  missing.length > 0 ? NOT_INSTALLED + missing.join(', ') : undefined;

/**
 * The options of a test or a suite that is skipped if there is a reason. Unlike `skipIf`, they keep
 * that reason. With `NOTHING_MISSING=true` it runs and fails.
 */
export function skipFor(reason: string | undefined): Pick<TestOptions, 'skip' | 'meta'> {
  if (reason === undefined || process.env['NOTHING_MISSING'] === 'true') return {};
  return { skip: true, meta: { skipReason: reason } };
}
