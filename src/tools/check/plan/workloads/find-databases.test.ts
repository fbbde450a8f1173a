import { expect, test } from 'vitest';
import type { Container } from '../../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { plannedStores } from '../stores.ts';
import { checkedApplicationOf } from '../subject.ts';
import { findServedDatabases, type WorkloadChoice } from './find-databases.ts';
import { httpEntriesOf } from './http-entries.ts';
import { customResource, store } from './manifests.fixture.ts';

const workloadsOf = (objects: KubernetesObject[], choice: WorkloadChoice = {}) =>
  plannedStores(checkedApplicationOf(objects), choice).map(({ workload }) => workload);
const port = (containerPort: number) => ({ ports: [{ containerPort }] });

test.each<[string, Partial<Container>]>([
  ['postgres', { image: 'example.com/team/timescaledb-ha:pg17@sha256:00' }],
  [
    'postgres',
    { image: 'own', volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql' }] },
  ],
  ['mysql', { image: 'own', ...port(3306) }],
  ['mysql', { image: 'own', command: ['sh', '-c', 'sleep 5; serve'], ...port(3306) }],
  ['redis', { image: 'own', command: ['sh', '-c', 'exec valkey-server /etc/valkey.conf'] }],
  ['mongodb', { image: 'percona/percona-server-mongodb:8' }],
  ['etcd', { image: 'etcd:3.6' }],
  ['s3', { image: 'own', args: ['-c', 'exec minio server /data'] }],
  ['elasticsearch', { image: 'opensearchproject/opensearch:3' }],
  ['kafka', { image: 'confluentinc/cp-kafka:8' }],
  ['rabbitmq', { image: 'rabbitmq:4-management' }],
  ['nats', { image: 'nats:2-alpine' }],
  ['zookeeper', { image: 'zookeeper:3.9' }],
  ['zookeeper', { image: 'apache/kafka', command: ['bin/zookeeper-server-start.sh'] }],
  ['registry', { name: 'docker-registry', image: 'registry:3', ...port(5000) }],
  ['influxdb', { image: 'influxdb:1.8.10-alpine' }],
  ['victoriametrics', { image: 'victoriametrics/victoria-metrics:v1.120.0', ...port(8428) }],
  ['clickhouse', { image: 'clickhouse/clickhouse-server:25', ...port(8123) }],
  ['couchdb', { image: 'couchdb:3.5' }],
  ['vault', { image: 'hashicorp/vault', env: [{ name: 'VAULT_DEV_ROOT_TOKEN_ID', value: 'x' }] }],
  ['meilisearch', { image: 'getmeili/meilisearch:v1.15' }],
  ['webdav', { image: 'rclone/rclone', args: ['serve', 'webdav', '/data'] }],
  ['files', { image: 'hashicorp/vault' }],
  ['files', { image: 'influxdb:2.7', ...port(8086) }],
  ['files', { image: 'clickhouse/clickhouse-keeper:25', ...port(2181) }],
  ['files', { image: 'confluentinc/cp-schema-registry:8', ...port(5000) }],
  ['files', { image: 'sonarqube:10', ...port(9000) }],
  ['files', { image: 'clickhouse/clickhouse-server:25', ...port(5432) }],
  ['files', { image: 'opensearchproject/opensearch-dashboards:3' }],
  ['files', { image: 'postgres:17', command: ['sh', '-c', 'pg_dump >/data/dump; sleep 1d'] }],
])('the workload %s is detected for the container %j', (workload, container) => {
  expect(workloadsOf([store('db', [container])])).toEqual([workload]);
});

test('a server is found behind its exporter, with the port that it was given', () => {
  const server = { name: 'server', image: 'redis:8', args: ['--port', '7000'] };
  const subject = checkedApplicationOf([
    store('db', [{ image: 'redis_exporter', ...port(9121) }, server]),
  ]);
  const [found] = findServedDatabases(subject, {});
  expect(found?.servers).toMatchObject([{ container: { name: 'server' }, port: 7000 }]);
});

test('a primary and its replicas are one database, and another server is not part of it', () => {
  const sets = ['a-replicas', 'a-primary', 'b'].map((name) => store(name, [{ image: 'redis' }]));
  const groups = findServedDatabases(checkedApplicationOf(sets), {}).map(
    ({ database }) => database.groups,
  );
  expect(groups).toEqual([['statefulset/a-primary', 'statefulset/a-replicas'], ['statefulset/b']]);
});

test('Sentinels with any name and port belong to the database that they monitor', () => {
  const script = 'echo sentinel monitor m a-0.a 6379 1 >s.conf; exec redis-sentinel s.conf';
  const watch = store('watch', [{ image: 'redis', command: ['sh', '-c', script], ...port(5000) }]);
  const sets = [...['a', 'b'].map((name) => store(name, [{ image: 'redis' }])), watch];
  const found = findServedDatabases(checkedApplicationOf(sets), {});
  expect(found.map(({ sentinels }) => sentinels.map(({ name }) => name))).toEqual([['watch'], []]);
});

test('an http entry applies to the store that it names, or else to the store with no detected workload', () => {
  const objects = [store('db', [{ image: 'redis' }]), store('app', [{ image: 'own' }])];
  const choice = (more: object) => ({
    http: httpEntriesOf({ write: 'PUT /$ID', read: 'GET /', ...more }),
  });
  expect(workloadsOf(objects, choice({}))).toEqual(['redis', 'http']);
  expect(workloadsOf(objects, choice({ store: 'StatefulSet/db' }))).toEqual(['http', 'files']);
});

test('--workload overrides the detection', () => {
  const objects = [store('db', [{ image: 'cockroach', ...port(5432) }])];
  expect(workloadsOf(objects, { workload: 'postgres' })).toEqual(['postgres']);
  expect(workloadsOf(objects, { workload: 'none' })).toEqual(['none']);
});

test.each<[string, string, object, string[]]>([
  ['postgresql.cnpg.io/v1', 'Cluster', {}, ['postgres']],
  ['monitoring.coreos.com/v1', 'Prometheus', {}, ['files']],
  ['monitoring.coreos.com/v1', 'PrometheusRule', {}, []],
  ['example.com/v1', 'Ledger', { storage: { size: '1Gi' } }, ['files']],
  ['example.com/v1', 'Ledger', { storage: { enabled: false, size: '1Gi' } }, []],
  ['example.com/v1', 'LedgerBackup', { storage: { size: '1Gi' } }, []],
])(
  'the custom resource %s %s with %j has the workloads %j',
  (apiVersion, kind, spec, workloads) => {
    expect(workloadsOf([customResource(apiVersion, kind, spec)])).toEqual(workloads);
  },
);
