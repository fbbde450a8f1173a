import { describe, expect, it } from 'vitest';
import type { Pod, PodDisruptionBudget } from '../../../core/api/generated/types.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { otherMembers, staysUnready } from './other-members.ts';
import type { StopFacts } from './stop-facts.ts';

const named = (name: string) => ({ namespace: 'shop', name });
const setWith = (spec: object) => ({ kind: 'OrdinalSet', metadata: named('db'), spec }) as AnySet;
const obstacleOf = (facts: StopFacts) => otherMembers(facts)?.message;

describe('stopping db-0', () => {
  const podOf = (ordinal: number, isReady: boolean) =>
    ({
      metadata: { ...named(`db-${ordinal}`), labels: { role: ordinal ? 'replica' : 'primary' } },
      status: {
        phase: 'Running',
        conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }],
      },
    }) as unknown as Pod;
  const obstacle = (spec: object, ready: boolean[], budgets: PodDisruptionBudget[] = []) => {
    const pods = ready.map((isReady, ordinal) => podOf(ordinal, isReady));
    return obstacleOf({
      set: setWith({ replicas: ready.length, ...spec }),
      pod: pods[0]!,
      isLeader: 'leader' in spec,
      pods,
      budgets,
    });
  };

  it('waits until all other members are ready, unless a PDB or minAvailable applies', () => {
    expect(obstacle({}, [true, true, true])).toBeUndefined();
    expect(obstacle({}, [true, false, true])).toBe('db-1 must be ready first');
    const budget = { metadata: {}, spec: { selector: {} } } as PodDisruptionBudget;
    expect(obstacle({}, [true, false, true], [budget])).toBeUndefined();
    const majority = { minAvailable: 'Majority' };
    expect(obstacle(majority, [true, false, true, true, true])).toBeUndefined();
    expect(obstacle(majority, [true, false, true])).toContain('minAvailable needs 2');
    expect(obstacle(majority, [false, false, true])).toBeUndefined();
  });

  it('under OrderedReady, a member is not stopped while an unready lower member would block its recreation', () => {
    const pods = [podOf(0, false), podOf(1, true), podOf(2, true)];
    const obstacleWith = (podManagementPolicy: string) =>
      obstacleOf({
        set: setWith({ replicas: 3, minAvailable: 1, podManagementPolicy }),
        pod: pods[2]!,
        isLeader: false,
        pods,
        budgets: [],
      });
    expect(['OrderedReady', 'Parallel'].map(obstacleWith)).toEqual([
      'db-0 must be ready first',
      undefined,
    ]);
  });

  it('never counts members in other clusters, and says so', () => {
    const obstacleWith = (spec: object, [here, there]: readonly string[]) => {
      const clusters = [
        { context: 'a', ordinals: here },
        { context: 'b', ordinals: there },
      ];
      const status = { cluster: 'a', division: { home: 'a', clusters } };
      const set = { ...setWith({ replicas: 5, podManagementPolicy: 'Parallel', ...spec }), status };
      const pods = [0, 1, 2, 3].map((ordinal) => podOf(ordinal, true));
      return obstacleOf({ set: set as unknown as AnySet, pod: pods[1]!, pods });
    };
    const majority = { minAvailable: 'Majority' };
    expect(obstacleWith(majority, ['0-3', '4'])).toBeUndefined();
    expect(obstacleWith(majority, ['0-2', '3-4'])).toMatch(
      /needs 3 other ready members, and this cluster has 2\. The members in other clusters \(db-3, db-4\) do not count/,
    );
    expect(obstacleWith({}, ['0-3', '4'])).toContain('needs all other members to be ready');
    const ordered = { ...majority, podManagementPolicy: 'OrderedReady' };
    expect(obstacleWith(ordered, ['1-4', '0'])).toContain('all lower ordinals');
    expect(obstacleWith(ordered, ['1', '0,2-4'])).toContain('minAvailable needs');
  });

  it('needs a ready member to take over if it leads', () => {
    const leader = { selector: { matchLabels: { role: 'primary' } } };
    expect(obstacle({ leader }, [true])).toBeUndefined();
    expect(obstacle({ minAvailable: 0 }, [true, false])).toBeUndefined();
    expect(obstacle({ leader, minAvailable: 0 }, [true, false])).toContain('db-1');
  });

  it('may leave no ready member only if it does not lead', () => {
    const pods = [podOf(0, true), podOf(1, false)];
    const set = setWith({ replicas: 2, minAvailable: 0 });
    expect(obstacleOf({ set, pod: pods[0]!, pods })).toBeUndefined();
    expect(obstacle({ leader: {}, minAvailable: 1 }, [true, false, true])).toBeUndefined();
  });

  it("relies only on a PDB that the user has written for this pod, and not on the set's own", () => {
    const budgetOf = (role: string, metadata = {}) =>
      ({
        metadata,
        spec: { selector: { matchLabels: { role } } },
      }) as unknown as PodDisruptionBudget;
    const set = { ...setWith({ replicas: 2 }), metadata: { ...named('db'), uid: 'db' } };
    const pods = [podOf(0, true), podOf(1, false)];
    const others = [
      budgetOf('replica'),
      budgetOf('primary', { ownerReferences: [{ uid: 'db', controller: true }] }),
      { metadata: {}, spec: {} } as PodDisruptionBudget,
    ];
    const obstacleWith = (budgets: PodDisruptionBudget[]) =>
      obstacleOf({ set, pod: pods[0]!, pods, budgets });
    expect(obstacleWith(others)).toBe('db-1 must be ready first');
    expect(obstacleWith([...others, budgetOf('primary')])).toBeUndefined();
  });

  it('does not wait for other pods if it belongs to no set', () => {
    expect(obstacleOf({ pod: podOf(0, true), pods: [podOf(1, false)] })).toBeUndefined();
  });
});

describe('waiting for an unready member', () => {
  const NOW_MS = Date.UTC(2026, 0, 1);
  const ago = (seconds: number) => new Date(NOW_MS - seconds * 1000).toISOString();
  const isInVain = (status: object, metadata: object = {}) =>
    staysUnready({ metadata: { creationTimestamp: ago(900), ...metadata }, status } as Pod, NOW_MS);
  const unreadyFor = (seconds: number) => ({
    conditions: [
      { type: 'PodScheduled', lastTransitionTime: ago(900) },
      { type: 'Ready', lastTransitionTime: ago(seconds) },
    ],
  });

  it('ends two minutes after it became unready, was created or was deleted', () => {
    expect([120, 121].map((seconds) => isInVain(unreadyFor(seconds)))).toEqual([false, true]);
    expect(isInVain({})).toBe(true);
    expect(isInVain({}, { creationTimestamp: ago(10) })).toBe(false);
    expect(isInVain(unreadyFor(600), { deletionTimestamp: ago(10) })).toBe(false);
  });

  it('ends at once if one of its containers keeps crashing', () => {
    const waitingFor = (reason: string) => ({
      ...unreadyFor(10),
      containerStatuses: [{ state: { running: {} } }, { state: { waiting: { reason } } }],
    });
    expect(isInVain(waitingFor('CrashLoopBackOff'))).toBe(true);
    expect(isInVain(waitingFor('ContainerCreating'))).toBe(false);
  });
});
