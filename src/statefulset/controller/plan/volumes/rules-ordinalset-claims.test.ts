// Proofs of what the planner does for the claims of OrdinalSets.
import { describe, expect, it } from 'vitest';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import {
  buildOrdinalSet,
  claimOwners,
  claimsIn,
  claimTemplate,
  createdClaims,
  createdPods,
  planForPods,
  members,
  ownerPod,
  parallel,
  storedClaim,
  plannedActionTexts,
} from '../testing/rules-test-kit.ts';
import { OLD_REVISION } from '../testing/set-builder.ts';

describe('claims', () => {
  it('OS-324: lose their pod owner reference when the set is scaled up again, even if a lower pod is unready', () => {
    const set = buildOrdinalSet({
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete', whenDeleted: 'Retain' },
      volumeClaimTemplates: [claimTemplate('data')],
    });
    const claim = claimsIn([
      storedClaim('data-web-0'),
      storedClaim('data-web-1'),
      storedClaim('data-web-2', { ownerReferences: [ownerPod('web-2', 'uid-2')] }),
    ]);
    const decided = planForPods(set, members(set, ['unready', 'ready', 'ready']), { claim });
    expect(claimOwners(decided)).toEqual({ 'data-web-2': [] });
  });

  const claimOf = (name: string, asked: string, has = asked): PersistentVolumeClaim => ({
    ...storedClaim(name),
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: asked } } },
    status: { phase: 'Bound', capacity: { storage: has } },
  });
  const template = (storage: string) => ({
    ...claimTemplate('data'),
    spec: { resources: { requests: { storage } } },
  });
  const grown = (spec: Partial<AnySetSpec>, claims: readonly PersistentVolumeClaim[]) => {
    const set = buildOrdinalSet({ volumeClaimTemplates: [template('2Gi')], ...spec });
    return plannedActionTexts(set, members(set, ['ready', 'ready', 'ready']), {
      claim: claimsIn(claims),
    });
  };
  const small = [0, 1, 2].map((ordinal) => claimOf(`data-web-${ordinal}`, '1Gi'));

  it('OS-401: claims grow with their template, ordered sets one member after the other', () => {
    expect(grown({}, small)).toEqual(['grow-claims web-0']);
    expect(grown(parallel, small)).toEqual(
      [0, 1, 2].map((ordinal) => `grow-claims web-${ordinal}`),
    );
    const growing = claimOf('data-web-0', '2Gi', '1Gi');
    expect(grown({}, [growing, ...small.slice(1)])).toEqual([]);
    const done = claimOf('data-web-0', '2Gi');
    expect(grown({}, [done, ...small.slice(1)])).toEqual(['grow-claims web-1']);
  });

  it('OS-401: are never shrunk', () => {
    expect(grown({ volumeClaimTemplates: [template('512Mi')] }, small)).toEqual([]);
  });

  it('OS-402, OS-403: adding or removing a claim template replaces the members', () => {
    const data = buildOrdinalSet({ volumeClaimTemplates: [claimTemplate('data')] });
    const none = buildOrdinalSet();
    const claim = claimsIn([0, 1, 2].map((ordinal) => storedClaim(`data-web-${ordinal}`)));
    expect(plannedActionTexts(data, members(none, ['ready', 'ready', 'ready']))).toEqual([
      'delete web-2 (update)',
    ]);
    expect(plannedActionTexts(none, members(data, ['ready', 'ready', 'ready']), { claim })).toEqual(
      ['delete web-2 (update)'],
    );
    const decided = planForPods(data, members(none, ['ready', 'ready']));
    expect(createdPods(decided).map(nameOf)).toEqual(['web-2']);
    expect(createdClaims(decided)).toEqual(['data-web-2']);
    const same = { revisions: { current: OLD_REVISION, update: OLD_REVISION, collisionCount: 0 } };
    const { status } = planForPods(
      data,
      members(none, ['ready', 'ready', 'ready'], 'web-old'),
      same,
    );
    expect(status.updatedReplicas).toBe(0);
  });
});
