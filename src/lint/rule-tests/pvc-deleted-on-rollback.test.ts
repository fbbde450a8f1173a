import { expect, test } from 'vitest';
import { annotated, claim, linesOf, set } from '../manifests.fixture.ts';

const found = linesOf('pvc-deleted-on-rollback');

test('a new set takes over a kept PVC, and deletes it when it is rolled back', () => {
  const previous = [annotated(claim('data-db-0'), { 'helm.sh/resource-policy': 'keep' })];
  const of = (whenDeleted: string) => [
    set('db', { spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted } } }),
  ];
  expect(found({ previous, current: of('Delete') })).toMatch(/^warning: .*statefulset\/db/);
  expect(found({ previous, current: of('Retain') })).toBe('');
});
