import { describe, expect, test } from 'vitest';
import {
  AWAITS_RESTORE,
  type AnySet,
  type AnySetSpec,
  type ClusterAssignment,
} from '../../../../core/api/ordinal/any-set.ts';
import { clusterFaults } from '../../../../core/api/ordinal/cluster-validation.ts';
import { buildSet, NOW_MS } from '../testing/set-builder.ts';
import { awaitedOrdinals } from './awaited-members.ts';
import { minAvailableByCluster } from './floors.ts';
import type { ClusterObservation, UnreachableCluster } from './observation.ts';
import { clustersToFence, roleOf } from './role.ts';

function setOf(spec: Partial<AnySetSpec>, division?: ClusterAssignment): AnySet {
  const set = buildSet({ replicas: 5 });
  const status = { replicas: 0, division };
  return { ...set, kind: 'OrdinalSet', spec: { ...set.spec, ...spec } as AnySetSpec, status };
}

const clustersOf = (...ranges: (string | number)[]) =>
  ranges.map((ordinals, at) => ({ context: 'abc'.charAt(at), ordinals }));

describe('OS-700: what is refused', () => {
  const whole = clustersOf('0-2', '3-4');
  test.each<[Partial<AnySetSpec>, RegExp]>([
    [{ clusters: clustersOf('0-2', '2-4') }, /\[1\].ordinals: .* a has 2, too/],
    [{ clusters: clustersOf('0-1', '3-4') }, /no cluster has the ordinal 2/],
    [{ clusters: whole, replicas: 2 ** 31 - 1 }, /no cluster has the ordinal 5/],
    [{ clusters: whole, ordinals: { removed: [1] } }, /no cluster has the ordinal 5/],
    [{ clusters: clustersOf('0-2', '4-3') }, /must be ordinals or ranges/],
    [{ clusters: clustersOf('0-4', -1) }, /must be ordinals or ranges/],
    [{ clusters: [...whole, { context: 'a' }] }, /\[2\].context: Duplicate value/],
    [{ clusters: whole.map((one) => ({ ...one, fenced: true })) }, /all of them are fenced/],
    [{ clusters: whole, fencing: {} }, /^spec.fencing: Forbidden/],
    [{ clusters: whole, volumeMigration: {} }, /^spec.volumeMigration: Forbidden/],
    [
      { clusters: whole, updateStrategy: { rollingUpdate: { maxSurge: 1 } } },
      /maxSurge: Forbidden/,
    ],
  ])('the spec %j is refused', (spec, fault) => {
    expect(clusterFaults(setOf(spec))).toEqual([expect.stringMatching(fault)]);
  });

  test.each<Partial<AnySetSpec>>([
    { clusters: clustersOf('0,2,4', '1, 3, 5-999999999'), replicas: 1e9 },
    { clusters: [...clustersOf('0-1', '3-5'), { context: 'c' }], ordinals: { removed: [2] } },
    { clusters: clustersOf(7, '8-11'), ordinals: { start: 7 } },
    { fencing: {} },
  ])('the spec %j is accepted', (spec) => expect(clusterFaults(setOf(spec))).toEqual([]));
});

test('OS-709: the PDBs of all clusters together protect the quorum, and allow no eviction without a spare member', () => {
  for (let all = 0; all < 4 ** 4; all++) {
    const [a = 0, b = 0, c = 0, less = 0] = [0, 2, 4, 6].map((bits) => (all >> bits) & 3);
    const ready = new Map(Object.entries({ a, b, c }));
    const minAvailable = 5 - less;
    const floors = minAvailableByCluster({ minAvailable, ready, first: 'b', nowMs: all * 7000 });
    const spares = [...ready].map(([name, count]) => count - (floors.get(name) ?? 0));
    const spare = a + b + c - minAvailable;
    if (spare <= 0) expect(spares).toEqual([spare, spare, spare]);
    else expect(spares.reduce((sum, one) => sum + one)).toBe(spare);
    if (spare > 0 && b > 0) expect(spares[1]).toBeGreaterThan(0);
  }
});

const LOST: UnreachableCluster = { cause: 'Lost', message: '', forMs: 60_000 };

function observationOf(
  self: string,
  set: AnySet,
  silent: Record<string, UnreachableCluster>,
): ClusterObservation {
  const near = (set.spec?.clusters ?? []).filter(({ context }) => !silent[context]);
  const own = { set, pods: [], claims: [], budget: undefined };
  const seen = new Map(near.map(({ context }) => [context, own]));
  const known = { silent: new Map(Object.entries(silent)), fencedByHook: new Set<string>() };
  return { self, set, seen, ...known, nowMs: NOW_MS };
}

const divisionOf = (...ranges: string[]): ClusterAssignment => {
  const clusters = ranges.map((ordinals, at) => ({ context: 'abc'.charAt(at), ordinals }));
  return { home: 'a', epoch: 1, since: '', serial: 1, clusters };
};

test.each<[string[], string, Record<string, UnreachableCluster>, string[]]>([
  [['0-2', '3-4'], 'a', { b: LOST }, ['b']],
  [['0-2', '3-4'], 'b', { a: LOST }, []],
  [['0-1', '2-4'], 'a', { b: LOST }, []],
  [['0-1', '2-4'], 'b', { a: LOST }, ['a']],
  [['0-1', '2-3'], 'a', { b: LOST }, ['b']],
  [['0-1', '2-3'], 'b', { a: LOST }, []],
  [['0-1', '2-3', '4'], 'b', { a: LOST }, ['a']],
  [['0-1', '2-3', '4'], 'c', { a: LOST }, []],
  [['0-1', '2-3', '4'], 'c', { b: LOST }, []],
  [['0-2', '3-4'], 'a', { b: { ...LOST, forMs: 59_999 } }, []],
  [['0-2', '3-4'], 'a', { b: { ...LOST, cause: 'Refuses' } }, []],
])(
  'OS-707: with the ordinal ranges %j, if cluster %s cannot reach %j, it fences the clusters %j',
  (ranges, self, silent, fenced) => {
    const division = divisionOf(...ranges);
    const set = setOf(
      { clusters: division.clusters, hooks: { fence: { command: ['f'] } } },
      division,
    );
    expect(clustersToFence(observationOf(self, set, silent), division)).toEqual(fenced);
  },
);

test("OS-706: a cluster takes over as the set's home cluster only when every other one is reachable or fenced", () => {
  const division = divisionOf('0-1', '2-3', '4');
  const roleWith = (fenced: string, silent: Record<string, UnreachableCluster>) => {
    const clusters = division.clusters.map((cluster) => ({
      ...cluster,
      fenced: fenced.includes(cluster.context),
    }));
    return roleOf(observationOf('b', setOf({ clusters }, division), silent));
  };
  expect(roleWith('', { a: LOST }).type).toBe('copy');
  expect(roleWith('a', { a: LOST, c: LOST }).type).toBe('copy');
  expect(roleWith('ab', { a: LOST }).type).toBe('copy');
  const taken = { type: 'begin', division: { home: 'b', epoch: 2 } };
  expect(roleWith('a', { a: LOST })).toMatchObject(taken);
  expect(roleWith('ac', { a: LOST, c: LOST })).toMatchObject(taken);
});

test('a restored set waits for the complete PVCs of its members in other clusters', () => {
  const division = divisionOf('0-1', '2-4');
  const volumeClaimTemplates = [{ metadata: { name: 'data' } }];
  const plain = setOf({ clusters: clustersOf('0-1', '2-4'), volumeClaimTemplates }, division);
  const claimOf = (ordinal: number, metadata: object = {}) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: `data-${plain.metadata.name}-${ordinal}`, ...metadata },
  });
  const claims = [claimOf(2), claimOf(3, { ownerReferences: [{ kind: 'Job' }] })];
  const awaited = (set: AnySet) => {
    const seen = new Map([['b', { set, pods: [], claims, budget: undefined }]]);
    return awaitedOrdinals({ ...observationOf('a', set, {}), seen }, division);
  };
  const metadata = { ...plain.metadata, annotations: { [AWAITS_RESTORE]: 'true' } };
  expect(awaited({ ...plain, metadata })).toEqual([3, 4]);
  expect(awaited(plain)).toEqual([]);
});
