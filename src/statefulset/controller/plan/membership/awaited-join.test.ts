import { describe, expect, it } from 'vitest';
import type { AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { buildOrdinalSet, planForPods } from '../testing/rules-test-kit.ts';
import { actionTexts, buildMember, waitTexts, type PodCondition } from '../testing/set-builder.ts';

const hooks = { leave: { command: ['leave'] }, join: { command: ['join'] } };

/** Plans a set of three whose member 2 is to go offline. */
function planOf(members: string, states: PodCondition[], spec: Partial<AnySetSpec> = {}) {
  const built = buildOrdinalSet({
    hooks,
    podManagementPolicy: 'Parallel',
    ordinals: { offline: [2] },
    ...spec,
  });
  const set = { ...built, status: { replicas: 3, currentRevision: 'web-new', members } };
  const pods = states.map((state, ordinal) => buildMember(set, ordinal, { state }));
  const plan = planForPods(set, pods);
  return { actions: actionTexts(plan), waits: waitTexts(plan).join('\n') };
}

describe('OS-340: a voter that a joining member needs', () => {
  const WAIT = 'Pod/web-2 JoinFirst: Pod/web-1 ';
  const DELETION = 'delete web-2 (condemned)';

  it.each<PodCondition>(['ready', 'unready'])('stays while it is %s', (state) => {
    const { actions, waits } = planOf('0,2', [state, 'unready', state]);
    expect(actions).not.toContain(DELETION);
    expect(waits).toContain(WAIT);
  });

  it('stays although the new member is ready, which satisfies minAvailable', () => {
    const spec = { minAvailable: 'Majority' } as const;
    expect(planOf('0,2', ['ready', 'ready', 'ready'], spec).waits).toContain(WAIT);
  });

  it('does not leave while the other voter of two is offline', () => {
    const ordinals = { offline: [3], removed: [2] };
    expect(planOf('0,2-3', ['ready', 'unready', 'ready'], { ordinals }).waits).toContain(WAIT);
  });

  it('stops once the new member has joined', () => {
    expect(planOf('0-2', ['ready', 'ready', 'ready']).actions).toContain(DELETION);
  });

  it('stops if the other voters are a majority', () => {
    const { actions } = planOf('0,2-3', ['ready', 'unready', 'ready', 'ready'], { replicas: 4 });
    expect(actions).toContain(DELETION);
  });

  it('stops if it cannot run, so that it can be repaired', () => {
    expect(planOf('0,2', ['ready', 'unready', 'failed']).actions).toContain(DELETION);
  });
});
