import { expect, test } from 'vitest';
import { volumesWithClaims } from '../../../../statefulset/controller/plan/claims.ts';
import {
  buildSetWithClaims,
  storedClaim,
} from '../../../../statefulset/controller/plan/testing/rules-test-kit.ts';
import { buildFacts, memberOf, withObservedStatus } from '../facts.fixture.ts';
import { notesOnData } from './data-notes.ts';

function notesAfterScalingTo(replicas: number): string {
  const persistentVolumeClaimRetentionPolicy = { whenScaled: 'Delete' } as const;
  const set = withObservedStatus(
    buildSetWithClaims({ replicas, persistentVolumeClaimRetentionPolicy }),
  );
  const pods = [0, 1, 2].map((at) =>
    memberOf(set, at, { spec: { volumes: volumesWithClaims(set, at, []) } }),
  );
  const claims = [0, 1, 2].map((at) => ({
    ...storedClaim(`data-web-${at}`),
    spec: { volumeName: `disk-${at}` },
  }));
  return JSON.stringify(notesOnData(set, buildFacts({ pods, claims })));
}

test('the warning of a scale-down names one PVC in the singular, and several in the plural', () => {
  expect(notesAfterScalingTo(2)).toContain('deletes the PVC data-web-2 of a removed member;');
  expect(notesAfterScalingTo(1)).toMatch(
    /deletes the PVCs data-web-\d, data-web-\d, which no remaining member uses;/,
  );
});
