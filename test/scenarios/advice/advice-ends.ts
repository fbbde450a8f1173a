// The rule for every row: advice comes to an end. After the steps, `why` and the commands that had
// failed repeat none of them, and what they still advise leaves the set healthy with its data.
import { expect } from 'vitest';
import type { Stage } from '../scenario.ts';
import type { Problem } from './situation.ts';
import { askWhy, historyOf, paste, quotedIn, runOrdinal, untilWhy } from './user.ts';

const IS_COMMAND = /^\S*(kubectl|ordinal|helm|node)\S* \S+ \S/;
/** Looking at something again is no step. */
const ONLY_SHOWS = /^\S+( --\S+ ('[^']*'|\S+))* (get|describe|logs|top|why|backup list) /;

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
  const taken = new Set(pasted);
  let hasChanged = false;
  const follow = async (printed: readonly string[]) => {
    const steps = [...new Set(printed)].filter(
      (line) => IS_COMMAND.test(line) && !ONLY_SHOWS.test(line) && !row.declines?.test(line),
    );
    const repeated = steps.filter((line) => taken.has(line));
    expect(repeated, 'the steps that are advised again').toEqual([]);
    const remaining = steps.filter((line) => !pasted.has(line));
    await paste(stage, remaining, row.edit);
    hasChanged ||= remaining.length > 0;
  };
  for (const args of failed.splice(0)) {
    const { code, stderr } = await runOrdinal(stage, ...args);
    hasChanged ||= code === 0;
    await follow([...quotedIn(stderr), ...(stderr.match(/(?<=^ {2}).*/gm) ?? [])]);
  }
  await follow(await adviceOfWhy(stage, row));
  if (!hasChanged || !(await exists(stage, db.word))) return;
  // `why` reports some problems only when nothing else is pending.
  await untilWhy(stage, db.word, [
    'nothing is pending after the remaining advice',
    async ({ reasons }) => {
      await follow(await adviceOfWhy(stage, row));
      return reasons.length === 0;
    },
  ]);
  await db.expectData(row.keeps ?? db.written);
}
