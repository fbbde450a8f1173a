// The timing of evictions. plan/plan-eviction.ts chooses the pods.
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { Pod } from '../../core/api/generated/types.ts';
import { silentLogger } from '../../core/base/logger.ts';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { settle } from '../../core/client/testing/settle.ts';
import { EvictionManager, type EvictablePod } from './eviction-manager.ts';
import { podDirectories } from './pod-directories.ts';
import { podConfig, shellContainer } from './runtime/testing/runtime-test-kit.ts';
import { FakeRuntime } from './testing/fake-runtime.ts';

const MIB = 2 ** 20;
const PLENTY = { totalBytes: 10_000 * MIB, freeBytes: 5000 * MIB };
const SHORT = { ...PLENTY, freeBytes: 50 * MIB };

let clock: ManualClock;
let guard: EvictionManager;
let memory: typeof PLENTY;
let disk: typeof PLENTY;
let running: EvictablePod[];
let seen: string[];
/** In each place. */
let usedMiB: number;

beforeEach(async () => {
  clock = new ManualClock();
  memory = disk = PLENTY;
  seen = [];
  usedMiB = 400;
  const stats = { cpuNanoseconds: 0, memoryBytes: 300 * MIB };
  const runtime = new FakeRuntime({ clock, onStats: () => stats });
  running = [];
  for (const uid of ['a', 'b']) {
    const { id } = await runtime.runPodSandbox({ ...podConfig(), uid });
    await runtime.startContainer(id, shellContainer('/nowhere', 'true'));
    const pod: Pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: uid, uid },
      spec: { containers: [{ name: 'main' }] },
    };
    const evict = () => {
      seen.push(`evict ${uid}`);
      running = running.filter((other) => other.pod !== pod);
    };
    running.push({ pod, evict });
  }
  guard = new EvictionManager({
    runtime,
    directories: podDirectories('/nowhere'),
    runner: {
      async run([, , ...paths]) {
        const stdout = paths.map((path) => `${usedMiB * 1024}\t${path}\n`).join('');
        return { exitCode: 0, stdout, stderr: '' };
      },
    },
    nodeName: 'n',
    events: { event: (_node, _type, { message }) => void seen.push(message) },
    clock,
    logger: silentLogger,
    room: { memory: async () => memory, disk: async () => disk },
    removeImages: async () => void seen.push('images'),
    pods: () => running,
  });
  await guard.start();
});

afterEach(() => guard.stop());

async function pass(seconds: number): Promise<string[]> {
  for (let second = 0; second < seconds; second++) {
    clock.advance(1000);
    await settle();
  }
  return seen.splice(0);
}

test('under memory pressure, pods are evicted one at a time with a pause in between', async () => {
  expect(await pass(60)).toEqual([]);
  memory = SHORT;
  expect(await pass(30)).toEqual(['Attempting to reclaim memory', 'evict a']);
  expect(await pass(15)).toEqual(['Attempting to reclaim memory', 'evict b']);
});

test('if no eviction would relieve the pressure, pod usage is measured only once a minute', async () => {
  disk = { ...SHORT, freeBytes: 0, totalBytes: 1e12 };
  usedMiB = 10;
  expect(await pass(60)).toEqual(['images']);
  expect(await pass(60)).toEqual(['images']);
});

test('under disk pressure, images are removed before pods are evicted', async () => {
  disk = SHORT;
  const reclaim = 'Attempting to reclaim ephemeral-storage';
  expect(await pass(10)).toEqual(['images', reclaim, 'evict a']);
});
