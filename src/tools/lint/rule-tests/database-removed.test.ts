import { expect, test } from 'vitest';
import {
  annotated,
  linesOf,
  object,
  secret,
  secretAs,
  set,
  workload,
} from '../manifests.fixture.ts';

const found = linesOf('database-removed');
const web = (container = {}) =>
  workload('apps/v1 Deployment', 'web', { container: { volumeMounts: [], ...container } });
const using = (value: string) => web({ env: [{ name: 'URL', value }] });
const store = (image: string) => [
  set('db', { container: { image } }),
  object('v1 Service', 'db', { spec: { selector: { app: 'db' } } }),
];

test.each([
  ['postgres:16', 'db', /^error: .*PostgreSQL, which deployment\/web used/],
  ['postgres:16', 'jdbc:postgresql://db.shop.svc:5432/app', /^error/],
  ['redis:7', 'db:6379', /^warning/],
  ['postgres:16', 'other-db', /^$/],
  ['postgres:16', '/var/lib/db', /^$/],
])(
  'the severity of removing the database %s depends on whether the client setting %s refers to it',
  (image, value, expected) => {
    expect(found({ previous: [...store(image), using(value)], current: [web()] })).toMatch(
      expected,
    );
  },
);

test('a removed database is an error if a remaining client had its address in a Secret', () => {
  const previous = [
    ...store('postgres:16'),
    secret('postgres://app:x@db/app'),
    web(secretAs('URL')),
  ];
  expect(found({ previous, current: [web()] })).toMatch(/^error/);
  expect(found({ previous, current: [] })).toBe('');
});

test('the finding for a removed custom resource depends on whether its operator deletes the PVCs', () => {
  const removed = (...previous: ReturnType<typeof object>[]) =>
    found({ previous, current: [web()] });
  const cluster = object('postgresql.cnpg.io/v1 Cluster', 'db');
  expect(removed(cluster)).toMatch(
    /^error: .*deletes its PVCs.*annotate cluster.postgresql.cnpg.io\/db/,
  );
  expect(removed(annotated(cluster, { 'helm.sh/resource-policy': 'keep' }))).toBe('');
  const mongo = object('psmdb.percona.com/v1 PerconaServerMongoDB', 'db');
  const finalizers = ['percona.com/delete-psmdb-pvc'];
  expect(removed({ ...mongo, metadata: { ...mongo.metadata, finalizers } })).toMatch(/^error/);
  expect(removed(mongo)).toMatch(/^warning: .*keeps its PVCs/);
  expect(removed(mongo, using('mongodb://db-rs0/app'))).toMatch(
    /^error: .*used by deployment\/web/,
  );
});

test('renaming a custom resource is an error, because it creates a new database', () => {
  const tenant = (name: string) => [object('minio.min.io/v2 Tenant', name)];
  expect(found({ previous: tenant('prod'), current: tenant('myminio') })).toMatch(
    /^error: .*tenant\/myminio is a new database/,
  );
});

test('data-left-behind does not repeat the finding for a removed database that a client still uses', () => {
  const previous = [...store('postgres:16'), using('db')];
  expect(linesOf('data-left-behind')({ previous, current: [web()] })).toBe('');
  expect(linesOf('data-left-behind')({ previous, current: [] })).toMatch(/^warning/);
});

test('replacing a kept custom resource with another one is reported as leaving its data behind', () => {
  const cluster = (name: string, spec = {}) =>
    annotated(object('postgresql.cnpg.io/v1 Cluster', name, { spec }), {
      'helm.sh/resource-policy': 'keep',
    });
  const after = (...current: ReturnType<typeof object>[]) =>
    linesOf('data-left-behind')({ previous: [cluster('db')], current: [...current, web()] });
  expect(after()).toBe('');
  expect(after(cluster('db'), cluster('new'))).toBe('');
  expect(after(cluster('new'))).toMatch(/^error: .*starts empty/);
  expect(after(cluster('new', { bootstrap: { recovery: {} } }))).toMatch(/^warning/);
});
