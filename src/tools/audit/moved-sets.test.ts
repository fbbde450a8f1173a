import { expect, test } from 'vitest';
import { audit, buildPersistentVolume, claim, member, set } from './cluster.fixture.ts';

const STANDS_FOR = { 'ordinal.dev/stands-for': 'uid hash' };
const OF_HELM = { 'meta.helm.sh/release-name': 'db' };
const left = [
  claim('data-db-0', { annotations: { 'ordinal.dev/copy-of': 'uid', ...OF_HELM } }),
  buildPersistentVolume('data-db-0'),
];
const findingsWith = (...objects: typeof left) =>
  audit([...left, ...objects]).findings.filter(({ object }) => object.endsWith('data-db-0'));

test.each([
  ['its empty set', [set({ replicas: 0, ordinals: { start: 1 } }, { annotations: STANDS_FOR })]],
  [
    'a set that Helm has applied again',
    [set({ ordinals: { start: 1 } }, { annotations: STANDS_FOR })],
  ],
  ['no set', []],
])('a PVC that a move has left, with %s, is reported once and needs no backup', (_, objects) => {
  expect(findingsWith(...objects)).toMatchObject([
    { rule: 'pvc-unused', severity: 'warning', message: expect.stringContaining('A move') },
  ]);
});

test.each([
  ['is in use again', [set(), member(0)]],
  [
    'belongs to an unfinished move',
    [set({}, { annotations: { ...STANDS_FOR, 'ordinal.dev/mover': 'x' } })],
  ],
])('a PVC of a move that %s is not called outdated', (_, objects) => {
  expect(findingsWith(...objects).map(({ rule }) => rule)).toContain('no-backup');
});
