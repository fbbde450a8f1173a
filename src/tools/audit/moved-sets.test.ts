import { expect, test } from 'vitest';
import {
  audit,
  buildPersistentVolume,
  claim,
  member,
  object as objectOf,
  set,
} from './cluster.fixture.ts';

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

const MOVER = { 'ordinal.dev/mover': 'x' };
const RECORD = { to: 'next', awayUid: 'u', own: { replicas: 1 }, atHome: 1, shared: [] };
const MOVING = { ...MOVER, 'ordinal.dev/move': JSON.stringify(RECORD) };
const movesIn = (...objects: typeof left) =>
  audit(objects).findings.filter(({ rule }) => rule === 'move-unfinished');

test('an unfinished move is named in both clusters, and a finished one is not', () => {
  expect(movesIn(set({}, { annotations: MOVING }))).toMatchObject([
    { severity: 'error', steps: [{ commands: ['ordinal move statefulset/db -n shop --to=next'] }] },
  ]);
  expect(movesIn(set({}, { annotations: { ...STANDS_FOR, ...MOVER } }))).toHaveLength(1);
  expect(movesIn(set({}, { annotations: STANDS_FOR }))).toEqual([]);
});

test("the budget of a move gets no warning, but the user's own like it does", () => {
  const rulesWith = (name: string) => {
    const spec = { minAvailable: 2 ** 31 - 1, selector: { matchLabels: { app: 'db' } } };
    const budget = objectOf('policy/v1 PodDisruptionBudget', name, { spec });
    const { findings } = audit([set({}, { annotations: MOVING }), member(0), budget]);
    return findings.filter((finding) => JSON.stringify(finding).includes(name));
  };
  expect(rulesWith('db-ordinal-move')).toEqual([]);
  expect(rulesWith('db-own')).not.toEqual([]);
});

test('the Deployments of a release that has no set get one finding, with the command', () => {
  const marks = { 'ordinal.dev/moves-with': 'release/db', 'ordinal.dev/moves-to': 'next' };
  const metadata = { annotations: { ...MOVER, ...OF_HELM, ...marks } };
  const deployments = ['web', 'worker'].map((name) =>
    objectOf('apps/v1 Deployment', name, { metadata }),
  );
  expect(movesIn(...deployments)).toMatchObject([
    { steps: [{ commands: ['ordinal move release/db -n shop --at-once --to=next'] }] },
  ]);
});
