import { expect, test } from 'vitest';
import { assertDefined } from '../../../core/base/pure/assert.ts';
import { workloadOf } from '../views/workloads.fixture.ts';
import { TimelineRecorder } from './timeline-recorder.ts';

test('the timeline keeps the order of changes within one millisecond, and skips unchanged states', () => {
  const { ref, pods } = workloadOf({ replicas: 2 }, { pods: [0, 1], claims: [] });
  const first = assertDefined(pods[0], 'db-0');
  const second = assertDefined(pods[1], 'db-1');
  const film = new TimelineRecorder();
  film.note(second, { isGone: false, atMs: 1000 });
  film.note(second, { isGone: false, atMs: 1000 });
  film.note(first, { isGone: true, atMs: 1000 });
  expect(Object.fromEntries(film.lanesOf(ref))).toMatchObject({
    'db-1': [{ atMs: 1000, phase: 'ready' }],
    'db-0': [{ atMs: 1001, phase: 'absent' }],
  });
});
