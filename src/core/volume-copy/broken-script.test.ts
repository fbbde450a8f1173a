import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { commandWithScriptId, stopScript } from './broken-script.ts';

const AS_POD = ['--map-root-user', '--pid', '--kill-child', '--mount-proc'];

it.skipIf(spawnSync('unshare', [...AS_POD, 'true']).status !== 0)(
  'stopScript() stops all processes of one script, and no others',
  () => {
    // cat ends only when no process of the script has the pipe open.
    const story = `ORDINAL_SCRIPT=other sleep 99 & other=$!
      "$@" | { read -r _; sh -c "$0"; cat; }
      kill $other; wait $other; echo $?`;
    const command = commandWithScriptId('first', '(sleep 99 &); echo started; sleep 99');
    const words = [...AS_POD, 'sh', '-c', story, stopScript('first'), ...command];
    const { stdout } = spawnSync('unshare', words, { timeout: 30_000, killSignal: 'SIGKILL' });
    expect(stdout.toString()).toBe('143\n');
  },
);
