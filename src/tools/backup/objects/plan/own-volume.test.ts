import { expect, test } from 'vitest';
import {
  ownVolumeOf,
  withNamedVolume,
  UNFINISHED_COPY_ANNOTATION,
  namedVolumeOf,
} from './own-volume.ts';

const claim = (annotations = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace: 'shop', name: 'data', annotations },
  spec: { volumeName: 'wiki' },
});
const volume = (name: string, claimRef?: object, annotations = {}, policy = 'Retain') => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name, annotations },
  spec: {
    persistentVolumeReclaimPolicy: policy,
    ...(claimRef && { claimRef: { namespace: 'shop', name: 'data', ...claimRef } }),
  },
});

test.for([
  ['has named it', withNamedVolume(claim()), 'wiki'],
  [
    'was given it',
    withNamedVolume(claim({ 'pv.kubernetes.io/bound-by-controller': 'yes' })),
    undefined,
  ],
  [
    'is in an earlier backup',
    claim({ 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(claim()) }),
    'wiki',
  ],
] as const)(
  'namedVolumeOf() returns the volumeName only if the user has set it: a PVC that %s',
  ([, stored, name]) => {
    expect(namedVolumeOf(stored)).toBe(name);
  },
);

test.for([
  ['the named one', [volume('media'), volume('wiki')], 'wiki'],
  ['the named one that it has released', [volume('wiki', { uid: 'old' })], 'wiki'],
  ['a reserved one before that', [volume('wiki'), volume('spare', {})], 'spare'],
  [
    'one with its unfinished copy',
    [volume('spare', { uid: 'old' }, { [UNFINISHED_COPY_ANNOTATION]: 'old' })],
    'spare',
  ],
  [
    'none that was used after such a copy',
    [volume('spare', { uid: 'new' }, { [UNFINISHED_COPY_ANNOTATION]: 'old' })],
    undefined,
  ],
  ['none that merely fits', [volume('media')], undefined],
  ['none of another namespace', [volume('wiki', { namespace: 'blog', uid: 'x' })], undefined],
  ['none that is being reclaimed', [volume('wiki', { uid: 'old' }, {}, 'Delete')], undefined],
] as const)(
  'ownVolumeOf() finds only the PersistentVolume that belongs to a PVC with a volumeName: %s',
  ([, volumes, name]) => {
    expect(ownVolumeOf(withNamedVolume(claim()), volumes)?.metadata.name).toBe(name);
  },
);
