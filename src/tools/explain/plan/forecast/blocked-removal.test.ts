import { expect, it } from 'vitest';
import type { StatefulSet } from '../../../../core/api/generated/types.ts';
import { withSetDefaults } from '../../../../statefulset/controller/plan/observed-set.ts';
import { revisionData } from '../../../../statefulset/controller/plan/revisions.ts';
import { buildOrdinalSet } from '../../../../statefulset/controller/plan/testing/rules-test-kit.ts';
import {
  buildSet,
  NEW_REVISION,
} from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { buildFacts, memberOf, withObservedStatus } from '../facts.fixture.ts';
import { explainSet } from '../sets/explain-set.ts';
import { forecastSet } from './forecast-set.ts';

it('plan and why say that a scale-down waits until a remaining member is ready', () => {
  const live = withObservedStatus(buildSet());
  const wanted = { ...live, spec: { ...live.spec, replicas: 1 } } as StatefulSet;
  const state = { waiting: { reason: 'ErrImagePull' } };
  const status = { name: 'c', image: 'x', imageID: '', ready: false, restartCount: 0, state };
  const broken = memberOf(live, 0, { state: 'unready', status: { containerStatuses: [status] } });
  const metadata = { name: 'web-new', labels: { app: 'web' } };
  const facts = buildFacts({
    pods: [broken, memberOf(live, 1), memberOf(live, 2)],
    revisions: [{ ...NEW_REVISION, metadata, data: revisionData(live) }],
  });
  const { rollout } = forecastSet({ live, wanted }, facts);
  expect(rollout.waitingRemovals).toEqual(['web-1', 'web-2']);
  const planned = rollout.stuck.map(({ how }) => how);
  expect(planned).toContain('web-1…2 will be removed once web-0 is ready');
  const [, others] = explainSet(wanted, facts).members;
  expect(others?.waits[0]?.message).toContain('removed once web-0 is ready');
});

it('a scale-down of a healthy set does not wait', () => {
  const live = withObservedStatus(buildSet());
  const wanted = { ...live, spec: { ...live.spec, replicas: 1 } } as StatefulSet;
  const metadata = { name: 'web-new', labels: { app: 'web' } };
  const facts = buildFacts({
    pods: [0, 1, 2].map((ordinal) => memberOf(live, ordinal)),
    revisions: [{ ...NEW_REVISION, metadata, data: revisionData(live) }],
  });
  const { rollout } = forecastSet({ live, wanted }, facts);
  expect([rollout.reachesEnd, rollout.waitingRemovals, rollout.stuck]).toEqual([
    true,
    undefined,
    [],
  ]);
});

it.each([
  [[], /the scale-down waits for web-0, because 2 of the remaining members must be ready/, []],
  [[0], /waits for web-0, .* that will not end while ordinals.offline lists it/, ['patch']],
])(
  'OS-312: with %j offline, plan and why name what a scale-down to two waits for',
  (offline, text, verbs) => {
    const spec = {
      podManagementPolicy: 'Parallel',
      minAvailable: 'Majority',
      ordinals: { offline },
    };
    const live = withObservedStatus(withSetDefaults(buildOrdinalSet(spec)));
    const wanted = { ...live, spec: { ...live.spec, replicas: 2 } } as StatefulSet;
    const state = { waiting: { reason: 'ErrImagePull' } };
    const status = { name: 'c', image: 'x', imageID: '', ready: false, restartCount: 0, state };
    const broken = memberOf(live, 0, { state: 'unready', status: { containerStatuses: [status] } });
    const metadata = { name: 'web-new', labels: { app: 'web' } };
    const facts = buildFacts({
      pods: [...(offline.length > 0 ? [] : [broken]), memberOf(live, 1), memberOf(live, 2)],
      revisions: [{ ...NEW_REVISION, metadata, data: revisionData(live) }],
    });
    const { rollout } = forecastSet({ live, wanted }, facts);
    expect(rollout.waitingRemovals).toEqual(['web-2']);
    const planned = rollout.stuck.find(({ how }) => text.test(how));
    expect(planned?.commands.map(({ args }) => args[0])).toEqual(verbs);
    const [wait] = explainSet(wanted, facts).members.at(-1)!.waits;
    expect(wait).toMatchObject({
      message: expect.stringMatching(text),
      byItself: verbs.length === 0,
    });
  },
);
