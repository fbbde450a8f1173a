// Fake timers control the clock of the whole control plane, so a nightly job runs in a second.
import { cronJobs, jobs } from 'ordinalset';
import { startControlPlane, type ControlPlane } from 'ordinalset/testing';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

const namespace = 'default';
let plane: ControlPlane;

beforeAll(async () => {
  // Time also advances by itself, so that the control plane starts and stops normally.
  vi.useFakeTimers({ now: new Date('2026-01-01T02:28:00Z'), shouldAdvanceTime: true });
  plane = await startControlPlane();
});
afterAll(async () => {
  await plane.stop();
  vi.useRealTimers();
});

test('the backup runs every night', async () => {
  const template = {
    spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'backup' }] },
  };
  await plane.client.resource(cronJobs).create({
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'backup', namespace },
    spec: { schedule: '30 2 * * *', timeZone: 'Etc/UTC', jobTemplate: { spec: { template } } },
  });
  const count = async () => (await plane.client.resource(jobs).list({ namespace })).items.length;

  await vi.advanceTimersByTimeAsync(60_000); // 02:29
  expect(await count()).toBe(0);
  await vi.advanceTimersByTimeAsync(90_000); // 02:30:30
  await vi.waitFor(async () => expect(await count()).toBe(1));
});
