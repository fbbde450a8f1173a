import { expect, test } from 'vitest';
import type { Pod } from '../../api/generated/types.ts';
import { formatTime } from '../../base/pure/time.ts';
import { failsToStart, healthOf, isBroken } from './pod-health.ts';

const NOW_MS = Date.UTC(2026, 0, 1);
const ago = (seconds: number) => formatTime(NOW_MS - seconds * 1000);
const runs = (seconds: number) => ({ state: { running: { startedAt: ago(seconds) } } });
const waits = (reason: string) => ({ state: { waiting: { reason } } });
const restarted = { restartCount: 1 };
const ready = { ready: true };

/** Its readiness last changed an hour ago. */
function podWith(container: { ready?: boolean; started?: boolean } & Record<string, unknown>): Pod {
  const status = container.ready ? 'True' : 'False';
  return {
    metadata: {},
    spec: { containers: [{ name: 'c', startupProbe: {} }] },
    status: {
      phase: 'Running',
      conditions: [{ type: 'Ready', status, lastTransitionTime: ago(3600) }],
      containerStatuses: [{ name: 'c', restartCount: 0, started: true, ...container }],
    },
  } as Pod;
}

test.for([
  ['is ready', { ...ready, ...runs(60) }, 'works'],
  ['has been ready since a restart', { ...ready, ...restarted, ...runs(60) }, 'works'],
  ['is ready between crashes', { ...ready, ...restarted, ...runs(5) }, 'holdsRollout crashes'],
  [
    'is in its back-off',
    { ...restarted, ...waits('CrashLoopBackOff') },
    'holdsRollout crashes broken fails',
  ],
  ['lacks its image', waits('ImagePullBackOff'), 'holdsRollout broken fails'],
  ['has just restarted', { ...restarted, ...runs(5) }, 'holdsRollout crashes broken fails'],
  ['crashed a minute ago', { ...restarted, ...runs(60) }, 'crashes broken fails'],
  ['crashed long ago, and is unready', { ...restarted, ...runs(3000) }, 'broken fails'],
  ['is within its startupProbe', { ...runs(60), started: false }, 'broken'],
  ['has just started', runs(5), ''],
] as const)('a pod that %s', ([, container, expected]) => {
  const pod = podWith(container);
  const { works, holdsRollout, crashes } = healthOf(pod, NOW_MS);
  const broken = isBroken(pod, NOW_MS);
  const found = { works, holdsRollout, crashes, broken, fails: failsToStart(pod, NOW_MS) };
  expect(
    Object.entries(found)
      .flatMap(([name, is]) => (is ? name : []))
      .join(' '),
  ).toBe(expected);
});
