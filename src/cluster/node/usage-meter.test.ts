// The metrics behind `kubectl top`: windows, rates, and what has no metrics.
import { beforeEach, describe, expect, test } from 'vitest';
import { silentLogger } from '../../core/base/logger.ts';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { podConfig, shellContainer } from './runtime/testing/runtime-test-kit.ts';
import { FakeRuntime } from './testing/fake-runtime.ts';
import { fileSystemUsageOf, UsageMeter } from './usage-meter.ts';

const SECOND_NS = 1_000_000_000;

let clock: ManualClock;
let cpuNanoseconds: number;
let runtime: FakeRuntime;
let meter: UsageMeter;

beforeEach(async () => {
  clock = new ManualClock();
  cpuNanoseconds = 0;
  runtime = new FakeRuntime({ clock, onStats: () => ({ cpuNanoseconds, memoryBytes: 4096 }) });
  meter = new UsageMeter({ runtime, clock, logger: silentLogger });
  const { id } = await runtime.runPodSandbox(podConfig());
  await runtime.startContainer(id, shellContainer('/nowhere', 'true'));
});

const figures = async () => (await meter.usage()).pods[0]?.containers[0];

describe('usage of containers', () => {
  test('the first CPU metric is the mean since the container started', async () => {
    clock.advance(4000);
    cpuNanoseconds = SECOND_NS;
    const { pods } = await meter.usage();
    expect(pods).toMatchObject([{ namespace: 'default', name: 'web-0' }]);
    expect(pods[0]?.containers).toMatchObject([
      { name: 'main', windowMs: 4000, cpuNanoCores: SECOND_NS / 4, memoryBytes: 4096 },
    ]);
  });

  test('later CPU metrics are the mean since a measurement at least ten seconds old', async () => {
    clock.advance(60_000);
    cpuNanoseconds = 60 * SECOND_NS;
    expect(await figures()).toMatchObject({ windowMs: 60_000, cpuNanoCores: SECOND_NS });
    clock.advance(5000);
    expect(await figures()).toMatchObject({ windowMs: 65_000 });
    clock.advance(15_000);
    cpuNanoseconds += 2 * SECOND_NS;
    expect(await figures()).toMatchObject({ windowMs: 20_000, cpuNanoCores: SECOND_NS / 10 });
    clock.advance(5000);
    expect(await figures()).toMatchObject({ windowMs: 25_000 });
  });

  test('the cumulative CPU time never decreases when a process exits', async () => {
    const told = [];
    for (const seconds of [5, 2, 3]) {
      clock.advance(1000);
      cpuNanoseconds = seconds * SECOND_NS;
      told.push((await figures())?.cpuNanoseconds);
    }
    expect(told).toEqual([5, 5, 6].map((seconds) => seconds * SECOND_NS));
  });

  test('is measured at most once a second, and concurrent callers share one measurement', async () => {
    clock.advance(2000);
    const [one, other] = await Promise.all([meter.usage(), meter.usage()]);
    expect(one).toBe(other);
    clock.advance(999);
    expect(await meter.usage()).toBe(one);
    clock.advance(1);
    expect(await meter.usage()).not.toBe(one);
  });

  test('the CPU rate is never negative', async () => {
    cpuNanoseconds = SECOND_NS;
    clock.advance(20_000);
    await meter.usage();
    clock.advance(20_000);
    cpuNanoseconds = 0;
    await meter.usage();
    clock.advance(20_000);
    expect((await figures())?.cpuNanoCores).toBe(0);
  });

  test('the CPU rate is not affected by jumps of the wall clock', async () => {
    await meter.usage();
    for (const jumpMs of [8 * 3600 * 1000, -24 * 3600 * 1000]) {
      clock.advance(20_000);
      cpuNanoseconds += 20 * SECOND_NS;
      clock.jump(jumpMs);
      expect((await figures())?.cpuNanoCores).toBe(SECOND_NS);
    }
  });

  test('a terminated container has no metrics', async () => {
    const [container] = runtime.listContainers();
    await runtime.stopContainer(container?.id ?? '', 0);
    clock.advance(2000);
    expect((await meter.usage()).pods).toMatchObject([{ name: 'web-0', containers: [] }]);
  });
});

test('the node reports its own CPU and memory usage', async () => {
  clock.advance(2000);
  const { node } = await meter.usage();
  expect(node.cpuNanoCores).toBeGreaterThan(0);
  expect(node.memoryBytes).toBeGreaterThan(0);
});

test.each([
  [
    { bfree: 40, bavail: 30 },
    { usedBytes: 60 * 4096, availableBytes: 30 * 4096 },
  ],
  [
    { bfree: 2 ** 64 - 5, bavail: 2 ** 64 - 5 },
    { usedBytes: 100 * 4096, availableBytes: 0 },
  ],
])('used and available bytes are computed for a file system with %j', (free, bytes) => {
  expect(fileSystemUsageOf({ bsize: 4096, blocks: 100, ...free })).toEqual({
    capacityBytes: 100 * 4096,
    ...bytes,
  });
});
