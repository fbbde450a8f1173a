// The rule for every row: advice comes to an end. After the steps, `why` and the commands that had
// failed repeat none of them, and what they still advise leaves the set healthy with its data.
import { expect } from 'vitest';
import type { Stage } from '../scenario.ts';
import type { Problem } from './situation.ts';
import { askWhy, historyOf, paste, quotedIn, runOrdinal, untilWhy } from './user.ts';

const IS_COMMAND = /^\S*(kubectl|ordinal|helm|node)\S* \S+ \S/;
/** Looking at something again is no step. */
const ONLY_SHOWS = /^\S+( --\S+ \S+)* (get|describe|logs|top|why|backup list) /;

type Row = Pick<Problem, 'declines' | 'edit' | 'keeps'>;

async function exists({ namespace }: Stage, word: string): Promise<boolean> {
  return (await namespace.kubectl('get', word, '--ignore-not-found', '-o=name')) !== '';
}

async function adviceOfWhy(stage: Stage, { declines }: Row): Promise<string[]> {
  const commands: string[] = [];
  for (const about of new Set([stage.db.word, ...historyOf(stage).askedAbout])) {
    if (!(await exists(stage, about))) continue;
    const { reasons, notes } = await askWhy(stage, about);
    const steps = reasons.flatMap(({ opens }) => opens).filter(({ how }) => !declines?.test(how));
    commands.push(...steps.flatMap((step) => step.commands), ...notes.flatMap(quotedIn));
  }
  return commands;
}

export async function expectAdviceToEnd(stage: Stage, row: Row): Promise<void> {
  const { db } = stage;
  const { pasted, failed } = historyOf(stage);
  const printed: string[] = [];
  let hasChanged = false;
  for (const args of failed.splice(0)) {
    const { code, stderr } = await runOrdinal(stage, ...args);
    printed.push(...quotedIn(stderr), ...(stderr.match(/(?<=^ {2}).*/gm) ?? []));
    hasChanged ||= code === 0;
  }
  printed.push(...(await adviceOfWhy(stage, row)));
  const steps = [...new Set(printed)].filter(
    (line) => IS_COMMAND.test(line) && !ONLY_SHOWS.test(line) && !row.declines?.test(line),
  );
  expect(
    steps.filter((line) => pasted.has(line)),
    'the steps that are advised again',
  ).toEqual([]);
  await paste(stage, steps, row.edit);
  if ((steps.length === 0 && !hasChanged) || !(await exists(stage, db.word))) return;
  await untilWhy(stage, db.word, [
    `nothing is pending after the remaining advice:\n${steps.join('\n')}`,
    ({ reasons }) => reasons.length === 0,
  ]);
  await db.expectData(row.keeps ?? db.written);
}
