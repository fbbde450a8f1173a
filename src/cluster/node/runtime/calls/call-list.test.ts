import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { installSyscallRunner } from '../caller-file.ts';
import { temporaryDirectory } from '../testing/runtime-test-kit.ts';
import { SyscallList } from './call-list.ts';
import { syscallRunnerProgram } from './machine-code.ts';
import { copyBytes, exitCode, fork } from './processes.ts';

const dir = temporaryDirectory();
afterAll(() => rmSync(dir, { recursive: true }));

function run(
  list: SyscallList,
  input = '',
): { status: number | null; stdout: string; stderr: string } {
  const file = join(dir, 'list');
  writeFileSync(file, list.toBuffer());
  const { status, stdout, stderr } = spawnSync(installSyscallRunner(dir), [file], {
    input,
    encoding: 'utf8',
  });
  return { status, stdout, stderr };
}

test('system calls run in order, and later calls can use the results of earlier ones', () => {
  const list = new SyscallList({ errors: 2 });
  const length = list.word();
  const buffer = list.bytes(Buffer.alloc(64));
  list.call('read', [0, buffer, 64], { result: length });
  list.call('write', [1, buffer, length]);
  list.exit(length);
  expect(run(list, 'seven\n\n')).toEqual({ status: 7, stdout: 'seven\n\n', stderr: '' });
});

test('a failed system call ends the program with its failure message and the errno text', () => {
  const list = new SyscallList({ errors: 2, errorMark: 'failed' });
  list.call('chdir', [list.text('/no/such')], { failure: 'way in' });
  list.exit(0);
  const { status, stderr } = run(list);
  expect(status).toBe(125);
  expect(stderr).toMatch(/^way in: no such file or directory +\nfailed$/);
});

test.for([
  [0, 0, ''],
  [-2, 125, 'way in: no such file or directory'],
] as const)(
  'a kernel reply with the result code %i makes the program exit with %i',
  ([answer, code, text]) => {
    const list = new SyscallList({ errors: 2 });
    const bytes = Buffer.from([0, 0, 0, 0, 1, 2, 3, 4]); // others may follow the number
    bytes.writeInt32LE(answer);
    list.check({ word: list.bytes(bytes) }, 'way in');
    list.exit(0);
    const { status, stderr } = run(list);
    expect([status, stderr.trim()]).toEqual([code, text]);
  },
);

test('a call list can branch on an error, on zero and on a positive result', () => {
  const list = new SyscallList({ errors: 2 });
  const zero = list.label();
  const positive = list.label();
  const failed = list.label();
  list.call('chdir', [list.text('/')], { onZero: zero });
  list.exit(1);
  list.place(zero);
  list.call('write', [1, list.text('x'), 1], { onPositive: positive });
  list.exit(2);
  list.place(positive);
  list.call('close', [99], { onError: failed });
  list.exit(3);
  list.place(failed);
  list.exit(4);
  expect(run(list)).toMatchObject({ status: 4, stdout: 'x' });
});

test.for([
  ['exit 42', 42],
  ['kill -TERM $$', 143],
] as const)('the exit status of `%s` is reported as a shell does', ([script, code]) => {
  const list = new SyscallList({ errors: 2 });
  const child = fork(list, () => {
    const argv = list.texts(['sh', '-c', script]);
    list.call('execve', [list.text('/bin/sh'), argv, list.texts([])]);
  });
  const status = list.word();
  list.call('wait4', [child, status.word, 0, 0]);
  list.exit(exitCode(list, status));
  expect(run(list).status).toBe(code);
});

test('copyBytes() copies all of its input', () => {
  const list = new SyscallList({ errors: 2 });
  copyBytes(list, 0, 1);
  list.exit(0);
  const text = 'x'.repeat(300_000);
  expect(run(list, text)).toEqual({ status: 0, stdout: text, stderr: '' });
});

test('there is a system call program for x64 and arm64, and other architectures are refused', () => {
  const machine = (architecture: NodeJS.Architecture) =>
    syscallRunnerProgram(architecture).readUInt16LE(18);
  expect([machine('x64'), machine('arm64')]).toEqual([62, 183]);
  expect(() => syscallRunnerProgram('s390x')).toThrow('architecture s390x');
});
