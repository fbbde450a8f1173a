import { rmSync, statSync, writeFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { installSyscallRunner } from './caller-file.ts';
import { syscallRunnerProgram } from './calls/machine-code.ts';
import { temporaryDirectory } from './testing/runtime-test-kit.ts';

const dir = temporaryDirectory();
afterAll(() => rmSync(dir, { recursive: true }));

test('the syscall runner binary is rewritten only if the installed file differs', () => {
  const path = installSyscallRunner(dir);
  const { ino } = statSync(path);
  expect(statSync(installSyscallRunner(dir)).ino).toBe(ino);
  writeFileSync(path, 'of an older version');
  expect(statSync(installSyscallRunner(dir)).size).toBe(syscallRunnerProgram().length);
});
