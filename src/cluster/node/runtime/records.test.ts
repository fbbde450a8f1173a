import { mkdirSync, rmSync } from 'node:fs';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { writeRecord } from './disk-record.ts';
import { readContainerRecord, readPodRecord, recordOutcome, recordStop } from './records.ts';
import { temporaryDirectory } from './testing/runtime-test-kit.ts';

let dir = '';
beforeEach(() => mkdirSync((dir = temporaryDirectory()), { recursive: true }));
afterEach(() => rmSync(dir, { recursive: true }));

const outcome = { exitCode: 3, reason: 'Error', message: undefined, finishedAtMs: 7 };

test("a container's exit outcome is read from the outcome file, or from container.json of an older version", () => {
  writeRecord(`${dir}/container.json`, { id: 'c' });
  expect(readContainerRecord(dir)?.outcome).toBeUndefined();
  recordOutcome(dir, outcome);
  expect(readContainerRecord(dir)?.outcome).toEqual({ ...outcome, message: undefined });
  writeRecord(`${dir}/container.json`, { id: 'c', outcome: { ...outcome, exitCode: 4 } });
  expect(readContainerRecord(dir)?.outcome?.exitCode).toBe(4);
});

test('recordStop() marks the record of a pod as stopped', () => {
  expect(readPodRecord(dir)).toBeUndefined();
  writeRecord(`${dir}/pod.json`, { id: 'p', phase: 'ready' });
  expect(readPodRecord(dir)?.phase).toBe('ready');
  recordStop(dir);
  expect(readPodRecord(dir)?.phase).toBe('stopped');
});
