import { expect, test } from 'vitest';
import type { StoredVolumeFiles } from '../../format/backup-format.ts';
import { assertSelectionKeepsData } from './restore-selection.ts';

const claim = (name: string) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace: 'shop', name },
});
const dataOf = (name: string) => ({ namespace: 'shop', claim: name }) as StoredVolumeFiles;
const originals = [claim('a'), claim('b')];

test('renamed PVCs may get the data of their originals', () => {
  const wanted = [
    { object: claim('x'), volume: dataOf('a') },
    { object: claim('y'), volume: dataOf('b') },
  ];
  expect(() => assertSelectionKeepsData(originals, wanted)).not.toThrow();
});

test('a restore never gives a PVC the data of another PVC, or of two PVCs', () => {
  expect(() =>
    assertSelectionKeepsData(originals, [{ object: claim('a'), volume: dataOf('b') }]),
  ).toThrow('goes into the copy of that PVC');
  const both = ['a', 'b'].map((name) => ({ object: claim('x'), volume: dataOf(name) }));
  expect(() => assertSelectionKeepsData(originals, both)).toThrow('one volume only');
});

test('the original volume of a PVC that gets data is not restored', () => {
  const volume = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'pv' },
    spec: { claimRef: claim('a').metadata },
  };
  const wanted = [{ object: claim('a'), volume: dataOf('a') }, { object: volume }];
  expect(() => assertSelectionKeepsData([claim('a'), volume], wanted)).toThrow(
    'the original volume',
  );
});
