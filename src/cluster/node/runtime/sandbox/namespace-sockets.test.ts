import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { SOCKET_PROGRAM } from './namespace-sockets.ts';

/** Asks for sockets, and is killed before it has taken any. */
const KILLED_ASKER = `
const stdio = ['ignore', 'ignore', 'ignore', 'ipc'];
const child = require('node:child_process').spawn(process.execPath, ['--eval', process.argv[1]], { stdio });
for (const id of [1, 2, 3]) child.send({ id, protocol: 'tcp', address: '127.0.0.1', port: 0 });
child.once('internalMessage', () => {
  require('node:fs').writeSync(1, String(child.pid));
  process.kill(process.pid, 'SIGKILL');
});`;

function isRunning(pid: string): boolean {
  try {
    return !/^State:\s*Z/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return false;
  }
}

test('the helper that creates sockets exits when its parent is killed', async () => {
  const asker = spawn(process.execPath, ['--eval', KILLED_ASKER, SOCKET_PROGRAM], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [pid] = await once(asker.stdout, 'data');
  await once(asker, 'exit');
  await expect.poll(() => isRunning(String(pid))).toBe(false);
});
