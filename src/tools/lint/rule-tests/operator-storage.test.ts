import { expect, test } from 'vitest';
import { linesOf, object } from '../manifests.fixture.ts';

const found = linesOf('operator-storage');
const change = (type: string, from: object, to: object) =>
  found({
    previous: [object(type, 'db', { spec: from })],
    current: [object(type, 'db', { spec: to })],
  });
const claim = (storage: string, storageClassName = 'fast') => ({
  storageClassName,
  resources: { requests: { storage } },
});

test.each([
  [{ size: '9Gi', storageClass: 'fast' }, /^error: spec.storage.size changes from 10Gi to 9Gi/],
  [{ size: '1Ti', storageClass: 'fast' }, /^$/],
  [{ size: '${SIZE}', storageClass: 'fast' }, /^$/],
  [{ size: '10Gi', storageClass: 'slow' }, /^warning: .*leaves the existing PVCs/],
])(
  "changing CloudNativePG's storage to %j is reported only if the operator would not apply it",
  (storage, expected) => {
    const old = { storage: { size: '10Gi', storageClass: 'fast' } };
    expect(change('postgresql.cnpg.io/v1 Cluster', old, { storage })).toMatch(expected);
  },
);

test('the storage of list items is compared by item name', () => {
  const type = 'postgres-operator.crunchydata.com/v1beta1 PostgresCluster';
  const a = { name: 'a', dataVolumeClaimSpec: claim('1Gi') };
  const b = { name: 'b', dataVolumeClaimSpec: claim('2Gi') };
  expect(change(type, { instances: [a, b] }, { instances: [b, a] })).toBe('');
  expect(change(type, { instances: [a] }, { instances: [b] })).toMatch(
    /^error: .*even the primary/,
  );
  expect(change(type, { instances: [a, b] }, { instances: [b] })).toMatch(
    /^warning: spec.instances\[a\] is removed/,
  );
});

test('a changed StorageClass is an error for ECK, and a smaller volume is a warning for Strimzi', () => {
  const nodes = (name: string) => ({
    nodeSets: [
      {
        name: 'hot',
        volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim('1Gi', name) }],
      },
    ],
  });
  expect(
    change('elasticsearch.k8s.elastic.co/v1 Elasticsearch', nodes('fast'), nodes('slow')),
  ).toMatch(/^error: .*\[hot\].*\[data\].*ECK rejects/);
  const pool = (size: string) => ({ storage: { type: 'jbod', volumes: [{ id: 0, size }] } });
  expect(change('kafka.strimzi.io/v1 KafkaNodePool', pool('2Gi'), pool('1Gi'))).toMatch(
    /^warning: .*ignores all changes/,
  );
});

test.each(['MongoDB', 'Cassandra'])(
  "reducing spec.storage of Ordinal's own %s kind is an error",
  (kind) => {
    const to = (storage: string) =>
      change(`databases.ordinal.dev/v1alpha1 ${kind}`, { storage: '10Gi' }, { storage });
    expect(to('5Gi')).toMatch(/^error: spec.storage changes from 10Gi to 5Gi. Ordinal's operator/);
    expect(to('20Gi')).toBe('');
  },
);
