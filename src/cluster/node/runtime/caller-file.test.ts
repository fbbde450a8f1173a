import { rmSync, statSync, writeFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { callerProgram } from './calls/machine-code.ts';
import { installCaller } from './caller-file.ts';
import { temporaryDirectory } from './testing/runtime-test-kit.ts';

const dir = temporaryDirectory();
afterAll(() => rmSync(dir, { recursive: true }));

test('the program is replaced by another one, and stays when it is the same', () => {
  const path = installCaller(dir);
  const { ino } = statSync(path);
  expect(statSync(installCaller(dir)).ino).toBe(ino);
  writeFileSync(path, 'of an older version');
  expect(statSync(installCaller(dir)).size).toBe(callerProgram().length);
});
