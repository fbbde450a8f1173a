import { expect, test } from 'vitest';
import { warningAbout } from '../facts.fixture.ts';
import { podNamed, secondsAgo, textAbout } from '../objects.fixture.ts';

test.for([
  ['a crash of its container', 600, true],
  ['a restart of the cluster', 10, false],
] as const)('the warning about a shared folder, after %s', ([, sandboxAge, isShown]) => {
  const lastState = { terminated: { exitCode: 1, finishedAt: secondsAgo(20) } };
  const { status, ...rest } = podNamed('db', { status: { ready: true, lastState } });
  const sandbox = {
    type: 'PodReadyToStartContainers',
    status: 'True',
    lastTransitionTime: secondsAgo(sandboxAge),
  };
  const pod = {
    ...rest,
    status: { ...status, conditions: [...(status?.conditions ?? []), sandbox] },
  };
  const event = {
    ...warningAbout(pod, 'VolumeFolderShared', 'one folder'),
    lastTimestamp: secondsAgo(601),
  };
  expect(textAbout(pod, { events: [event] }).includes('warning: one folder')).toBe(isShown);
});
