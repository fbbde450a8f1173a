import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import type { ContainerStatus, Pod } from '../../../core/api/generated/types.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import type { ReadLogOptions } from '../../../core/client/pod-streams.ts';
import type { LogBatch, LogLine } from '../protocol.ts';
import { streamLogs, type LogSources } from './log-stream.ts';

const pod: Pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'db-0', namespace: 'shop', uid: '1' },
  status: {
    containerStatuses: [
      {
        name: 'main',
        image: '',
        imageID: '',
        ready: true,
        restartCount: 0,
        state: { running: {} },
      },
    ],
  },
};

test('an interrupted log stream resumes without duplicate lines, in UTC and without colour codes', async () => {
  const clock = new ManualClock();
  const closing = new AbortController();
  const log = ['2026-01-01T13:00:00.5+01:00 \u001B[31mone\u001B[0m', '2026-01-01T12:00:00.75Z two'];
  const queries: ReadLogOptions['query'][] = [];
  const read = async ({ query, onLine }: ReadLogOptions) => {
    log.slice(0, queries.push(query)).forEach(onLine);
    throw new Error('reset');
  };
  const lines: LogLine[] = [];
  const streaming = streamLogs(
    { clock, read, onChange: () => () => {}, pods: () => [pod], query: { previous: false } },
    {
      send: async (batch) => void lines.push(...batch.lines),
      onInput() {},
      signal: closing.signal,
    },
  );
  const afterASecond = () => (clock.advance(1000), queries.length);
  await expect.poll(afterASecond).toBeGreaterThan(3);
  closing.abort();
  await streaming;
  expect(lines.map(({ time, text }) => `${time} ${text}`)).toEqual([
    '2026-01-01T12:00:00.500000000Z one',
    '2026-01-01T12:00:00.750000000Z two',
  ]);
  expect(queries[1]).toMatchObject({ follow: 'true', sinceTime: '2026-01-01T12:00:00Z' });
});

/** A crash loop in which each run prints its number, unless it is `silent`. */
function crashLoop(query: LogSources['query'], silent = false) {
  const clock = new ManualClock();
  const closing = new AbortController();
  onTestFinished(() => closing.abort());
  const loop = { run: 1, shown: [] as string[], notes: [] as readonly string[] };
  const statusOf = (): ContainerStatus => ({
    ...pod.status!.containerStatuses![0]!,
    state: { waiting: {} },
    lastState: { terminated: { exitCode: 7, containerID: `${loop.run}` } },
  });
  const pods = () =>
    ['db-1', 'db-10'].map((name) => ({
      ...pod,
      metadata: { name, uid: name },
      status: { containerStatuses: [statusOf()] },
    }));
  // The server is ahead of the status, and already has the second run.
  const read = async ({ pod: name, onLine }: ReadLogOptions) => {
    const run = Math.max(loop.run, 2);
    if (!silent) onLine(`2026-01-01T12:00:0${run}Z ${name} run ${run}`);
  };
  const send = async ({ isFirst, lines, notes }: LogBatch) => {
    loop.shown = [...(isFirst ? [] : loop.shown), ...lines.map(({ text }) => text)];
    loop.notes = notes;
  };
  void streamLogs(
    { clock, read, pods, query, onChange: () => () => {} },
    { send, onInput() {}, signal: closing.signal },
  );
  return async (run: number) => {
    loop.run = run;
    for (let second = 0; second < 10; second++) {
      clock.advance(1000);
      await setImmediate();
    }
    return loop;
  };
}

test('each run of a crash loop is shown once, and only for the chosen pod', async () => {
  const after = crashLoop({ previous: false, pod: 'db-1' });
  for (const run of [1, 2]) await after(run);
  expect((await after(3)).shown).toEqual(['db-1 run 2', 'db-1 run 3']);
});

test('the previous containers are those of the last crash', async () => {
  const after = crashLoop({ previous: true });
  await after(2);
  expect((await after(3)).shown).toEqual(['db-1 run 3', 'db-10 run 3']);
});

test('a previous container that printed nothing is not taken for none', async () => {
  const { notes } = await crashLoop({ previous: true, pod: 'db-1' }, true)(1);
  expect(notes).toEqual([
    'The previous container main of db-1 printed nothing, and exited with code 7.',
  ]);
});
