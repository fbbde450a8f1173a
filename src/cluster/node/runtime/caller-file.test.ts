import { rmSync, statSync, writeFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { callerProgram } from './calls/machine-code.ts';
import { installCaller } from './caller-file.ts';
import { temporaryDirectory } from './testing/runtime-test-kit.ts';

const dir = temporaryDirectory();
afterAll(() => rmSync(dir, { recursive: true }));

test('the system call program is rewritten only if it differs from the installed one', () => {
  const path = installCaller(dir);
  const { ino } = statSync(path);
  expect(statSync(installCaller(dir)).ino).toBe(ino);
  writeFileSync(path, 'of an older version');
  expect(statSync(installCaller(dir)).size).toBe(callerProgram().length);
});
