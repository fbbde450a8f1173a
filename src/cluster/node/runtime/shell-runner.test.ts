import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { commandRunner, type CommandRunner } from './command-runner.ts';
import { shellRunner } from './shell-runner.ts';

let dir: string;
let runner: CommandRunner;
let started: ChildProcess[];
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "ordinal's-shell-"));
  started = [];
  const plain = commandRunner();
  const spawn: CommandRunner['spawn'] = (argv, stdio) => {
    const child = plain.spawn(argv, stdio);
    started.push(child);
    return child;
  };
  runner = shellRunner({ ...plain, spawn }, join(dir, 'run'));
});
afterEach(() => rmSync(dir, { recursive: true }));

const sh = (script: string) => runner.run(['sh', '-c', script]);

test('returns the stdout, stderr and exit code of the command', async () => {
  expect(await runner.run(['printf', '%s|', "it's", 'a\nb', '$HOME *'])).toEqual({
    exitCode: 0,
    stdout: "it's|a\nb|$HOME *|",
    stderr: '',
  });
  expect(await sh('pwd; echo no >&2; exit 7')).toEqual({
    exitCode: 7,
    stdout: '/\n',
    stderr: 'no\n',
  });
  expect(await sh('kill -9 $$')).toMatchObject({ exitCode: 137 });
  expect(await runner.run(['/no/such/program'])).toMatchObject({ exitCode: 127 });
  expect(readdirSync(join(dir, 'run'))).toEqual([]);
  expect(started.length).toBe(1);
});

test('commands run concurrently', async () => {
  const fifo = join(dir, 'fifo');
  await runner.run(['mkfifo', fifo]);
  const [read] = await Promise.all([
    runner.run(['cat', fifo]),
    runner.run(['sh', '-c', 'echo hello >"$1"', 'sh', fifo]),
  ]);
  expect(read.stdout).toBe('hello\n');
});

test('a started program keeps running after it has signalled readiness', async () => {
  const fifo = join(dir, 'fifo');
  await runner.run(['mkfifo', fifo]);
  const script = 'exec 4>&-; read -r line <"$1"; echo "$line" >"$1"';
  const forget = await runner.start(['sh', '-c', script, 'sh', fifo]);
  await writeFile(fifo, 'still here\n');
  expect(await readFile(fifo, 'utf8')).toBe('still here\n');
  forget();
  expect(await sh('echo next')).toMatchObject({ stdout: 'next\n' });
  // `start` also resolves if the program cannot be started. The caller detects the failure.
  (await runner.start(['/no/such/program']))();
  expect(started.length).toBe(1);
});

test('a shell that was killed is replaced by a new one', async () => {
  await sh('true');
  started[0]?.kill('SIGSTOP'); // so that it begins nothing
  const waiting = sh('true');
  started[0]?.kill('SIGKILL');
  await expect(waiting).rejects.toThrow('the shell has exited');
  expect(await sh('echo again')).toMatchObject({ stdout: 'again\n' });
  expect(started.length).toBe(2);
});

test('a running command completes even if its shell is killed', async () => {
  const begun = join(dir, 'begun');
  const end = join(dir, 'end');
  await runner.run(['mkfifo', begun, end]);
  const waiting = runner.run(['sh', '-c', 'echo >"$1"; cat "$2"', 'sh', begun, end]);
  await readFile(begun);
  started[0]?.kill('SIGKILL');
  await once(started[0] as ChildProcess, 'exit');
  expect(await sh('echo again')).toMatchObject({ stdout: 'again\n' });
  await writeFile(end, 'done');
  expect(await waiting).toEqual({ exitCode: 0, stdout: 'done', stderr: '' });
});
