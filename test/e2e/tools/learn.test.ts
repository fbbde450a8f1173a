// `ordinal learn --terminal`: every claim of the lesson, on real pods of both runtimes.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { STEPS } from '../../../src/tools/lesson/steps.ts';
import { follow, type CommandResult } from '../support/kubectl.ts';
import { leftovers } from '../support/leftovers.ts';
import { describeUnless, noPods, ordinal, ordinalWords } from '../support/server.ts';
import { until } from '../support/until.ts';

const LESSON_MS = 600_000;
const experiments = STEPS.flatMap((step) => step.experiments);
const claims = experiments.flatMap((experiment) => Object.values(experiment.claims));
const noGetent =
  spawnSync('sh', ['-c', 'command -v getent']).status === 0 ? undefined : 'getent is not installed';

async function expectNothingLeft(output: string): Promise<void> {
  const folder = /^ {2}cd (\S+) &&/m.exec(output)?.[1] ?? '';
  expect(folder).not.toBe('');
  const left = () => [...leftovers(folder), ...(existsSync(folder) ? [folder] : [])];
  await until('nothing of the cluster is left', () => left().length === 0, {
    seconds: 60,
    show: () => left().join('\n'),
  });
}

/** All guesses are right but the first. */
const guesses = experiments.map(({ answer }, at) => (at === 0 ? 1 : answer + 1)).join('\n');
const RUNS = [
  { runtime: 'sandbox', refusal: noPods ?? noGetent, stdin: guesses },
  { runtime: 'process', refusal: noGetent, stdin: '' },
];

/** Both at once: they mostly wait. */
const results = new Map<string, CommandResult>();
beforeAll(async () => {
  const runs = RUNS.filter(({ refusal }) => refusal === undefined).map(
    async ({ runtime, stdin }) => {
      const words = ['learn', '--terminal', '--runtime', runtime];
      results.set(runtime, await ordinal(words, { stdin, timeoutMs: LESSON_MS }));
    },
  );
  await Promise.all(runs);
}, LESSON_MS + 10_000);

for (const { runtime, refusal, stdin } of RUNS) {
  describeUnless(refusal, `the lesson with the ${runtime} runtime`, () => {
    const text = () => results.get(runtime)?.stdout.replace(/\s+/g, ' ');

    test('runs to completion, and leaves nothing behind', async () => {
      const { code, stderr, stdout = '' } = results.get(runtime) ?? {};
      expect({ code, stderr }, stdout).toEqual({ code: 0, stderr: '' });
      await expectNothingLeft(stdout);
    }, 90_000);

    test.each(claims)('confirms this statement in its output: %s', (claim) => {
      expect(text()).toContain(`✓ ${claim}`);
    });

    test('each step asks a question, shows the commands and their effect, and then the answer', () => {
      expect(text()).toMatch(
        /In which order .*? Your guess .*? \$ kubectl scale statefulset\/db --replicas=3 .*? db-1 is ready.*? 2\) They stop/,
      );
      const score = /You guessed (.*?) right/.exec(text() ?? '')?.[1];
      expect(score).toBe(
        stdin === '' ? undefined : `${experiments.length - 1} of ${experiments.length}`,
      );
    });
  });
}

test('the lesson can start at any step, and Ctrl-C deletes its cluster', async () => {
  const learning = follow([...ordinalWords, 'learn', '--terminal', '--step', '6'], {});
  onTestFinished(() => learning.stop());
  learning.child.stdin.end();
  const show = () => learning.output();
  await until('an experiment runs', () => show().includes('$ kubectl'), { seconds: 120, show });
  learning.child.kill('SIGINT');
  await learning.ended;
  expect(learning.child.exitCode).toBe(130);
  expect(show()).not.toContain('Step 5');
  expect(show()).toMatch(/learn --terminal --step [67]\n$/);
  await expectNothingLeft(show());
}, 240_000);

test('a step number that does not exist is refused', async () => {
  const { code, stderr } = await ordinal(['learn', '--step', String(STEPS.length + 1)]);
  expect([code, stderr]).toEqual([1, expect.stringContaining(`from 1 to ${STEPS.length}`)]);
});
