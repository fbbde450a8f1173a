import { expect, test } from 'vitest';
import { MOVES_TO, MOVES_WITH } from '../../../../core/api/ordinal/move-group.ts';
import { MOVED_GATE } from '../../../../core/api/ordinal/move-record.ts';
import { buildFacts } from '../facts.fixture.ts';
import { explainAutoscaler } from './explain-autoscaler.ts';
import { explainCronJob } from './explain-cronjob.ts';
import { explainDeployment } from './explain-deployment.ts';

const template = { spec: { containers: [], schedulingGates: [{ name: MOVED_GATE }] } };

function explainBoth(annotations: Record<string, string>) {
  const metadata = { namespace: 'shop', name: 'web', annotations };
  const deployment = { replicas: 0, selector: {}, template };
  const cronJob = { schedule: '@daily', suspend: true, jobTemplate: { spec: { template } } };
  return [
    explainDeployment(
      { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: deployment },
      buildFacts({}),
    ),
    explainCronJob(
      { apiVersion: 'batch/v1', kind: 'CronJob', metadata, spec: cronJob },
      buildFacts({}),
    ),
  ].flatMap(({ waits }) => waits);
}

test('a workload that an unfinished move has stopped gets the command that resumes the move', () => {
  const waits = explainBoth({ [MOVES_WITH]: 'release/shop', [MOVES_TO]: 'b' });
  expect(waits.map(({ opens }) => opens[0]?.commands[0]?.args.join(' '))).toEqual(
    Array.from({ length: 2 }, () => 'move release/shop -n shop --at-once --to=b'),
  );
});

test.each([
  ['MoveUnderWay', { [MOVES_WITH]: 'release/shop' }],
  ['Moved', {}],
])(
  'a workload with the gate has only the reason %s, and no advice to start it',
  (reason, marks) => {
    expect(explainBoth(marks).map((wait) => wait.reason)).toEqual([reason, reason]);
  },
);

test('an autoscaler gets no advice to scale a Deployment that a move has stopped', () => {
  const metadata = { namespace: 'shop', name: 'web' };
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
  const { apiVersion, kind } = scaleTargetRef;
  const deployments = [
    { apiVersion, kind, metadata, spec: { replicas: 0, selector: {}, template } },
  ];
  const conditions = [{ type: 'ScalingActive', status: 'False', reason: 'ScalingDisabled' }];
  const scaler = {
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata,
    spec: { scaleTargetRef, maxReplicas: 3 },
    status: { conditions, desiredReplicas: 0 },
  };
  expect(explainAutoscaler(scaler, { ...buildFacts({}), deployments }).waits).toMatchObject([
    { reason: 'Moved' },
  ]);
});
