// For tests of what is done with programs that not every machine has, or only as BusyBox has them.
import type { TestContext } from 'vitest';
import { missingTools } from './command-runner.ts';

/** Skips a test, saying which of them it lacks; with `NOTHING_MISSING=true` it runs and fails. */
export function skipWithout({ skip }: TestContext, tools: readonly string[]): void {
  const missing = process.env['NOTHING_MISSING'] === 'true' ? [] : missingTools(tools);
  skip(missing.length > 0, `not installed, or only of BusyBox: ${missing.join(', ')}`);
}
