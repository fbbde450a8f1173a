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
])('lint judges the removal of %s when a client had the setting %s', (image, value, expected) => {
  expect(found({ previous: [...store(image), using(value)], current: [web()] })).toMatch(expected);
});

test('the address may be in a Secret, and a client that leaves too does not count', () => {
  const previous = [
    ...store('postgres:16'),
    secret('postgres://app:x@db/app'),
    web(secretAs('URL')),
  ];
  expect(found({ previous, current: [web()] })).toMatch(/^error/);
  expect(found({ previous, current: [] })).toBe('');
});

test('an operator deletes the PVCs always, with a finalizer, or never', () => {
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

test('a custom resource with another name is a new database', () => {
  const tenant = (name: string) => [object('minio.min.io/v2 Tenant', name)];
  expect(found({ previous: tenant('prod'), current: tenant('myminio') })).toMatch(
    /^error: .*tenant\/myminio is a new database/,
  );
});

test('other rules do not repeat the finding', () => {
  const previous = [...store('postgres:16'), using('db')];
  expect(linesOf('data-left-behind')({ previous, current: [web()] })).toBe('');
  expect(linesOf('data-left-behind')({ previous, current: [] })).toMatch(/^warning/);
});

test('a custom resource that is kept leaves its data behind when another takes its place', () => {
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
