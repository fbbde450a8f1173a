import { expect, test } from 'vitest';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import { isClaimOfSet } from '../../../../core/api/ordinal/members.ts';
import { OLD_VOLUME_ANNOTATION } from '../../../../statefulset/controller/plan/claims.ts';
import { buildSetWithClaims } from '../../../../statefulset/controller/plan/testing/rules-test-kit.ts';
import { build, secondsAgo, textAbout } from '../objects.fixture.ts';
import { terminatingClaimWarnings } from './deleted-claims.ts';

const claimOf = (phase: string, metadata = {}) =>
  build<PersistentVolumeClaim>('PersistentVolumeClaim', 'data', {
    metadata,
    spec: { volumeName: 'old' },
    status: { phase },
  });
const volumeOf = (namespace: string) =>
  build<PersistentVolume>('PersistentVolume', 'old', {
    spec: { persistentVolumeReclaimPolicy: 'Retain', claimRef: { namespace, name: 'data' } },
  });

test('a deleted PVC that is still in use gets a data loss warning, unless its volume is retained', () => {
  const deleted = [claimOf('Bound', { deletionTimestamp: secondsAgo(5) })];
  expect(terminatingClaimWarnings([claimOf('Bound')], 'db-0')).toEqual([]);
  expect(terminatingClaimWarnings(deleted, 'db-0')).toMatchObject([
    { severity: 'loss', message: expect.stringContaining('stops db-0. Its data is deleted') },
  ]);
  expect(terminatingClaimWarnings(deleted, 'db-0', [volumeOf('shop')])).toMatchObject([
    { severity: 'warning', message: expect.stringContaining('old is retained') },
  ]);
});

test('the advice to reassign a Released volume first moves the new PVC aside, so that its data is kept', () => {
  const about = (claim: PersistentVolumeClaim, namespace = 'shop') =>
    textAbout(claim, { claims: [claim], releasedVolumes: [volumeOf(namespace)] });
  const back = 'run `ordinal reassign pv/old --to data -n shop`';
  expect(about(claimOf('Pending'))).toContain(`again, ${back}`);
  expect(about(claimOf('Bound'))).toContain(`pvc/data --to data-newer -n shop\`, and ${back}`);
  expect(about(claimOf('Bound'), 'other')).not.toContain('Released');
  const migrated = claimOf('Bound', { annotations: { [OLD_VOLUME_ANNOTATION]: 'old' } });
  expect(about(migrated)).not.toContain('Released');
});

test("the PVCs of a set's members are recognized by their names", () => {
  const names = ['data-web-7', 'data-web', 'data-web-x-0', 'other-web-0'];
  expect(names.filter((name) => isClaimOfSet(buildSetWithClaims(), name))).toEqual(['data-web-7']);
});
