import { expect, test } from 'vitest';
import type { ControllerRevision, Event, Pod } from '../../../../core/api/generated/types.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { buildFacts } from '../facts.fixture.ts';
import { timingsOf } from './pod-timings.ts';

const GRACE_SECONDS = 30;
const { nowMs } = buildFacts({});
const ago = (seconds: number) => formatTime(nowMs - seconds * 1000);

/** The arguments are seconds before now. The present pod is 100 seconds old. */
function stopOf(history: { born: number; revised: number; killed: number; isBySet: boolean }) {
  const event = (reason: string, seconds: number, kind = 'Pod'): Event => ({
    apiVersion: 'v1',
    kind: 'Event',
    metadata: {},
    involvedObject: { kind, name: kind === 'Pod' ? 'db-1' : 'db', uid: 'before' },
    reason,
    message: 'Delete Pod db-1 in StatefulSet db successful',
    lastTimestamp: ago(seconds),
  });
  const { born, revised, killed, isBySet } = history;
  const events = [event('Scheduled', born), event('Killing', killed)];
  if (isBySet) events.push(event('SuccessfulDelete', killed, 'StatefulSet'));
  const labels = { 'controller-revision-hash': 'db-new' };
  const pod = { metadata: { name: 'db-1', uid: 'now', labels, creationTimestamp: ago(100) } };
  const revision = { metadata: { name: 'db-new', creationTimestamp: ago(revised) } };
  const facts = buildFacts({ events, revisions: [revision as ControllerRevision] });
  const { stopMs, hasStopped } = timingsOf([pod as unknown as Pod], GRACE_SECONDS, facts);
  return hasStopped ? stopMs / 1000 : 'not observed';
}

test.each([
  ['an update', { born: 900, revised: 110, killed: 108, isBySet: true }, 8],
  ['the deletion of a pod', { born: 900, revised: 901, killed: 104, isBySet: false }, 4],
])('the stop time is measured in %s', (_, history, seconds) => {
  expect(stopOf(history)).toBe(seconds);
});

test.each([
  ['a long scale-down', { born: 900, revised: 901, killed: 280, isBySet: true }],
  ['a scale-down within the grace period', { born: 900, revised: 901, killed: 120, isBySet: true }],
  ['an update during a scale-down', { born: 900, revised: 110, killed: 120, isBySet: true }],
  ['a wait for another member', { born: 900, revised: 901, killed: 280, isBySet: false }],
])("a member's time away in %s is no stop time", (_, history) => {
  expect(stopOf(history)).toBe('not observed');
});

/** The pod is an hour old, and its container has started two seconds after its creation. */
function startOf(readyAfter: number, failures: { firstAfter: number; count: number }[] = []) {
  const at = (seconds: number) => ago(3600 - seconds);
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'db-0', uid: 'now', creationTimestamp: at(0) },
    spec: { containers: [{ name: 'c', readinessProbe: { periodSeconds: 5 } }] },
    status: {
      phase: 'Running',
      conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: at(readyAfter) }],
      containerStatuses: [{ restartCount: 0, state: { running: { startedAt: at(2) } } }],
    },
  };
  const events = failures.map(({ firstAfter, count }) => ({
    apiVersion: 'v1',
    kind: 'Event',
    metadata: {},
    involvedObject: { kind: 'Pod', name: 'db-0', uid: 'now' },
    reason: 'Unhealthy',
    firstTimestamp: at(firstAfter),
    lastTimestamp: at(readyAfter - 5),
    count,
  }));
  const { startMs } = timingsOf([pod as Pod], GRACE_SECONDS, buildFacts({ events }));
  return startMs && startMs / 1000;
}

test('the start time is that of the first readiness, and never that of a later recovery', () => {
  expect(startOf(8)).toBe(8);
  expect(startOf(90, [{ firstAfter: 4, count: 17 }])).toBe(90);
  expect(startOf(1400)).toBeUndefined();
  expect(startOf(1400, [{ firstAfter: 1380, count: 4 }])).toBeUndefined();
  // The kubelet counts the first failure and the later ones in one event.
  expect(startOf(1400, [{ firstAfter: 4, count: 5 }])).toBeUndefined();
});
