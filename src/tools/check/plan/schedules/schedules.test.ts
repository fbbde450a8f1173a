import { expect, test } from 'vitest';
import { seededRandom } from '../../../../core/base/random.ts';
import type { ApplicationLayout } from '../layout.ts';
import { randomSchedule } from './random-schedule.ts';
import { planScenario } from './scenarios.ts';
import { stepText, type Schedule } from './schedule.ts';
import { smallerSchedules } from './shrink.ts';

function layoutOf(replicas: number): ApplicationLayout {
  const members = Array.from({ length: replicas }, (_, n) => ({ name: `db-${n}`, node: `n${n}` }));
  const groups = [
    { object: 'statefulset/db', isStore: true, isTarget: true, members },
    { object: 'deployment/web', isStore: false, isTarget: false, members: [{ name: 'web' }] },
  ];
  const database = { name: 'db', workload: 'redis', members: members.map(({ name }) => name) };
  return { groups, databases: [database], refused: [] } as never;
}

const faultsIn = (plan: unknown) =>
  (plan as Schedule).filter((step) => step.do === 'inject').map(stepText);

test('the restart scenario deletes each member from the highest ordinal, and one pod of a Deployment', () => {
  expect(faultsIn(planScenario('restart', { layout: layoutOf(2), isChart: false }))).toEqual([
    'delete the pod of member 1 of statefulset/db',
    'delete the pod of member 0 of statefulset/db',
    'delete the pod of member 0 of deployment/web',
  ]);
});

test('the empty-disk scenario is skipped if a shard has no replica', () => {
  const layout = layoutOf(3);
  const databases = layout.databases.map((database) => ({
    ...database,
    hasUnreplicatedShard: true,
  }));
  const plan = planScenario('empty-disk', { layout: { ...layout, databases }, isChart: true });
  expect(plan).toEqual({ skip: expect.stringContaining('replicas of each shard') });
});

test.each(['empty-disk', 'pause', 'old-disk', 'corrupt'] as const)(
  'the %s scenario targets the leader first, and is skipped for a single member',
  (name) => {
    const plan = (replicas: number) =>
      planScenario(name, { layout: layoutOf(replicas), isChart: true });
    expect(faultsIn(plan(3))[name === 'corrupt' ? 1 : 0]).toContain('the leader of db');
    expect(plan(1)).toEqual({ skip: expect.stringContaining('a single member') });
  },
);

test('a seed determines the random schedule, which never cuts the power of all members', () => {
  const draw = (seed: number) => {
    const random = seededRandom(seed);
    return randomSchedule(layoutOf(3), (bound) => random.integer(bound));
  };
  const schedules = Array.from({ length: 200 }, (_, seed) => draw(seed));
  expect(draw(7)).toEqual(schedules[7]);
  expect(new Set(schedules.map((schedule) => JSON.stringify(schedule))).size).toBeGreaterThan(190);
  const losses = schedules.flat().filter(({ fault }) => fault === 'power-loss');
  expect(losses.length).toBeGreaterThan(0);
  expect(losses.map(({ target }) => target)).not.toContainEqual({ role: 'all' });
});

test('shrinking reduces a failing fault schedule to the steps that the failure needs', () => {
  let schedule: Schedule = [1, 2, 3, 4, 5, 6].map((ms) => ({ do: 'wait', ms }));
  const needed = [schedule[1]!, schedule[4]!];
  const fails = (candidate: Schedule) => needed.every((step) => candidate.includes(step));
  for (let next; (next = smallerSchedules(schedule).find(fails));) schedule = next;
  expect(schedule).toEqual(needed);
});
