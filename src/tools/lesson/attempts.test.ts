import { expect, test } from 'vitest';
import { OrdinalError } from '../../core/base/errors.ts';
import { Attempts } from './attempts.ts';
import type { LessonEvent } from './experiment-operations.ts';
import type { Finding } from './lesson.ts';

const LINE: LessonEvent = { type: 'output', lines: ['hello'] };
const finding = (holds: boolean): Finding[] => [{ claim: 'It happened.', holds }];

/** Each run ends when the test says so. */
function withLesson() {
  const runs: {
    report: (event: LessonEvent) => void;
    signal: AbortSignal | undefined;
    end: (findings: Finding[]) => void;
    fail: (error: Error) => void;
  }[] = [];
  const attempts = new Attempts({
    run: (_, report, signal) =>
      new Promise((end, fail) => runs.push({ report, signal, end, fail })),
  });
  return { attempts, runs };
}

test('a guess counts once its result was observed, and a repetition does not change it', async () => {
  const { attempts, runs } = withLesson();
  for (const [holds, isJudged] of [
    [false, false],
    [true, true],
    [false, true],
  ] as const) {
    const running = attempts.run('names-stay', runs.length);
    runs.at(-1)!.end(finding(holds));
    await running;
    expect(attempts.byId.get('names-stay')).toMatchObject({ guess: 0, state: 'ended', isJudged });
  }
});

test('a timeout is reported with its advice, and judges no guess', async () => {
  const { attempts, runs } = withLesson();
  const running = attempts.run('names-stay', 0);
  runs[0]!.fail(new OrdinalError('ORD_LESSON_STUCK', 'it timed out', { action: 'run it again' }));
  await running;
  expect(attempts.byId.get('names-stay')).toMatchObject({
    error: 'it timed out; run it again',
    isJudged: false,
  });
});

test('the next guess cancels a running experiment, whose late results are dropped', async () => {
  const { attempts, runs } = withLesson();
  const first = attempts.run('names-stay', 0);
  runs[0]!.report(LINE);
  void attempts.run('in-order', 1);
  expect(runs.map(({ signal }) => signal?.aborted)).toEqual([true, false]);
  runs[0]!.report(LINE);
  runs[0]!.end(finding(true));
  await first;
  expect(Object.fromEntries(attempts.byId)).toEqual({
    'names-stay': { guess: 0, state: 'cancelled', events: [LINE], isJudged: false },
    'in-order': { guess: 1, state: 'resetting', events: [], isJudged: false },
  });
});

test('an experiment or a choice that does not exist changes nothing', async () => {
  const { attempts, runs } = withLesson();
  await expect(attempts.run('nonsense', 0)).rejects.toThrow('no experiment');
  await expect(attempts.run('names-stay', 7)).rejects.toThrow('no such choice');
  expect([runs.length, attempts.byId.size]).toEqual([0, 0]);
});
