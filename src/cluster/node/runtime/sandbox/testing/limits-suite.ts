// Tests of memory and processor limits; part of the sandbox suite.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ContainerLimits } from '../../runtime.ts';
import { runToEnd, shellContainer, waitFor } from '../../testing/runtime-test-kit.ts';
import { scriptOutput, type SandboxTestContext } from './suite-context.ts';

export function limitsTests(context: SandboxTestContext): void {
  test('a memory limit ends the container as OOMKilled', async ({ skip }) => {
    const { runtime, pod, harness } = context;
    skip(!runtime.abilities.memoryLimit, 'no memory cgroup can be created here');
    const limits = { memoryBytes: 32 * 1024 * 1024, cpuMillis: 500 };
    const script = 'head -c 200000000 /dev/zero | tail >/dev/null';
    const config = shellContainer(harness.dir, script, { limits });
    const { status } = await runToEnd(runtime, pod, config);
    expect(status).toMatchObject({ exitCode: 137, reason: 'OOMKilled' });
    await runtime.removeContainer(status.id);
    const left = Object.values(harness.abilities.cgroups).filter(
      (dir) => typeof dir === 'string' && existsSync(join(dir, status.id)),
    );
    expect(left).toEqual([]);
  });

  test('programs see their limits', async ({ skip }) => {
    const { abilities } = context.runtime;
    skip(!abilities.memoryLimit || !abilities.cpuLimit, 'no control groups can be made here');
    const limits = { memoryBytes: 64 * 1024 * 1024, cpuMillis: 1500 };
    const script = `cd /sys/fs/cgroup; grep -hE ':(|memory|cpu.*):' /proc/self/cgroup | cut -d: -f3
      cat memory.max cpu.max 2>/dev/null || cat memory/memory.limit_in_bytes cpu*/cpu.cfs_quota_us`;
    const lines = (await scriptOutput(context, script, { limits })).trim().split('\n');
    expect(new Set(lines.splice(0, lines.length - 2))).toEqual(new Set(['/']));
    expect(lines.map(Number.parseFloat)).toEqual([limits.memoryBytes, 150_000]);
  });

  test('limits change while a container runs, also where it had none', async ({ skip }) => {
    const { runtime, pod, harness } = context;
    skip(!runtime.abilities.cpuLimit, 'no CPU cgroup can be created here');
    const start = (limits: ContainerLimits) =>
      runtime.startContainer(pod.id, shellContainer(harness.dir, 'exec sleep 1000', { limits }));
    const none = { memoryBytes: undefined, cpuMillis: undefined };
    for (const first of [none, { ...none, cpuMillis: 500 }]) {
      const { id, pid } = await start(first);
      await runtime.updateContainer(id, { ...none, cpuMillis: 2000, cpuRequestMillis: 1000 });
      const group = join(harness.abilities.cgroups.cpu ?? '', id);
      // Only the file of the host's cgroup version exists.
      const value = (file: string) =>
        existsSync(join(group, file))
          ? Number.parseFloat(readFileSync(join(group, file), 'utf8'))
          : 0;
      expect(value('cpu.max') + value('cpu.cfs_quota_us')).toBe(200_000);
      expect(value('cpu.weight') || value('cpu.shares') / 10.24).toBe(100);
      expect(readFileSync(join(group, 'cgroup.procs'), 'utf8').split('\n')).toContain(`${pid}`);
    }
  });

  test('swap does not add to a memory limit, also when that changes', async ({ skip }) => {
    const { runtime, pod, harness } = context;
    const limits = { memoryBytes: 64 * 1024 * 1024, cpuMillis: undefined };
    const config = shellContainer(harness.dir, 'exec sleep 1000', { limits });
    const { id } = await runtime.startContainer(pod.id, config);
    const group = join(harness.abilities.cgroups.memory ?? '', id);
    const [v1, v2] = ['memory.memsw.limit_in_bytes', 'memory.swap.max'].map((name) =>
      join(group, name),
    );
    const file = [v1, v2].find((path) => path !== undefined && existsSync(path));
    skip(!runtime.abilities.memoryLimit || file === undefined, 'the kernel does not count swap');
    for (const memoryBytes of [limits.memoryBytes, 2 ** 27, 2 ** 25]) {
      await runtime.updateContainer(id, { ...limits, memoryBytes });
      const value = Number(readFileSync(file ?? '', 'utf8'));
      expect(value).toBe(file === v1 ? memoryBytes : 0);
    }
  });

  test('/dev/shm has 64 MiB, and everybody may ping', async () => {
    const gid = 1234;
    const script =
      'df -k --output=size /dev/shm | tail -1; cat /proc/sys/net/ipv4/ping_group_range';
    const user = { uid: gid, gid, supplementalGroups: [] };
    const text = await scriptOutput(context, script, { user });
    const [size, first, last] = text.trim().split(/\s+/).map(Number);
    expect(size).toBe(64 * 1024);
    expect(first).toBeLessThanOrEqual(gid);
    expect(last).toBeGreaterThanOrEqual(gid);
  });

  test('a CPU limit throttles', async ({ skip }) => {
    const { runtime, pod, harness } = context;
    skip(!runtime.abilities.cpuLimit, 'no CPU cgroup can be created here');
    const limits = { memoryBytes: undefined, cpuMillis: 100 };
    const script = 'i=0; while :; do i=$((i+1)); done';
    const { id } = await runtime.startContainer(
      pod.id,
      shellContainer(harness.dir, script, { limits }),
    );
    const { cpu } = harness.abilities.cgroups;
    const file = join(cpu ?? '', id, 'cpu.stat');
    await waitFor('throttling', () => /nr_throttled [1-9]/.test(readFileSync(file, 'utf8')));
  });
}
