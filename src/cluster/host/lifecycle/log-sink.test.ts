import { closeSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { createLogSink } from './log-sink.ts';

let folder: string;
let path: string;
let descriptor: number;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ordinal-log-'));
  path = join(folder, 'server.log');
  descriptor = openSync(path, 'a');
});
afterEach(() => {
  closeSync(descriptor);
  rmSync(folder, { recursive: true });
});

test('a full log is rotated into a single old file', () => {
  const write = createLogSink({ path, descriptor, bytesMax: 25 });
  for (let line = 0; line < 10; line++) write(`line ${line} ...\n`);
  expect(readdirSync(folder)).toEqual(['server.log', 'server.log.1']);
  const both = readFileSync(`${path}.1`, 'utf8') + readFileSync(path, 'utf8');
  expect(both).toBe('line 6 ...\nline 7 ...\nline 8 ...\nline 9 ...\n');
});

test('log lines that cannot be written are dropped, and their number is logged once writing works again', () => {
  const full = openSync('/dev/full', 'a');
  const write = createLogSink({ path, descriptor: full });
  write('one\n');
  write('two\n');
  closeSync(full);
  // The next file gets the number of the one that was closed.
  const again = openSync(path, 'a');
  expect(again).toBe(full);
  write('three\n');
  closeSync(again);
  expect(readFileSync(path, 'utf8')).toBe(
    '(2 lines are missing here: they could not be written)\nthree\n',
  );
});
