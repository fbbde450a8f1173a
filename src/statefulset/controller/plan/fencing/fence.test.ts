// Proofs of fenced members: what runs beside them, and when a pod that does not end is removed.
import { describe, expect, it } from 'vitest';
import type { Pod } from '../../../../core/api/generated/types.ts';
import type { AnySet, AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { planForPods, members, plannedActionTexts } from '../testing/rules-test-kit.ts';
import {
  buildMember,
  buildSet,
  buildSnapshot,
  DEFAULT_OPTIONS,
  NOW_MS,
} from '../testing/set-builder.ts';
import { guardFaults, withGuard } from './fence.ts';
import { fencedSecondsOf, guardContainerOf } from './guard-container.ts';

const options = { ...DEFAULT_OPTIONS, guard: { image: 'ordinal:1' } };

const buildFenced = (spec: Partial<AnySetSpec> = {}): AnySet => {
  const set: AnySet = buildSet();
  const kind = { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet' };
  const fencing = { leaseDurationSeconds: 20 };
  return { ...set, ...kind, spec: { ...(set.spec as AnySetSpec), fencing, ...spec } };
};

it('OS-601: the guard container starts first, and all other containers mount its gate', () => {
  const set = buildFenced();
  const spec = {
    initContainers: [{ name: 'init', image: 'db' }],
    containers: [{ name: 'db', image: 'db', volumeMounts: [{ name: 'd', mountPath: '/d' }] }],
  };
  const pod = withGuard(buildSnapshot(set, [], { options }), { ...buildMember(set, 0), spec });
  const { initContainers = [], containers = [], shareProcessNamespace } = pod.spec ?? {};
  expect(shareProcessNamespace).toBe(true);
  const [guard, init] = initContainers;
  expect(guard).toMatchObject({ image: 'ordinal:1', restartPolicy: 'Always' });
  expect(guard?.args?.slice(0, 3)).toEqual(['guard', '--lease-duration', '20s']);
  for (const container of [init, containers[0]]) {
    expect(container?.volumeMounts?.at(-1)).toMatchObject({ subPath: 'gate/open', readOnly: true });
  }
  expect(containers[0]?.volumeMounts).toHaveLength(2);
});

it('OS-601: members are replaced when fencing is switched on or changed', () => {
  const set = buildFenced();
  const pods = members(set, ['ready', 'ready', 'ready']);
  expect(plannedActionTexts(set, pods, { options })).toEqual(['delete web-2 (update)']);
});

it('OS-601: fencing is refused if no guard image is configured', () => {
  expect(guardFaults(buildFenced(), DEFAULT_OPTIONS)[0]).toMatch('--guard-image');
  expect(guardFaults(buildFenced(), options)).toEqual([]);
  expect(guardFaults(buildSet(), DEFAULT_OPTIONS)).toEqual([]);
});

it('OS-603: an overdue terminating pod of a fenced set is checked for release, but not earlier', () => {
  const fenced = buildFenced();
  const ending = (set: AnySet, inMs: number): Pod[] => {
    const member = buildMember(set, 0, { state: 'terminating' });
    const pod = withGuard(buildSnapshot(set, [], { options }), member);
    pod.metadata.deletionTimestamp = formatTime(NOW_MS + inMs);
    return [pod];
  };
  expect(plannedActionTexts(fenced, ending(fenced, 0), { options })).toEqual(['release web-0']);
  const early = planForPods(fenced, ending(fenced, 7000), { options });
  expect([early.stages, early.dueAtMs]).toEqual([[], NOW_MS + 7000]);
  const plain: AnySet = buildFenced({ fencing: undefined });
  expect(plannedActionTexts(plain, ending(plain, 0))).toEqual([]);
  // It is from before `fencing` was set, so nothing stops it.
  expect(plannedActionTexts(fenced, ending(plain, 0), { options })).toEqual([]);
});

describe('OS-606: the user of the guard', () => {
  const set = buildFenced();
  const podWith = (podUser: number | undefined, ...users: (number | undefined)[]) => {
    const containers = users.map((runAsUser, at) => ({
      name: `c${at}`,
      securityContext: { runAsUser },
    }));
    const spec = { securityContext: { runAsUser: podUser }, containers };
    return withGuard(buildSnapshot(set, [], { options }), { ...buildMember(set, 0), spec });
  };
  const userIn = (pod: Pod) => guardContainerOf(pod)?.securityContext?.runAsUser;

  it('is that of all containers, or else root', () => {
    expect(userIn(podWith(1000, undefined, 1000))).toBe(1000);
    expect(userIn(podWith(undefined, 999, 999))).toBe(999);
    expect(userIn(podWith(1000, undefined, 999))).toBe(0);
    expect(userIn(podWith(undefined, 999, undefined))).toBe(0);
    expect(guardContainerOf(podWith(1000, 1000, 999))?.securityContext?.capabilities?.add).toEqual([
      'KILL',
    ]);
  });

  it('determines whether the pod counts as self-fencing, ignoring injected sidecars', () => {
    const pod = podWith(1000, undefined, 999);
    expect(fencedSecondsOf(pod)).toBe(20);
    // As earlier versions built it.
    guardContainerOf(pod)!.securityContext = { runAsUser: 1000 };
    expect(fencedSecondsOf(pod)).toBeUndefined();
    const meshed = podWith(1000, undefined);
    meshed.spec?.containers.push({ name: 'proxy', securityContext: { runAsUser: 1337 } });
    expect(fencedSecondsOf(meshed)).toBe(20);
  });
});
