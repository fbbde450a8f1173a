import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { localHelperShell } from './local-shell.fixture.ts';

it.skipIf(!existsSync('/proc/self/environ'))(
  'an interrupted script can clean up, and write its output meanwhile',
  async () => {
    const interruption = new AbortController();
    let output = '';
    const onStdout = (piece: Buffer) => {
      output += piece.toString();
      interruption.abort(new Error('interrupted'));
    };
    const script = `trap 'trap "" TERM; echo cleaned; exit' TERM; sleep 60 & echo started; wait`;
    const running = localHelperShell(interruption.signal).exec(script, {
      onStdout,
      cleansUp: true,
    });
    await expect(running).rejects.toThrow('interrupted');
    expect(output).toBe('started\ncleaned\n');
  },
);
