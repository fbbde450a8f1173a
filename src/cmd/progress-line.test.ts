import { expect, it } from 'vitest';
import { ManualClock } from '../core/base/manual-clock.ts';
import { progressLine } from './progress-line.ts';

it('shows bytes and the time remaining on a terminal, and clears the line at the end', () => {
  const lines: string[] = [];
  const terminal = { isTTY: true, columns: 80, write: (text: string) => lines.push(text.slice(4)) };
  const clock = new ManualClock();
  const report = progressLine(terminal, clock);
  const at = (bytes: number) => report?.({ what: 'reading', bytes, totalBytes: 100e6 });
  at(0);
  at(1e6);
  clock.advance(2000);
  at(20e6);
  report?.(undefined);
  expect(lines).toEqual([
    'reading: 0 B of 100 MB',
    'reading: 20 MB of 100 MB, 10 MB/s, 8s left',
    '',
  ]);
  expect(progressLine({ ...terminal, isTTY: false })).toBeUndefined();
});
