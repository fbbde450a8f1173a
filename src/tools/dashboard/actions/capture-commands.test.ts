import { expect, test } from 'vitest';
import { asWarning } from '../../../core/base/pure/concern.ts';
import { captureCommands } from './capture-commands.ts';
import type { ProgramRunner, RunOptions } from './job.ts';

function capture(failing: (options: RunOptions) => void) {
  const run: ProgramRunner['run'] = (_, options) => {
    failing(options);
    return Promise.reject(new Error('The command failed with exit code 1.'));
  };
  const { signal } = new AbortController();
  return captureCommands({ run } as ProgramRunner, [{ program: 'ordinal', args: [] }], { signal });
}

test('concerns and the failure arrive as data, whatever their texts quote', async () => {
  const concern = asWarning('other-images', 'its log has\nordinal: warning: a line');
  const captured = await capture(({ onOutput, onMessage }) => {
    onOutput('ordinal: warning: as it is printed\n', 'stderr');
    onMessage?.({ concern });
    onMessage?.({ failure: 'nothing was changed' });
  });
  expect(captured).toEqual({ stdout: '', concerns: [concern], failure: 'nothing was changed' });
});

test('a command that reports no failure is quoted', async () => {
  const captured = await capture(({ onOutput }) => onOutput('error: unknown option\n', 'stderr'));
  expect(captured.failure).toBe('error: unknown option');
});
