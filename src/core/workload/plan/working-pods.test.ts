import { expect, test } from 'vitest';
import type { Pod } from '../../api/generated/types.ts';
import { nextStabilityState, type StabilityState, readyLongEnoughAtMs } from './working-pods.ts';

function pod(uid: string, state: 'up' | 'starting' | 'crashed', restartCount = 0): Pod {
  const ready = state === 'up';
  const container = { name: 'c', image: '', imageID: '', ready, restartCount };
  const status: Pod['status'] = {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }],
    containerStatuses: [
      { ...container, state: state === 'crashed' ? { waiting: {} } : { running: {} } },
    ],
  };
  return { apiVersion: 'v1', kind: 'Pod', metadata: { uid }, status };
}

/** The observations are 20 seconds apart. */
function statesAfter(looks: Pod[][], isComplete = true) {
  let probation: StabilityState | undefined;
  return looks.map((pods, index) => {
    probation = nextStabilityState(probation, { pods, isComplete, nowMs: index * 20_000 });
    return probation.state;
  });
}

const up = pod('a', 'up');

test('pods count as working once all of them exist and have been ready for 30 seconds', () => {
  expect(statesAfter([[up], [up], [up]])).toEqual(['ready', 'ready', 'works']);
  expect(statesAfter([[up], [up], [up]], false).at(-1)).toBe('starting');
});

test.each([
  ['restart', pod('a', 'up', 1)],
  ['replacement', pod('b', 'up')],
])('a pod %s between two polls restarts the stability period', (_, next) => {
  expect(statesAfter([[up], [next], [next], [next]])).toEqual(['ready', 'ready', 'ready', 'works']);
});

test('a pod that crashes after it was ready ends the wait at its third restart', () => {
  const looks = [[up], [pod('a', 'crashed', 1)], [pod('a', 'up', 2)], [pod('a', 'crashed', 3)]];
  expect(statesAfter(looks)).toEqual(['ready', 'starting', 'ready', 'crashing']);
});

test('the crashes of one pod do not count as a crash loop while another pod is still starting', () => {
  const looks = [
    [pod('a', 'starting'), pod('web', 'crashed')],
    [pod('a', 'starting'), pod('web', 'crashed', 4)],
    [up, pod('web', 'crashed', 4)],
  ];
  expect(statesAfter(looks)).not.toContain('crashing');
});

test('without an earlier poll, the stability period starts at readiness or at the last container start', () => {
  const at = (seconds: number) => new Date(seconds * 1000).toISOString();
  const startedAt = (seconds: number): Pod => {
    const state = { running: { startedAt: at(seconds) } };
    const containerStatuses = [{ ...up.status!.containerStatuses![0]!, state }];
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: at(10) }];
    return { ...up, status: { ...up.status, conditions, containerStatuses } };
  };
  const pods = [startedAt(5), startedAt(20), pod('a', 'crashed')];
  expect(pods.map((one) => readyLongEnoughAtMs(one))).toEqual([40_000, 50_000, Infinity]);
});
