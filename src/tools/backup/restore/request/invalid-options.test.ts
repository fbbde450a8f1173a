import { expect, test } from 'vitest';
import { refuseInvalidOptions } from './invalid-options.ts';

test.for([
  { inPlace: true, newName: 'copy', set: 'release/db' },
  { inPlace: true, newNamespace: 'copy', set: undefined },
  { ordinal: 1, newNamespace: 'copy' },
  { inPlace: true, ordinal: 1 },
  { inPlace: true, excludeKind: ['Deployment'] },
  { inPlace: true, storageClass: 'fast' },
  { ordinal: 1, newName: 'copy' },
  { ordinal: 1, set: 'pvc/db' },
])('a restore does not overwrite the original while it ignores a part of %o', (options) => {
  expect(() => refuseInvalidOptions({ set: 'sts/db', ...options })).toThrow(/--in-place|ordinal/);
});

test('only the copy of a PVC may have a dot in its name', () => {
  expect(() => refuseInvalidOptions({ set: 'sts/db', newName: 'a.b' })).toThrow('not a valid name');
  expect(() => refuseInvalidOptions({ set: 'pvc/data', newName: 'a.b' })).not.toThrow();
});
