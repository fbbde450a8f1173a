import { expect, test } from 'vitest';
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { OWNED_FOLDER, precedingOwner } from './folder-owner.ts';

interface Disk {
  readonly isNew?: boolean;
  readonly isFree?: boolean;
  readonly owns?: string;
}

const disk = (name: string, { isNew, isFree, owns }: Disk): PersistentVolume => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: {
    name,
    creationTimestamp: `2026-01-0${isNew ? 2 : 1}T00:00:00Z`,
    annotations: owns ? { [OWNED_FOLDER]: owns } : {},
  },
  spec: isFree ? {} : { claimRef: { name } },
});

test.for<[string, Disk, Disk, 'a' | 'b']>([
  ['the older one, whichever is mounted first', { isNew: true }, {}, 'b'],
  ['the first by name, if they are of one age', {}, {}, 'a'],
  ['the newer one, if the older has no PVC', { isNew: true }, { isFree: true }, 'a'],
  ['the newer one, if it already has its data there', { isNew: true, owns: '/disk' }, {}, 'a'],
  ['the one that has its data there, also without a PVC', {}, { isFree: true, owns: '/disk' }, 'b'],
  ['the older one, if the newer had another folder', { isNew: true, owns: '/other' }, {}, 'b'],
])('of two volumes with one folder, %s, keeps it', ([, ofA, ofB, winner]) => {
  const [a, b] = [disk('a', ofA), disk('b', ofB)];
  const ownerFor = (volume: PersistentVolume, rival: PersistentVolume) =>
    (precedingOwner(volume, { rivals: [rival], folder: '/disk' }) ?? volume).metadata.name;
  expect(ownerFor(a, b)).toBe(winner);
  if (!ofB.isFree) expect(ownerFor(b, a)).toBe(winner);
});
