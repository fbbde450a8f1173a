import { expect, test } from 'vitest';
import { build, podNamed, secondsAgo, verdictOn } from '../objects.fixture.ts';

test.each([
  ['before its node returned', 5, 600, /ContainerResumes$/],
  ['since its node returned', 5, 3, /^(?!.*Resumes)/],
  ['long before a node that has been back for long', 500, 600, /^(?!.*Resumes)/],
])('a container that has last started %s', (_, back, started, expected) => {
  const ready = { type: 'Ready', status: 'True', lastTransitionTime: secondsAgo(back) };
  const nodes = [build('Node', 'a', { status: { conditions: [ready] } })];
  const terminated = { exitCode: 137, startedAt: secondsAgo(started), finishedAt: secondsAgo(1) };
  const pod = podNamed('db-0', { status: { state: { terminated } } });
  expect(verdictOn(pod, { pods: [pod], nodes })).toMatch(expected);
});
