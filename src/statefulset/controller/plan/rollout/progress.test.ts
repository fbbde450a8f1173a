import { expect, it } from 'vitest';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { buildOrdinalSet, members, planForPods } from '../testing/rules-test-kit.ts';
import { actionTexts, buildMember, NOW_MS } from '../testing/set-builder.ts';

it('OS-305: a member that is updated after a long wait for the PDB gets the whole deadline', () => {
  let set = buildOrdinalSet({
    minAvailable: 'Majority',
    progressDeadlineSeconds: 60,
    updateStrategy: { type: 'RollingUpdate', rollingUpdate: { onFailure: 'Undo' } },
  });
  const sync = (second: number, pods: readonly Pod[], currentHealthy: number) => {
    const status = { currentHealthy, desiredHealthy: 2, expectedPods: 3, disruptionsAllowed: 0 };
    const budget = { apiVersion: '', kind: '', metadata: {}, spec: { minAvailable: 2 }, status };
    const decided = planForPods(set, pods, { budget, nowMs: NOW_MS + second * 1000 });
    set = { ...set, status: decided.status };
    const reason = findCondition(decided.status.conditions, 'Progressing')?.reason;
    return [reason, decided.status.failedRevision, ...actionTexts(decided)];
  };
  const pods = [...members(set, ['ready', 'ready'], 'web-old'), buildMember(set, 2)];
  // The PDB still counts the returned web-2 as disrupted.
  sync(0, pods, 2);
  expect(sync(100, pods, 2)).toEqual(['ProgressDeadlineExceeded', undefined]);
  expect(sync(120, pods, 3)).toEqual(['Updating', undefined, 'evict web-1 (update)']);
  const without = pods.toSpliced(1, 1);
  expect(sync(121, without, 2)).toEqual(['Updating', undefined, 'create web-1']);
  expect(sync(180, without, 2).slice(0, 2)).toEqual(['ProgressDeadlineExceeded', 'web-new']);
});
