import { expect, test } from 'vitest';
import { withoutTemplate } from '../../../../core/api/ordinal/accepted-spec.ts';
import { validationErrorsOf } from '../../../../core/api/ordinal/ordinalset-validation.ts';
import { laterScaling } from '../../../../statefulset/controller/plan/acceptance/later-scaling.ts';
import { volumesWithClaims } from '../../../../statefulset/controller/plan/claims.ts';
import { ownerReferenceToSet } from '../../../../statefulset/controller/plan/identity.ts';
import { revisionData } from '../../../../statefulset/controller/plan/revisions.ts';
import {
  buildSetWithClaims,
  storedClaim,
} from '../../../../statefulset/controller/plan/testing/rules-test-kit.ts';
import { NEW_REVISION } from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { buildFacts, memberOf, withObservedStatus } from '../facts.fixture.ts';
import { forecastSet } from './forecast-set.ts';
import type { SetChange } from './stored-change.ts';

const template = {
  ...buildSetWithClaims().spec!.template,
  spec: { containers: [{ name: 'c', image: 'b' }] },
};

/** The controller has already seen the edit that stalls the set, so it obeys a later scaling. */
function liveSet(spec: object) {
  const set = { ...withObservedStatus(buildSetWithClaims(spec)), kind: 'OrdinalSet' };
  const record = { generation: 1, revision: 'web-new', spec: withoutTemplate(set.spec) };
  const { seen } = laterScaling(set, { spec: set.spec!, record }, validationErrorsOf(set));
  return { ...set, status: { ...set.status!, accepted: { ...record, ...seen } } };
}

function notesOn(spec: object, stall?: SetChange['stall'], live = liveSet({})): string {
  const pods = [0, 1, 2].map((at) =>
    memberOf(live, at, { spec: { volumes: volumesWithClaims(live, at, []) } }),
  );
  const claims = [0, 1, 2].map((at) => storedClaim(`data-web-${at}`));
  const metadata = {
    name: 'web-new',
    labels: { app: 'web' },
    ownerReferences: [ownerReferenceToSet(live)],
  };
  const revisions = [{ ...NEW_REVISION, metadata, data: revisionData(live) }];
  const wanted = { ...live, spec: { ...live.spec!, ...spec } };
  const { notes } = forecastSet({ live, wanted, stall }, buildFacts({ pods, claims, revisions }));
  return JSON.stringify(notes);
}

test('during a stall, no PVC is promised to remain that the corrected spec can delete', () => {
  const stall = { reason: 'InvalidSpec', message: 'it is wrong' } as const;
  const scaled = (whenScaled: string) =>
    notesOn(
      { replicas: 2 },
      stall,
      liveSet({ persistentVolumeClaimRetentionPolicy: { whenScaled } }),
    );
  expect(scaled('Delete')).toMatch(/data-web-2 remains during the stall, but whenScaled: Delete/);
  expect(scaled('Delete')).not.toContain('are retained');
  expect(scaled('Retain')).toContain('are retained');
});

test('the warning during a stall names several PVCs in the plural', () => {
  const stall = { reason: 'InvalidSpec', message: 'it is wrong' } as const;
  const live = liveSet({ persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } });
  expect(notesOn({ replicas: 1 }, stall, live)).toMatch(
    /the PVCs data-web-\d, data-web-\d remain during the stall, but whenScaled: Delete can remove them /,
  );
});

test('the forecast of a paused update mentions the pause', () => {
  expect(notesOn({ template, paused: true })).toContain('The set is paused');
  expect(notesOn({ template })).not.toContain('paused');
});
