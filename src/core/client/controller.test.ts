import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { silentLogger, type LogFields, type Logger } from '../base/logger.ts';
import { ManualClock } from '../base/manual-clock.ts';
import { MetricRegistry } from '../base/metric-registry.ts';
import {
  TerminalError,
  TransientError,
  type Controller,
  type ControllerOptions,
  type ReconcileResult,
} from './controller-context.ts';
import { createController } from './controller.ts';
import { settle } from './testing/settle.ts';

let clock: ManualClock;
let controller: Controller | undefined;

const create = (options: Pick<ControllerOptions, 'reconcile'> & Partial<ControllerOptions>) =>
  (controller = createController({
    name: 'test',
    informers: [],
    clock,
    logger: silentLogger,
    ...options,
  }));

beforeEach(() => {
  clock = new ManualClock();
  controller = undefined;
});
afterEach(async () => {
  await controller?.stop();
  expect(clock.nextDueMs()).toBeUndefined();
});

test('SS-811: nothing runs before the informers have synced; early keys are kept', async () => {
  const calls: string[] = [];
  let sync = () => {};
  const informer = { synced: () => new Promise<void>((resolve) => (sync = resolve)) };
  create({ informers: [informer], reconcile: async (key) => void calls.push(key) });
  controller?.enqueue('a/b');
  const started = controller?.start();
  await settle();
  expect(calls).toEqual([]);
  sync();
  await started;
  await settle();
  expect(calls).toEqual(['a/b']);
});

test('errors are logged with their stack and their causes', async () => {
  const lines: LogFields[] = [];
  const logger: Logger = { ...silentLogger, warn: (_, fields) => void lines.push(fields ?? {}) };
  logger.child = () => logger;
  const cause = new Error('connection refused');
  create({ logger, reconcile: () => Promise.reject(new TypeError('fetch failed', { cause })) });
  await controller?.start();
  controller?.enqueue('a/b');
  await settle();
  clock.advance(1_000);
  await settle();
  const line = { key: 'a/b', error: 'fetch failed' };
  expect(lines.slice(0, 2)).toEqual([
    { ...line, failures: 1, stack: expect.any(String) },
    { ...line, failures: 2 },
  ]);
  expect(lines[0]?.['stack']).toMatch(
    /TypeError: fetch failed\n +at .*controller\.test[^]*caused by Error: connection refused\n +at /,
  );
});

test('stop() ends a start that still waits for its informers', async () => {
  create({
    informers: [{ synced: () => new Promise(() => {}) }],
    reconcile: () => Promise.reject(new Error('never called')),
  });
  const started = controller?.start();
  await controller?.stop();
  await started;
});

test('SS-806: workers reconcile different keys concurrently, but never the same key', async () => {
  const open = new Map<string, () => void>();
  const calls: string[] = [];
  create({
    workers: 2,
    reconcile: (key) => {
      calls.push(key);
      return new Promise((resolve) => open.set(key, resolve));
    },
  });
  await controller?.start();
  for (const key of ['a', 'b', 'c', 'a']) controller?.enqueue(key);
  await settle();
  expect(calls).toEqual(['a', 'b']);
  controller?.enqueue('a');
  open.get('b')?.();
  await settle();
  expect(calls).toEqual(['a', 'b', 'c']);
  open.get('a')?.();
  await settle();
  expect(calls).toEqual(['a', 'b', 'c', 'a']);
  for (const release of open.values()) release();
});

test('SS-837: failures are retried with back-off, success resets it', async () => {
  const times: number[] = [];
  const startMs = clock.now();
  let failing = true;
  create({
    reconcile: async () => {
      times.push(clock.now() - startMs);
      if (failing) throw new Error('no');
    },
  });
  await controller?.start();
  controller?.enqueue('a');
  const run = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += 5) {
      await settle();
      clock.advance(5);
    }
    await settle();
  };
  await run(40);
  expect(times).toEqual([0, 5, 15, 35]);
  failing = false;
  await run(60);
  expect(times.length).toBe(5);
  failing = true;
  controller?.enqueue('a');
  await run(5);
  expect(times.length).toBe(7);
});

test('a key that fails with TerminalError is not retried until its next event', async () => {
  let calls = 0;
  create({
    reconcile: () => {
      calls++;
      throw new TerminalError('bad selector');
    },
  });
  await controller?.start();
  controller?.enqueue('a');
  await settle();
  expect(clock.nextDueMs()).toBeUndefined();
  controller?.enqueue('a');
  await settle();
  expect(calls).toBe(2);
});

test('a key that fails with TransientError is retried with back-off, without a warning', async () => {
  let calls = 0;
  const warnings: string[] = [];
  const logger: Logger = {
    ...silentLogger,
    warn: (message) => void warnings.push(message),
    child: () => logger,
  };
  create({
    logger,
    reconcile: async () => {
      if (++calls < 3) throw new TransientError('not yet');
    },
  });
  await controller?.start();
  controller?.enqueue('a');
  for (const delayMs of [5, 10]) {
    await settle();
    expect(clock.nextDueMs()).toBe(clock.now() + delayMs);
    clock.advance(delayMs);
  }
  await settle();
  expect(calls).toBe(3);
  expect(warnings).toEqual([]);
});

test('a result with requeueAfterMs reconciles the key again after that delay, without an event', async () => {
  let calls = 0;
  create({ reconcile: async () => (++calls < 3 ? { requeueAfterMs: 1000 } : undefined) });
  await controller?.start();
  controller?.enqueue('a');
  for (const expected of [1, 2, 3, 3]) {
    await settle();
    expect(calls).toBe(expected);
    clock.advance(1000);
  }
});

test('enqueueAfter() reconciles the key after the delay', async () => {
  const calls: string[] = [];
  create({ reconcile: async (key) => void calls.push(key) });
  await controller?.start();
  controller?.enqueueAfter('a', 100);
  clock.advance(100);
  await settle();
  expect(calls).toEqual(['a']);
});

test('stop() aborts the signal, waits for the running reconcile, and starts no new one', async () => {
  const calls: string[] = [];
  const warnings: string[] = [];
  const logger: Logger = {
    ...silentLogger,
    warn: (message: string, fields?: LogFields) => warnings.push(message + JSON.stringify(fields)),
    child: () => logger,
  };
  create({
    workers: 1,
    logger,
    reconcile: (key, signal) => {
      calls.push(key);
      return new Promise((_, reject) =>
        signal.addEventListener('abort', () => reject(new Error('aborted'))),
      );
    },
  });
  await controller?.start();
  controller?.enqueue('a');
  controller?.enqueue('b');
  await settle();
  await controller?.stop();
  await controller?.stop();
  controller?.enqueue('c');
  await settle();
  expect(calls).toEqual(['a']);
  expect(warnings).toEqual([]);
});

test('reconciles are counted by their result', async () => {
  const metrics = new MetricRegistry();
  const results: Record<string, () => ReconcileResult | void> = {
    good: () => {},
    later: () => ({ requeueAfterMs: 1000 }),
    bad: () => {
      throw new TerminalError('no');
    },
  };
  create({ metrics, reconcile: async (key) => results[key]?.() });
  await controller?.start();
  for (const key of ['good', 'good', 'later', 'bad']) {
    controller?.enqueue(key);
    await settle();
  }
  const lines = metrics.render().split('\n').slice(2, -1);
  expect(lines.map((line) => line.replace(/.*result=/, ''))).toEqual([
    '"success"} 2',
    '"requeue_after"} 1',
    '"error"} 1',
  ]);
});

test('a key with requeueAfterMs is reconciled at once when the clock jumps', async () => {
  const calls: number[] = [];
  create({
    async reconcile() {
      calls.push(clock.now());
      return { requeueAfterMs: 300_000 };
    },
  });
  await controller?.start();
  controller?.enqueue('a');
  await settle();
  clock.jump(3600_000);
  await settle();
  expect(calls).toHaveLength(2);
});

test('the signals of past calls are collected, unless background work still needs them', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const given: WeakRef<AbortSignal>[] = [];
  let held: AbortSignal | undefined;
  const onAbort = vi.fn();
  const running = create({
    workers: 1,
    async reconcile(key, signal) {
      given.push(new WeakRef(signal));
      if (key === '0') held = signal;
      if (key === '50') signal.addEventListener('abort', onAbort);
    },
  });
  for (let key = 0; key < 200; key++) running.enqueue(String(key));
  await running.start();
  await expect.poll(() => given.length).toBe(200);
  await new Promise(setImmediate);
  collect();
  expect(given.filter((reference) => reference.deref()).length).toBeLessThan(50);
  expect(held?.aborted).toBe(false);
  await running.stop();
  expect(held?.aborted).toBe(true);
  expect(onAbort).toHaveBeenCalledOnce();
});
