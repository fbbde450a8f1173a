// What the cells of the table require of the database and of a command's words.
import { expect } from 'vitest';
import { ROWS } from './stock-databases.ts';
import type { Outcome, StockSet } from './stock-set.ts';

/** One column. It resolves with a few words on what has happened, and throws if that is wrong. */
export type Cell = (set: StockSet) => Promise<string>;

export const CONSENT = '--allow-data-loss';
export const NOT_STORED = 'not in the backup';

const NEEDLESS = /^.*(warning|\blos[est]|not in the backup|inconclusive|appendonly).*$/gim;

export function expectSuccess({ succeeded }: Outcome): void {
  expect(succeeded, 'the command succeeds').toBe(true);
}

export function expectQuietSuccess(outcome: Outcome): void {
  expectSuccess(outcome);
  expect(outcome.text.match(NEEDLESS) ?? [], 'needless words').toEqual([]);
}

/** The database's directory must be named as such, not only as a part of another path. */
export function expectDirectoryNamed({ row }: StockSet, { text }: Outcome): void {
  const paths = text.match(/(?<![\w./-])\/[\w/]+/g) ?? [];
  expect(paths, 'the paths that are named').toContain(row.database.directory);
}

/** Requires that the member has not been stopped, and that no stop has been ordered. */
export async function untouched<T>(set: StockSet, mark: string, run: () => Promise<T>): Promise<T> {
  const state = async () => ({ pod: await set.podUid(), spec: (await set.read()).spec });
  const before = await state();
  const result = await run();
  expect(await state(), 'the member and its set are unchanged').toEqual(before);
  expect(await set.count(mark), 'the rows of the running database').toBe(ROWS);
  return result;
}

export function expectQuestion(set: StockSet, outcome: Outcome): void {
  expect(outcome.succeeded, 'the command succeeds').toBe(false);
  expect(outcome.text).toContain(CONSENT);
  expect(outcome.text).not.toContain('only the manifests');
  expectDirectoryNamed(set, outcome);
}
