// For tests of what is done with programs that not every machine has, or only as BusyBox has them.
import { existsSync, realpathSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { TestContext } from 'vitest';
import { missingTools } from './command-runner.ts';
import { notInstalled } from './skip-reasons.fixture.ts';

/**
 * The reason to skip tests whose scripts need GNU options. The demo and the README's commands do
 * not need them.
 */
export const noGnuPrograms = /busybox/.test(realpathSync('/bin/sh'))
  ? 'the scripts of these tests are for the programs of GNU, not of BusyBox'
  : undefined;

/** The product starts these from the user's PATH, and the others from the system's directories. */
const CLIENTS = ['helm', 'helm3', 'helmfile', 'kubectl', 'kustomize'];

const isClientInPath = (tool: string) =>
  CLIENTS.includes(tool) &&
  (process.env['PATH'] ?? '').split(delimiter).some((folder) => existsSync(join(folder, tool)));

/** Skips a test, saying which of them it lacks; with `NOTHING_MISSING=true` it runs and fails. */
export function skipWithout({ skip }: TestContext, tools: readonly string[]): void {
  if (process.env['NOTHING_MISSING'] === 'true') return;
  const missing = missingTools(tools.filter((tool) => !isClientInPath(tool)));
  skip(missing.length > 0, notInstalled(missing));
}
