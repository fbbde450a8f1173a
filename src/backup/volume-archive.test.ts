// The scripts that pods run, on this machine.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { skipWithout } from '../node/runtime/needs-tools.fixture.ts';
import { packScript, unpackScript } from './volume-archive.ts';

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'ordinal-archive-'));
  for (const name of ['from', 'to']) mkdirSync(join(root, name));
  writeFileSync(join(root, 'from/file'), 'content');
});
afterEach(() => rmSync(root, { recursive: true }));

const run = (script: string, input = Buffer.alloc(0)) => spawnSync('sh', ['-c', script], { input });

it.for(['zst', 'gz'] as const)('%s: there and back', (compression, context) => {
  skipWithout(context, compression === 'zst' ? ['tar', 'zstd'] : ['tar']);
  const kind = { kind: 'tar', compression } as const;
  const packed = run(packScript(join(root, 'from'), kind));
  expect(packed).toMatchObject({ status: 0, stderr: Buffer.alloc(0) });
  expect(run(packScript(join(root, 'from'), kind)).stdout).toEqual(packed.stdout);
  expect(run(unpackScript(join(root, 'to'), kind), packed.stdout)).toMatchObject({ status: 0 });
  expect(readFileSync(join(root, 'to/file'), 'utf8')).toBe('content');
  // Whichever program of the pipe fails, the script does.
  expect(run(packScript(join(root, 'none'), kind)).status).not.toBe(0);
  const half = packed.stdout.subarray(0, packed.stdout.length / 2);
  expect(run(unpackScript(join(root, 'to'), kind), half).status).not.toBe(0);
});

it('all bytes of a raw volume', () => {
  const raw = { kind: 'raw', compression: 'gz' } as const;
  const packed = run(packScript(join(root, 'from/file'), raw));
  expect(packed.status).toBe(0);
  expect(run(`gzip -d`, packed.stdout).stdout.toString()).toBe('content');
  expect(run(packScript(join(root, 'none'), raw)).status).not.toBe(0);
});

it('without GNU tar it says so, and removes nothing', () => {
  const tools = join(root, 'to');
  writeFileSync(join(tools, 'tar'), '#!/bin/sh\necho "tar (busybox) 1.37.0"', { mode: 0o755 });
  const kind = { kind: 'tar', compression: 'gz' } as const;
  const volume = join(root, 'from');
  for (const script of [packScript(volume, kind), unpackScript(volume, kind, { replaces: true })]) {
    const { status, stderr } = run(`PATH=${tools}:$PATH; ${script}`);
    expect([status, stderr.toString()]).toEqual([127, expect.stringContaining('no GNU tar')]);
  }
  expect(readFileSync(join(volume, 'file'), 'utf8')).toBe('content');
});
