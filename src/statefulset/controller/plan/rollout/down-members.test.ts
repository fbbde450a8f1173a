// Which members get a new revision while some are down.
import { describe, expect, it } from 'vitest';
import type { AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { buildOrdinalSet, createdPods, members, planForPods } from '../testing/rules-test-kit.ts';
import {
  actionTexts,
  buildControllerRevision,
  buildMember,
  NEW_REVISION,
  NOW_MS,
  OLD_REVISION,
} from '../testing/set-builder.ts';

const ago = (seconds: number) => new Date(NOW_MS - seconds * 1000).toISOString();
const CONTAINERS = {
  crashing: { restartCount: 3, state: { waiting: { reason: 'CrashLoopBackOff' } } },
  starting: { restartCount: 0, state: { running: { startedAt: ago(1) } } },
  flapping: { restartCount: 3, state: { running: { startedAt: ago(1) } } },
  unready: { restartCount: 0, state: { running: { startedAt: ago(60) } } },
  ready: { restartCount: 0, state: { running: { startedAt: ago(60) } } },
};

/**
 * Plans each list of pods, such as `old ready, -, new crashing`, with the status of the one before.
 */
function lastActions(spec: Partial<AnySetSpec>, ...moments: string[]): string[] {
  let set = buildOrdinalSet({ podManagementPolicy: 'Parallel', ...spec });
  const known = [OLD_REVISION, NEW_REVISION, buildControllerRevision('web-middle', 3)];
  const plans = moments.map((moment) => {
    const pods = moment.split(', ').flatMap((words, ordinal) => {
      const [revision, state] = words.split(' ') as [string, keyof typeof CONTAINERS];
      if (revision === '-') return [];
      if (words === 'new unscheduled') return buildMember(set, ordinal, { state: 'pending' });
      const ready = state === 'ready' || state === 'flapping';
      const pod = buildMember(set, ordinal, {
        revision: `web-${revision}`,
        state: ready ? 'ready' : 'unready',
      });
      const container = { name: 'c', image: '', imageID: '', ready, ...CONTAINERS[state] };
      return { ...pod, status: { ...pod.status, containerStatuses: [container] } };
    });
    const decided = planForPods(set, pods, {
      revisions: { current: OLD_REVISION, update: NEW_REVISION, known, collisionCount: 0 },
    });
    set = { ...set, status: decided.status };
    return decided;
  });
  const last = plans.at(-1)!;
  const created = createdPods(last).map((pod) => `${pod.metadata.name} at ${revisionOf(pod)}`);
  return [...created, ...actionTexts(last).filter((text) => !text.startsWith('create'))];
}

const HEALTHY = 'old ready, old ready, old ready';

describe.each(['Parallel', 'OrderedReady'])('%s', (podManagementPolicy) => {
  const after = (...moments: string[]) => lastActions({ podManagementPolicy }, ...moments);

  it.each(['crashing', 'starting', 'unready', 'flapping'])(
    'OS-302: a member that has been healthy is not updated while an updated member is %s',
    (state) => {
      expect(after(HEALTHY, `old crashing, old unready, new ${state}`)).toEqual([]);
      expect(after(HEALTHY, `old ready, old ready, new ${state}`)).toEqual([]);
    },
  );

  it('OS-302: if all members crash, a new revision is tried on one member, and on the others once it runs', () => {
    const down = 'old crashing, old crashing, old crashing';
    expect(after(down)).toEqual(['delete web-2 (update)']);
    expect(after(down, 'old crashing, old crashing, -')).toEqual(['web-2 at web-new']);
    expect(after(down, 'old crashing, old crashing, new crashing')).toEqual([]);
    for (const state of ['unready', 'ready']) {
      expect(after(down, `old crashing, old crashing, new ${state}`)).toEqual([
        'delete web-0 (update)',
        'delete web-1 (update)',
      ]);
    }
  });

  it('OS-302: one unscheduled updated member does not block the update of crashing members, but two do', () => {
    expect(after('old crashing, old crashing, new unscheduled')).toEqual(['delete web-1 (update)']);
    expect(after('old crashing, new unscheduled, new unscheduled')).toEqual([]);
    expect(after(HEALTHY, 'old crashing, old unready, new unscheduled')).toEqual([]);
  });

  it('OS-302: the member that crashes from an earlier failed rollout is the first to get the next revision', () => {
    expect(after('old unready, middle crashing, old unready')).toEqual(['delete web-1 (update)']);
  });

  it('OS-334: a lost pod keeps its own revision until the new one works', () => {
    const before = 'middle ready, old ready, new crashing';
    expect(after(before, '-, old unready, new crashing')).toEqual(['web-0 at web-middle']);
    expect(after(before, '-, old ready, new ready')).toEqual(['web-0 at web-new']);
  });

  it('OS-335: a lost pod is recreated at its old revision while a lower member crashes at the new one', () => {
    expect(after('new crashing, old ready, old ready', 'new crashing, old unready, -')).toEqual([
      'web-2 at web-old',
    ]);
  });
});

it('OS-302: in an ordered set, a member that has yet to join tries a revision after the others', () => {
  const spec = { podManagementPolicy: 'OrderedReady', hooks: { join: { command: ['join'] } } };
  const set = { ...buildOrdinalSet(spec), status: { replicas: 3, members: '0-1' } };
  const pods = members(set, ['ready', 'unready', 'unready'], 'web-middle');
  expect(actionTexts(planForPods(set, pods))).toEqual(['delete web-1 (update)']);
});

it('OS-302: the only pod of an ordered set keeps its revision while the first one departs', () => {
  const set = buildOrdinalSet();
  const waiting = buildMember(set, 0, { state: 'pending', revision: 'web-old' });
  const departing = buildMember(set, 3, { state: 'unready' });
  expect(actionTexts(planForPods(set, [waiting, departing]))).toEqual([]);
});

it('OS-334: if all pods are lost, each is recreated at the revision that the status recorded', () => {
  expect(lastActions({}, 'old ready, old ready, new crashing', '-, -, -')).toEqual([
    'web-0 at web-old',
    'web-1 at web-old',
    'web-2 at web-new',
  ]);
});

it('OS-334: a new member gets the update revision unless that has failed', () => {
  expect(lastActions({}, 'old ready, -, -')).toEqual(['web-1 at web-new', 'web-2 at web-new']);
  expect(lastActions({}, 'old ready, new crashing, -')).toEqual(['web-2 at web-old']);
});
