// What is written into cgroups of either version, tested on plain directories.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { createCgroups } from './cgroup.ts';

let top: string;

beforeEach(() => {
  top = mkdtempSync(join(tmpdir(), 'ordinal-cgroup-'));
});
afterEach(() => rmSync(top, { recursive: true }));

const limits = { memoryBytes: 4096, cpuMillis: 1500, cpuRequestMillis: 1000 };

const text = (...path: string[]) => readFileSync(join(top, ...path), 'utf8');

test('cgroup v2: enables the cpu controller for child cgroups, and writes the limits and CPU weight', () => {
  const ordinal = join(top, 'ordinal');
  const ability = { version: 2, memory: ordinal, cpu: ordinal } as const;
  expect(createCgroups(ability, 'c', limits)).toEqual([join(ordinal, 'c')]);
  expect([text('cgroup.subtree_control'), text('ordinal/cgroup.subtree_control')]).toEqual([
    '+cpu',
    '+cpu',
  ]);
  const files = ['memory.max', 'cpu.max', 'cpu.weight'].map((file) => text('ordinal/c', file));
  expect(files).toEqual(['4096', '150000 100000', '100']);
});

test("cgroup v1: creates a cgroup with the limits in each controller's hierarchy", () => {
  const memory = join(top, 'memory');
  const cpu = join(top, 'cpu');
  const dirs = createCgroups({ version: 1, memory, cpu }, 'c', limits);
  expect(dirs).toEqual([join(memory, 'c'), join(cpu, 'c')]);
  const files = ['memory/c/memory.limit_in_bytes', 'cpu/c/cpu.cfs_quota_us', 'cpu/c/cpu.shares'];
  expect(files.map((file) => text(file))).toEqual(['4096', '150000', '1024']);
});

test('a container without CPU or memory settings gets no cgroup', () => {
  const none = { memoryBytes: undefined, cpuMillis: undefined };
  expect(createCgroups({ version: 1, memory: top, cpu: top }, 'c', none)).toEqual([]);
});
