import { describe, expect, it } from 'vitest';
import type { Pod, PodDisruptionBudget } from '../../../core/api/generated/types.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import type { StopFacts } from './stop-facts.ts';
import { reasonsAgainstStop } from './stop-reasons.ts';

const named = (name: string) => ({ namespace: 'shop', name });
const setWith = (spec: object) => ({ kind: 'OrdinalSet', metadata: named('db'), spec }) as AnySet;
const obstacleOf = (facts: StopFacts) => reasonsAgainstStop(facts, ['other-members'])[0]?.message;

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

  it('needs a ready member to take over if it leads', () => {
    const leader = { selector: { matchLabels: { role: 'primary' } } };
    expect(obstacle({ leader }, [true])).toBeUndefined();
    expect(obstacle({ minAvailable: 0 }, [true, false])).toBeUndefined();
    expect(obstacle({ leader, minAvailable: 0 }, [true, false])).toContain('db-1');
  });
});
