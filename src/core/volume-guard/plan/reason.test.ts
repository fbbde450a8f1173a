import { expect, test } from 'vitest';
import type { PersistentVolumeClaim } from '../../api/generated/types.ts';
import {
  deletedWith,
  discarded,
  emptinessIfUnbound,
  isProvisioned,
  isUnexamined,
  reclaimedBy,
  UNEXAMINED,
  writable,
} from './reason.ts';

const annotated = (...keys: string[]) =>
  ({
    metadata: { annotations: Object.fromEntries(keys.map((key) => [key, ''])) },
  }) as PersistentVolumeClaim;

test('a reason changes nothing about what is written, deleted or reclaimed', () => {
  const asked = { is: 'asked', by: '--wipe' } as const;
  expect(writable('/data', asked)).toBe('/data');
  expect(discarded('pvc/data', asked)).toBe('pvc/data');
  expect(deletedWith({ name: 'db' }, asked)).toEqual({ name: 'db' });
  expect(reclaimedBy('Retain', asked)).toEqual({ persistentVolumeReclaimPolicy: 'Retain' });
});

test('without a look, only a PVC that names no volume counts as empty', () => {
  expect(emptinessIfUnbound({ ...annotated(), spec: {} })).toEqual({ is: 'empty' });
  expect(emptinessIfUnbound({ ...annotated(), spec: { volumeName: 'pv-1' } })).toBeUndefined();
});

test('a PVC is unexamined as long as it has the annotation, whatever its value', () => {
  expect([annotated(UNEXAMINED), annotated('team')].map(isUnexamined)).toEqual([true, false]);
});

test.for([
  ['volume.kubernetes.io/storage-provisioner', true],
  ['volume.beta.kubernetes.io/storage-provisioner', true],
  ['volume.kubernetes.io/selected-node', false],
  ['backup.volume.kubernetes.io/storage-provisioner', false],
  ['volume.kubernetes.io/storage-provisioner-was', false],
] as const)('%s shows that a provisioner made the volume: %s', ([key, expected]) => {
  expect(isProvisioned(annotated('team', key))).toBe(expected);
});
