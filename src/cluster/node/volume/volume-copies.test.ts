// Copies of directories. test/e2e/volumes/volumes.test.ts covers disks that pods are writing to.
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { commandRunner } from '../runtime/command-runner.ts';
import { volumeCopier, type VolumeCopy } from './volume-copies.ts';

const copy = volumeCopier(commandRunner());
let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'ordinal-copies-'));
  for (const name of ['one', 'two']) write(name, 'new');
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

function write(name: string, text: string): void {
  mkdirSync(join(root, name), { recursive: true });
  writeFileSync(join(root, name, 'file'), text);
}
const read = (name: string) => readFileSync(join(root, name, 'file'), 'utf8');
const pair = (from: string, to = `copy-of-${from}`): VolumeCopy => ({
  from: join(root, from),
  to: join(root, to),
});

test('several volumes are copied in one operation', async () => {
  expect((await copy([pair('one'), pair('two')])).frozenMs).toBeGreaterThanOrEqual(0);
  expect([read('copy-of-one'), read('copy-of-two')]).toEqual(['new', 'new']);
});

test('if one copy fails, no copy and no partial file remains', async () => {
  const gone = pair('two', 'no/such/place');
  await expect(copy([pair('one'), gone])).rejects.toThrow('cannot copy the volume');
  expect(readdirSync(root).toSorted()).toEqual(['one', 'two']);
});

test('no copy starts if the copies would fill the disk', async () => {
  const tools = join(root, 'tools');
  const tool = (name: string, script: string) =>
    writeFileSync(join(tools, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  mkdirSync(tools);
  tool('stat', 'echo 2048');
  tool('cp', '[ "$1" != --reflink=always ] && exec /bin/cp "$@"');
  write('one', 'x'.repeat(1.5 * 2 ** 20));
  const onFullDisk = volumeCopier(commandRunner(['env', `PATH=${tools}:${process.env['PATH']}`]));
  await onFullDisk([pair('one')]);
  await expect(onFullDisk([pair('one', 'a'), pair('one', 'b')])).rejects.toThrow(
    /it takes 3 MiB, and the machine's disk has only 2 MiB left/,
  );
  expect(readdirSync(root).toSorted()).toEqual(['copy-of-one', 'one', 'tools', 'two']);
});

test('a missing source is an error, not an empty copy', async () => {
  await expect(copy([pair('three')])).rejects.toThrow('no volume or snapshot exists');
  expect(existsSync(join(root, 'three'))).toBe(false);
});

test('an incomplete set of copies from an earlier attempt is copied again', async () => {
  write('copy-of-one', 'old');
  await copy([pair('one'), pair('two')]);
  expect(read('copy-of-one')).toBe('new');
});

test('a complete set of copies is not overwritten', async () => {
  for (const name of ['copy-of-one', 'copy-of-two']) write(name, 'old');
  await copy([pair('one'), pair('two')]);
  expect([read('copy-of-one'), read('copy-of-two')]).toEqual(['old', 'old']);
});

test('concurrent copies of the same volumes do not deadlock, in whatever order they name them', async () => {
  await Promise.all([
    copy([pair('one', 'a'), pair('two', 'b')]),
    copy([pair('two', 'c'), pair('one', 'd')]),
    copy([pair('two', 'e')]),
  ]);
  expect(['a', 'b', 'c', 'd', 'e'].map(read)).toEqual(Array(5).fill('new'));
});
