import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { batchPrinter } from './print-untrusted.ts';

test('a batch is printed without control characters when the caller waits', async () => {
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  const lines = batchPrinter();
  for (const turn of [1, 2]) {
    lines.add('one\n');
    lines.add('\u001B[2Jtwo\n');
    await nextTurn();
    expect(write).toHaveBeenNthCalledWith(turn, 'one\n?[2Jtwo\n');
  }
  lines.flush();
  expect(write).toHaveBeenCalledTimes(2);
});
