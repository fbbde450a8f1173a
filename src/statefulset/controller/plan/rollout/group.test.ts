// Proofs of sets that are updated one after the other.
import { describe, expect, it } from 'vitest';
import type { AnyRollingUpdate, AnySet, AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { createdPods, planForPods, members } from '../testing/rules-test-kit.ts';
import { actionTexts, buildSet, waitTexts } from '../testing/set-builder.ts';

const GENERATION = 4;

/** One of three zones; all its members are there unless `status` says otherwise. */
function zone(name: string, status: Partial<AnySet['status']> = {}, order?: number): AnySet {
  const set: AnySet = buildSet();
  const rollingUpdate: AnyRollingUpdate = { group: { name: 'db', order } };
  const spec: AnySetSpec = {
    ...(set.spec as AnySetSpec),
    updateStrategy: { type: 'RollingUpdate', rollingUpdate },
  };
  return {
    ...set,
    kind: 'OrdinalSet',
    metadata: { ...set.metadata, name, uid: name, generation: GENERATION },
    spec,
    status: {
      replicas: 3,
      availableReplicas: 3,
      observedGeneration: GENERATION,
      currentRevision: 'old',
      updateRevision: 'new',
      ...status,
    },
  };
}

const because = (reason: string) => ({
  conditions: [{ type: 'Progressing', status: 'True', reason }],
});
const updated = { currentRevision: 'new', ...because('Complete') };

/** What the set `b`, all of whose members are old, does beside `others`. */
function turnOf(b: AnySet, ...others: AnySet[]) {
  const decided = planForPods(b, members(b, ['ready', 'ready', 'ready'], 'web-old'), {
    group: others,
  });
  const [first = ''] = waitTexts(decided);
  const reason = decided.status.conditions?.[0]?.reason;
  return { does: actionTexts(decided), waits: first.replace(/^.*GroupTurn: /, ''), reason };
}

const goes = { does: ['delete b-2 (update)'], reason: 'Updating' };
const waits = (what: string) => ({ does: [], reason: 'Waiting', waits: `OrdinalSet/${what}` });

describe('OS-319: sets of one rollout group', () => {
  it('are updated in the order of their names', () => {
    const progress = 'status.conditions[Progressing].reason';
    expect(turnOf(zone('b'), zone('a'))).toEqual(waits(`a ${progress} = Complete`));
    expect(turnOf(zone('b'), zone('a', updated), zone('c'))).toMatchObject(goes);
    expect(turnOf(zone('b'), zone('a', because('Held')))).toMatchObject(goes);
  });

  it('are updated in the order that they specify, if any', () => {
    expect(turnOf(zone('b', {}, 1), zone('a', {}, 2))).toMatchObject(goes);
    expect(turnOf(zone('b', {}, 1), zone('c'))).toMatchObject({ does: [], reason: 'Waiting' });
  });

  it('wait while another set lacks available members, or its latest generation is not yet observed', () => {
    const missing = zone('c', { ...updated, availableReplicas: 2 });
    expect(turnOf(zone('b'), missing)).toEqual(waits('c status.availableReplicas = 3'));
    const unseen = zone('c', { ...updated, observedGeneration: GENERATION - 1 });
    expect(turnOf(zone('b'), unseen)).toEqual(waits('c status.observedGeneration = 4'));
  });

  it('wait for a later set that has already begun its update', () => {
    expect(turnOf(zone('b'), zone('c', because('Updating')))).toMatchObject({ does: [] });
    expect(turnOf(zone('b'), zone('c', because('Waiting')))).toMatchObject(goes);
  });

  it('wait for an earlier set whose update has failed or was undone', () => {
    const undone = { failedRevision: 'new', currentRevision: 'old', updateRevision: 'old' };
    expect(turnOf(zone('b'), zone('a', undone))).toMatchObject({ does: [], reason: 'Waiting' });
    expect(turnOf(zone('b'), zone('c', undone))).toMatchObject(goes);
  });

  it('replace their own broken members while they wait, and the progress deadline applies to those', () => {
    const b = zone('b');
    const broken = members(b, ['ready', 'ready', 'unready'], 'web-old');
    const decided = planForPods(b, broken, { group: [zone('a')] });
    expect(actionTexts(decided)).toEqual(['delete b-2 (update)']);
    expect(decided.status.conditions?.[0]?.reason).toBe('Updating');
  });

  describe('while an updated member of another one is unavailable', () => {
    const rollout = { revision: 'new', updated: '2' };
    const group = [zone('a', { availableReplicas: 2, rollout })];
    const b = zone('b');
    const pods = members(b, ['ready', 'ready', 'ready'], 'web-old');
    const broken = members(b, ['ready', 'ready', 'unready'], 'web-old');
    const worked = { ...b, status: planForPods(b, pods, { group }).status };

    it('keep a broken member at its old revision if it was healthy before', () => {
      expect(actionTexts(planForPods(worked, broken, { group }))).toEqual([]);
      const recreated = createdPods(planForPods(worked, pods.slice(0, 2), { group }));
      expect(recreated.map(revisionOf)).toEqual(['web-old']);
    });

    it('update a broken member that has never been healthy', () => {
      expect(actionTexts(planForPods(b, broken, { group }))).toEqual(['delete b-2 (update)']);
    });

    it('update a broken member that was healthy before, once the other set is available again', () => {
      const decided = planForPods(worked, broken, { group: [zone('a', { rollout })] });
      expect(actionTexts(decided)).toEqual(['delete b-2 (update)']);
    });
  });
});
