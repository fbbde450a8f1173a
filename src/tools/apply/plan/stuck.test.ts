import { expect, test } from 'vitest';
import { judgeRolloutProgress } from './stuck.ts';

const answer = (reason: string, more: object = {}) => [
  {
    object: 'Pod/web-1',
    members: [],
    waits: [{ reason, message: '', opens: [], byItself: false, ...more }],
  },
];

test.each([
  ['ContainerCrashes', {}, 29, false],
  ['ContainerCrashes', {}, 30, true],
  ['ProbeFails', {}, 600, false],
  ['NoNodeFits', {}, 600, false],
  ['PreparationFails', {}, 600, false],
  ['ImageNotPulled', { message: 'manifest unknown' }, 30, true],
  ['ImageNotPulled', { message: 'toomanyrequests' }, 600, false],
  ['CreationRefused', { message: 'violates PodSecurity "restricted:latest"' }, 30, true],
  ['CreationRefused', { message: 'failed calling webhook' }, 600, false],
  ['ImagePulling', { byItself: true }, 600, false],
  ['Ordered', { waitsFor: 'Pod/web-0' }, 600, false],
  ['OnDelete', {}, 600, false],
])(
  'judgeRolloutProgress() decides whether the wait reason %s %j is stuck after %i s: %s',
  (reason, more, seconds, isStuck) => {
    const { troubles } = judgeRolloutProgress(answer(reason, more), new Map(), 0);
    expect(judgeRolloutProgress(answer(reason, more), troubles, seconds * 1000).isStuck).toBe(
      isStuck,
    );
  },
);

test('the time until a pod counts as stuck starts again after it has recovered', () => {
  const first = judgeRolloutProgress(answer('ContainerCrashes'), new Map(), 0);
  const { troubles } = judgeRolloutProgress([], first.troubles, 10_000);
  expect(judgeRolloutProgress(answer('ContainerCrashes'), troubles, 60_000).isStuck).toBe(false);
});

test('a long wait for a node is reported, and does not count towards a later crash', () => {
  const first = judgeRolloutProgress(answer('NoNodeFits'), new Map(), 0);
  const { troubles, causes } = judgeRolloutProgress(answer('NoNodeFits'), first.troubles, 60_000);
  expect([first.causes, causes]).toEqual([[], ['Pod/web-1 NoNodeFits']]);
  expect(judgeRolloutProgress(answer('ContainerCrashes'), troubles, 62_000).isStuck).toBe(false);
});
