import { expect, test } from 'vitest';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { concernText } from '../../../../core/base/pure/warning.ts';
import { dataOutsidePvc } from '../../../catalog/plan/data/data-outside.ts';
import { serverOf } from '../../../catalog/plan/data/servers.fixture.ts';
import type { ClusterFacts } from '../facts.ts';
import { notesOnDataOutside } from './data-outside.ts';

const RUNNING = { state: { running: {} } };
const CRASHED = { state: { waiting: {} }, lastState: { terminated: { exitCode: 1 } } };

function notesOn(...statuses: object[]): string[] {
  const container = { args: ['--dir', '/var/lib', '--appendonly', 'yes'] };
  const outside = dataOutsidePvc(serverOf('redis:7', { mountPath: '/data', container }))!;
  const pods = statuses.map(
    (status) =>
      ({ metadata: {}, status: { containerStatuses: [{ name: 'main', ...status }] } }) as Pod,
  );
  const dataOutside = pods.map((pod) => ({ pod, outside, isAccepted: false }));
  const facts: Partial<ClusterFacts> = { dataOutside };
  return notesOnDataOutside(pods, facts as ClusterFacts).map(concernText);
}

test('a server that does not run is asked for no query and no dump', () => {
  expect(notesOn(CRASHED)).toEqual([
    expect.stringMatching(/To keep it, mount the PVC at \/var\/lib$/),
  ]);
});

test('the dump comes first as long as any member runs', () => {
  expect(notesOn(CRASHED, RUNNING)).toEqual([expect.stringContaining('take a dump of Redis')]);
});
