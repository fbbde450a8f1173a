import { expect, test } from 'vitest';
import type { Pod } from '../../core/api/generated/types.ts';
import { podProblem } from './pod-problem.ts';

const podWith = (status: object, metadata = {}) => ({ metadata, status }) as Pod;
const message = 'starting\nFatal: bad keyfile\n  at error.c:1\nshutting down';
const lastState = { terminated: { exitCode: 3, message } };
const crashing = { containerStatuses: [{ state: { waiting: {} }, lastState }] };

test('the problem of a crashing pod is its exit code and error message', () => {
  expect(podProblem(podWith(crashing))).toBe('exited with code 3: Fatal: bad keyfile');
});

test("the problem of an unscheduled pod is the scheduler's message", () => {
  const conditions = [{ type: 'PodScheduled', status: 'False', message: 'no room' }];
  expect(podProblem(podWith({ conditions }))).toBe("can't start: no room");
});

test('a pod that runs again or is being deleted has no problem', () => {
  expect(
    podProblem(podWith({ containerStatuses: [{ state: { running: {} }, lastState }] })),
  ).toBeUndefined();
  expect(
    podProblem(podWith(crashing, { deletionTimestamp: '2026-01-01T00:00:00Z' })),
  ).toBeUndefined();
});

test('the problem of a crashed pod quotes its exception, not errors that it logged during shutdown', () => {
  const log = [
    'java.lang.RuntimeException: Unable to gossip with any peers',
    '\tat org.apache.cassandra.gms.Gossiper.doShadowRound(Gossiper.java:2085)',
    'ERROR [StorageServiceShutdownHook] Caught an exception while draining',
    'INFO  [StorageServiceShutdownHook] Closing connections: ClosedChannelException: null',
  ].join('\n');
  const state = { terminated: { exitCode: 3, message: log } };
  expect(podProblem(podWith({ containerStatuses: [{ state }] }))).toMatch(/with any peers$/);
});
