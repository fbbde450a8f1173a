import type { SpawnOptionsWithoutStdio } from 'node:child_process';
import type { Browser } from 'playwright-core';

export interface StartedPage {
  readonly link: string;
  readonly pid: number;
  errorOutput(): string;
  /** Ctrl-C; resolves with the exit code. */
  stop(): Promise<number | null>;
}

export const chromiumPath: string | undefined;
export function startBrowser(): Promise<Browser>;
export function startPage(
  words: readonly string[],
  options?: SpawnOptionsWithoutStdio,
): Promise<StartedPage>;
