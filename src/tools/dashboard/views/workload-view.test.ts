import { expect, test } from 'vitest';
import { writeStep } from '../../explain/written.ts';
import { overviewRow } from './overview-row.ts';
import { workloadView } from './workload-view.ts';
import { noUsage, workloadOf } from './workloads.fixture.ts';

const tools = { usage: noUsage, write: writeStep };
const upTo = (count: number) => Array.from({ length: count }, (_, at) => at);

test('replica cards show gaps, offline members, terminating members and leftovers of other sets', () => {
  const spec = { replicas: 3, ordinals: { removed: [1], offline: [2] } };
  const workload = workloadOf(spec, { pods: [0, 3, 4], claims: [0, 3, 4, 7] });
  const { members } = workloadView(workload, tools);
  expect(members.map(({ name, state }) => `${name} ${state}`)).toEqual([
    'db-0 ready',
    'db-1 removed',
    'db-2 offline',
    'db-3 ready',
    'db-4 leaving',
    'db-7 scaled down',
  ]);
});

test('a gap of a hundred million ordinals is shown as a few cards', () => {
  const spec = { replicas: 1, ordinals: { removed: ['1-100000000'] } };
  const { page } = workloadView(workloadOf(spec, { pods: [0], claims: [0] }), tools);
  expect(page.total).toBe(4);
});

test('with 100 members, the workload page and the overview still show the member that is missing', () => {
  const pods = upTo(100).filter((ordinal) => ordinal !== 47);
  const workload = workloadOf({ replicas: 100 }, { pods, claims: upTo(100) });
  expect(workloadView(workload, tools).page).toEqual({ from: 40, size: 20, total: 100 });
  expect(workloadView(workload, tools, 1000).page.from).toBe(80);
  const { minis, more } = overviewRow(workload, noUsage);
  expect([minis.map(({ ordinal }) => ordinal), more]).toEqual([[0, 1, 2, 3, 4, 5, 47], 93]);
});

test('a card counts the restarts of an init container, and the page has the selected member', () => {
  const workload = workloadOf({ replicas: 25 }, { pods: [22], claims: [] });
  const crashing = { name: 'init', image: '', imageID: '', ready: false, restartCount: 3 };
  const pods = workload.pods.map((pod) => ({
    ...pod,
    status: { initContainerStatuses: [crashing] },
  }));
  const { members } = workloadView(
    { ...workload, pods },
    { usage: noUsage, write: writeStep },
    'db-22',
  );
  expect(members.find(({ name }) => name === 'db-22')?.restarts).toBe(3);
});
