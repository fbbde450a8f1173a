import { expect, it } from 'vitest';
import { revisionData } from '../../../../statefulset/controller/plan/revisions.ts';
import {
  buildSet,
  NEW_REVISION,
} from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { buildFacts, memberOf, withObservedStatus } from '../facts.fixture.ts';
import { forecastSet } from './forecast-set.ts';

it('a revision that crashes in a member which is scaled away is expected to fail in the next', () => {
  const set = withObservedStatus(
    { ...buildSet({ podManagementPolicy: 'Parallel' }), kind: 'OrdinalSet' },
    'web-old',
  );
  const state = { waiting: { reason: 'ImagePullBackOff' } };
  const containerStatuses = [
    { name: 'c', image: '', imageID: '', ready: false, restartCount: 0, state },
  ];
  const pods = [
    ...[0, 1].map((ordinal) => memberOf(set, ordinal, { revision: 'web-old' })),
    memberOf(set, 2, { state: 'pending', status: { containerStatuses } }),
  ];
  const [old] = buildFacts().revisions!;
  const revisions = [
    old!,
    { ...NEW_REVISION, metadata: { ...old!.metadata, name: 'web-new' }, data: revisionData(set) },
  ];
  const wanted = { ...set, spec: { ...set.spec!, replicas: 2 } };
  const { rollout } = forecastSet({ live: set, wanted }, buildFacts({ pods, revisions }));
  expect(rollout.steps.map(({ pod, does }) => `${does} ${pod}`)).toEqual([
    'end web-2',
    'restart web-1',
  ]);
  expect(rollout).toMatchObject({ reachesEnd: false, leastAvailable: 1 });
  expect(rollout.stuck[0]?.how).toContain('web-1 is not expected to become ready');
});

it.each([
  [{}, 1],
  [{ 'apps.ordinal.dev/rollout-failed': 'web-2 crashes' }, 0],
])(
  'a revision with the annotations %j gets %i commands to lower the partition',
  (annotations, count) => {
    const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { partition: 3 } };
    const set = withObservedStatus(
      { ...buildSet({ updateStrategy }), kind: 'OrdinalSet' },
      'web-old',
    );
    const pods = [0, 1, 2].map((ordinal) => memberOf(set, ordinal, { revision: 'web-old' }));
    const [old] = buildFacts().revisions!;
    const metadata = { ...old!.metadata, name: 'web-new', annotations };
    const revisions = [old!, { ...NEW_REVISION, metadata, data: revisionData(set) }];
    const { rollout } = forecastSet({ live: set, wanted: set }, buildFacts({ pods, revisions }));
    expect(rollout.stuck.map(({ how }) => how).join()).toContain('partition 3');
    expect(rollout.stuck.flatMap(({ commands }) => commands)).toHaveLength(count);
  },
);
