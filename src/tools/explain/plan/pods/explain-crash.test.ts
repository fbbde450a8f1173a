import { expect, test } from 'vitest';
import { podNamed, secondsAgo, verdictOn } from '../objects.fixture.ts';

/** The arguments are seconds before now. */
function verdictWith(
  sandbox: number,
  [started, finished]: readonly [number, number],
  isRunning = false,
) {
  const terminated = {
    exitCode: 137,
    startedAt: secondsAgo(started),
    finishedAt: secondsAgo(finished),
  };
  const again = { state: { running: { startedAt: secondsAgo(2) } }, lastState: { terminated } };
  const pod = podNamed('db-0', {
    status: isRunning ? { ...again, restartCount: 3 } : { state: { terminated } },
  });
  const lastTransitionTime = secondsAgo(sandbox);
  pod.status?.conditions?.push({
    type: 'PodReadyToStartContainers',
    status: 'True',
    lastTransitionTime,
  });
  return verdictOn(pod, { pods: [pod] });
}

test('a container that has ended together with its sandbox is not called broken', () => {
  expect(verdictWith(3, [600, 60])).toMatch(/: ContainerResumes$/);
  expect(verdictWith(3, [600, 60], true)).toMatch(/: ContainerStarting$/);
});

test('one that has crashed in its sandbox is', () => {
  expect(verdictWith(60, [50, 5])).not.toContain('Resumes');
  expect(verdictWith(5, [6, 5])).not.toContain('Resumes');
  expect(verdictWith(60, [50, 5], true)).toContain('ContainerRestarts');
});
