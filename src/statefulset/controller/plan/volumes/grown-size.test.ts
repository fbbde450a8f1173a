import { expect, it } from 'vitest';
import { withRequestedSize, requestedSizeOf } from '../../../../core/api/core/volume/claim-size.ts';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { claimChanges } from '../claim-changes.ts';
import {
  buildOrdinalSet,
  claimsIn,
  claimTemplate,
  storedClaim,
} from '../testing/rules-test-kit.ts';
import { buildSnapshot } from '../testing/set-builder.ts';

const sized = (name: string, size: string) => withRequestedSize(storedClaim(name), size);
const volumeGrowth = { limit: '100Gi' };
const overrides = [
  {
    ordinals: [0],
    volumeClaimTemplates: [
      withRequestedSize(claimTemplate('data') as PersistentVolumeClaim, '50Gi'),
    ],
  },
];

it.each([
  ['the largest size of the others', { volumeGrowth }, '50Gi'],
  ['no more than the limit', { volumeGrowth: { limit: '30Gi' } }, '30Gi'],
  ['no size that only an override asks for', { volumeGrowth, overrides }, '20Gi'],
  ['the size of its template without volumeGrowth', {}, '1Gi'],
])('OS-415: the PVC of a new member requests %s', (_title, spec, size) => {
  const set = buildOrdinalSet({ volumeClaimTemplates: [claimTemplate('data')], ...spec });
  const claim = claimsIn([sized('data-web-0', '50Gi'), sized('data-web-1', '20Gi')]);
  const { create } = claimChanges(buildSnapshot(set, [], { claim }), 2, undefined);
  expect(create.map(requestedSizeOf)).toEqual([size]);
});
