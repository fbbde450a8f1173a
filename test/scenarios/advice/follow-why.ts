// Causes a problem, runs what `ordinal why` prints, and checks the result and its price.
import { expect } from 'vitest';
import type { Stage } from '../scenario.ts';
import { headlessService } from '../test-set.ts';
import { expectAdviceToEnd } from './advice-ends.ts';
import type { Problem } from './situation.ts';
import { paste, saveManifest, untilWhy, type Answer, type PrintedStep } from './user.ts';

export async function followWhy(problem: Problem, stage: Stage): Promise<void> {
  const { db, namespace } = stage;
  if (!problem.ownsServices) await namespace.apply([headlessService('db')]);
  await problem.cause(stage);
  const { about: given = db.word, reasons, says = [] } = problem;
  const about = typeof given === 'string' ? given : given(stage);
  const first = await untilWhy(stage, about, [
    `why reports ${[...reasons, ...says].join(', ')}`,
    ({ reasons: found, text }) =>
      problem.mayNotArise ??
      (reasons.every((reason) => found.some((other) => other.reason === reason)) &&
        says.every((words) => words.test(text))),
  ]);
  const fewestReady = namespace.watchReady(db.written.map((one) => db.podName(one)));
  const readyBefore = fewestReady();
  const followed: PrintedStep[] = [];
  const follow = async (answer: Answer) => {
    const steps = chosenSteps(answer, problem);
    followed.push(...steps);
    const commands = steps.flatMap((step) => step.commands);
    await paste(stage, commands, problem.edit).catch((error: unknown) => {
      throw new Error(`the advice failed:\n${answer.text}`, { cause: error });
    });
  };

  if (problem.manifest) saveManifest(stage, problem.manifest);
  await problem.byHand?.(stage);
  await follow(first);
  await problem.next?.(stage);
  if (problem.isDeleted) await namespace.kubectl('wait', '--for=delete', about, '--timeout=120s');
  await untilWhy(stage, problem.isDeleted ? db.word : about, [
    `nothing is pending after this advice:\n${first.text}\nbut why reports:`,
    async (answer) => {
      if (problem.repeats) await follow(answer);
      return problem.isKept ?? answer.reasons.length === 0;
    },
  ]);

  const text = followed.map(({ how }) => how).join('\n');
  expect(readyBefore - fewestReady(), `members down after:\n${text}`).toBeLessThanOrEqual(
    announcedDown(text),
  );
  // `solved` of such a row ends the situation, so the rule has to be checked before it too.
  if (problem.isKept) await expectAdviceToEnd(stage, problem);
  await problem.solved?.(stage);
  await db.expectData(problem.keeps ?? db.written);
}

/** Several members may have the same step, which the user takes once. */
function chosenSteps({ reasons }: Answer, { declines }: Problem): PrintedStep[] {
  const steps = reasons.flatMap(({ opens }) => opens);
  return [...new Map(steps.map((step) => [JSON.stringify(step), step])).values()]
    .filter(({ how }) => !declines?.test(how))
    .map(({ how, commands }) => ({
      how,
      commands: commands.filter((command) => !declines?.test(command)),
    }));
}

/** Advice that does not mention an outage must not cause one. */
function announcedDown(text: string): number {
  if (/all members are down|the pods are then deleted/.test(text)) return Infinity;
  return /one at a time|is down until/.test(text) ? 1 : 0;
}
