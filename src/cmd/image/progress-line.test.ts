// How far something is, in a terminal and in a log.
import { expect, test } from 'vitest';
import { createProgressLine } from './progress-line.ts';

function follow(isTTY: boolean, columns = 80) {
  const written: string[] = [];
  const output = { isTTY, columns, write: (text: string) => written.push(text) };
  let nowMs = 0;
  const line = createProgressLine('app:1', { output, nowMs: () => nowMs });
  const update = (atMs: number, doneBytes: number) => {
    nowMs = atMs;
    line.update({ doneBytes, totalBytes: 2_000_000 });
  };
  return { written, update, line };
}

test('on a terminal, the progress line is rewritten in place and cleared at the end', () => {
  const { written, update, line } = follow(true);
  update(200, 1_000_000);
  update(210, 1_100_000); // too soon to be read
  update(220, 2_000_000);
  line.end();
  const start = '\r\u001B[K';
  expect(written).toEqual([
    `${start}app:1: contacting the registry`,
    `${start}app:1: 1 MB of 2 MB`,
    `${start}app:1: 2 MB of 2 MB, unpacking`,
    start,
  ]);
});

test('a progress line that is wider than the terminal is truncated, so that it can be rewritten', () => {
  const { written } = follow(true, 10);
  expect(written).toEqual(['\r\u001B[Kapp:1: co']);
});

test('without a terminal, progress is printed at once and then every ten seconds', () => {
  const { written, update, line } = follow(false);
  update(200, 1_000_000);
  update(10_000, 1_500_000);
  update(10_100, 2_000_000);
  line.end();
  expect(written).toEqual(['app:1: contacting the registry\n', 'app:1: 1.5 MB of 2 MB\n']);
});
