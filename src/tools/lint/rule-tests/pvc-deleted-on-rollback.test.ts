import { expect, test } from 'vitest';
import { annotated, claim, linesOf, set } from '../manifests.fixture.ts';

const found = linesOf('pvc-deleted-on-rollback');

test('a new set that takes over a kept PVC is reported if a rollback would delete that PVC', () => {
  const previous = [annotated(claim('data-db-0'), { 'helm.sh/resource-policy': 'keep' })];
  const of = (whenDeleted: string) => [
    set('db', { spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted } } }),
  ];
  expect(found({ previous, current: of('Delete') })).toMatch(/^warning: .*statefulset\/db/);
  expect(found({ previous, current: of('Retain') })).toBe('');
});

test('a scale-up is reported if its rollback would delete the PVCs of the new members', () => {
  const scaleUp = (whenScaled: string) => {
    const of = (replicas: number) => [
      set('db', { spec: { replicas, persistentVolumeClaimRetentionPolicy: { whenScaled } } }),
    ];
    return found({ previous: of(1), current: of(3) });
  };
  expect(scaleUp('Delete')).toMatch(/^warning: .*deletes data-db-1.* data-db-2 with them\.$/);
  expect(scaleUp('Retain')).toBe('');
});
