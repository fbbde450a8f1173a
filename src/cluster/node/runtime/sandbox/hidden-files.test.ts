// Several nodes hide the same files at the same time, in a namespace that ends with the test.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { commandRunner } from '../command-runner.ts';
import { HIDDEN_FILES, hideFiles } from './hidden-files.ts';

const SPACE = ['unshare', '--mount', '--propagation', 'private'];
const LIST = `cd "$1" && find . -type c -exec stat -c '%i %n' {} +`;
const mounts = await commandRunner(SPACE).run(['mount', '-t', 'tmpfs', 'none', '/run']);
const isRefused = process.getuid?.() !== 0 || mounts.exitCode !== 0;

test.skipIf(isRefused)(
  'concurrent nodes and a restarted server share one complete overlay layer that hides root-only host files',
  async () => {
    const [command = '', ...args] = SPACE;
    // Other tests create root-only files in /var/tmp, which would rightly change the layer.
    const hold =
      'mount -t tmpfs none /run && mount -t tmpfs none /var/tmp && echo ready && exec sleep 600';
    const holder = spawn(command, [...args, 'sh', '-c', hold], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    onTestFinished(() => void holder.kill());
    await once(holder.stdout, 'data');
    const runner = commandRunner(['nsenter', `--mount=/proc/${holder.pid}/ns/mnt`]);
    const look = async () => {
      const found = await runner.run(['sh', '-c', LIST, 'sh', HIDDEN_FILES]);
      return found.stdout.split('\n').toSorted();
    };
    await Promise.all([1, 2, 3].map(() => hideFiles(runner)));
    const first = await look();
    expect(first.some((line) => line.endsWith(' ./etc/shadow'))).toBe(true);
    // Running containers use it as a lower layer, so it must not change.
    await hideFiles(runner);
    expect(await look()).toEqual(first);
    expect((await runner.run(['ls', '/run/ordinal'])).stdout).toBe('hidden\n');
  },
);
