import { expect, test } from 'vitest';
import { deployment, linesOf, mountAt, object, set, workload } from '../manifests.fixture.ts';

const found = linesOf('major-version');

test.each([
  ['postgres:17.2', 'postgres:18.0', 'error'],
  ['postgres:17.2', 'docker.io/library/postgres:17.5-alpine', ''],
  ['postgres:17.5', 'postgres:17.2', ''],
  ['postgres:9.5', 'postgres:9.6', 'error'],
  ['postgres:15', 'postgres:latest', 'error'],
  ['postgres:18', 'postgres', 'warning'],
  ['postgres:latest', 'postgres:15', 'warning'],
  ['postgres:15', 'pgautoupgrade/pgautoupgrade:17-alpine', 'warning'],
  ['tensorchord/pgvecto-rs:pg14-v0.2.0', 'tensorchord/pgvecto-rs:pg16-v0.2.0', 'error'],
  ['mongo:5.0.1', 'mongo:6.0.1', 'error'],
  ['mongo:8.0.1', 'mongo:8.2.1', 'warning'],
  ['mongo:6', 'mongo:8', 'error'],
  ['mongo:7', 'mongo:7.0.14', ''],
  ['mysql:5.7', 'mysql:8.4', 'error'],
  ['mysql:5.7', 'mysql:9', 'error'],
  ['mysql:8', 'mysql:8.0', 'warning'],
  ['mysql:8.0.33', 'mysql:8.0.30', 'warning'],
  ['mysql:8.0', 'mariadb:11.4', 'error'],
  ['mysql:5.7', 'mariadb:10.6', 'warning'],
  ['mariadb:10.11', 'mariadb:11.4', 'warning'],
  ['mariadb:11', 'mariadb:11', ''],
  ['rabbitmq:3.8-management', 'rabbitmq:4-management', 'error'],
  ['rabbitmq:3-management', 'rabbitmq:4-management', 'warning'],
  ['redis:8.0', 'redis:7.4', 'error'],
  ['redis:7.4', 'redis:7.2', 'error'],
  ['redis:8.8.0', 'redis:8.6.2', 'error'],
  ['redis:8.12', 'redis:8.10', 'error'],
  ['redis:8.4', 'redis:8.2', ''],
  ['redis:8.14', 'redis:8.12', 'warning'],
  ['valkey/valkey:9.2', 'valkey/valkey:9.1', 'error'],
  ['valkey/valkey:9.1', 'valkey/valkey:9.0', ''],
  ['valkey/valkey:9.3', 'valkey/valkey:9.2', 'warning'],
  ['redis:6.2', 'redis:6.0', ''],
  ['redis:7.2', 'redis:7.4', ''],
  ['redis:7.4', 'valkey/valkey:8.0', 'error'],
  ['redis:7.2.5', 'valkey/valkey:8.0', 'warning'],
  ['redis:7', 'valkey/valkey:8.0', 'warning'],
  ['elasticsearch:8.15.0', 'elasticsearch:8.12.0', 'error'],
  ['elasticsearch:8.12.0', 'elasticsearch:8.19.0', ''],
  ['elasticsearch:7.10.2', 'elasticsearch:8.1.0', 'error'],
  ['elasticsearch:7.17.2', 'elasticsearch:8.1.0', 'warning'],
  ['elasticsearch:7.17.2', 'opensearchproject/opensearch:2.1.0', 'error'],
  ['neo4j:5.26', 'neo4j:2026.01', 'warning'],
  ['neo4j:4.4', 'neo4j:2026.01', 'error'],
  ['nextcloud:17.0.0-apache', 'nextcloud:19.0.3-apache', 'error'],
  ['nextcloud:18.0.0-apache', 'nextcloud:19.0.3-apache', ''],
  ['nextcloud:19.0.3', 'nextcloud:19.0.1', 'error'],
  ['gitlab/gitlab-ce:16.10.1-ce.0', 'gitlab/gitlab-ce:17.0.0-ce.0', 'error'],
  ['gitlab/gitlab-ce:16.11.1-ce.0', 'gitlab/gitlab-ce:17.3.0-ce.0', ''],
  ['sonarqube:10.6.0-community', 'sonarqube:25.1.0.1-community', 'error'],
  ['sonarqube:10.6.0-developer', 'sonarqube:2025.1.0-developer', ''],
  ['getmeili/meilisearch:v1.15.1', 'getmeili/meilisearch:v1.15.2', 'error'],
  ['getmeili/meilisearch:v1.11.1', 'getmeili/meilisearch:v1.11.3', ''],
  ['getmeili/meilisearch:v1.13.0', 'getmeili/meilisearch:v1.13.1', ''],
  ['getmeili/meilisearch:v1.13.1', 'getmeili/meilisearch:v1.13.2', 'error'],
  ['cockroachdb/cockroach:v25.1.2', 'cockroachdb/cockroach:v25.4.1', 'error'],
  ['cockroachdb/cockroach:v25.2.2', 'cockroachdb/cockroach:v25.4.1', 'warning'],
  ['cockroachdb/cockroach:v25.2.2', 'cockroachdb/cockroach:v25.2.9', ''],
  ['goauthentik/server:2026.2.1', 'goauthentik/server:2026.8.1', 'error'],
  ['goauthentik/server:2026.5.1', 'goauthentik/server:2026.8.1', ''],
  ['goauthentik/server:2026.8.1', 'goauthentik/server:2027.5.0', 'warning'],
  ['goauthentik/server:2027.5.0', 'goauthentik/server:2027.5.1', ''],
  ['mysql:8.0.40', 'mysql:26.7.0', 'error'],
  ['mysql:9.7.2', 'mysql:26.7.0', 'warning'],
  ['mysql:26.7.0', 'mysql:9.7.2', 'error'],
  ['mysql:8.0.40', 'mysql:lts', 'error'],
  ['mysql:8.4.3', 'mysql:lts', 'warning'],
  ['rabbitmq:4.3.5', 'rabbitmq:4', ''],
  ['mongo:8.0.1', 'mongo:27.1.0', 'warning'],
  ['app:1', 'app:2', ''],
])(
  'changing the image %s to %s is reported only if the data may be incompatible with the new version',
  (from, to, severity) => {
    const of = (image: string) => [set('db', { container: { image } })];
    expect(found({ previous: of(from), current: of(to) }).split(':')[0]).toBe(severity);
  },
);

test('with MEILI_UPGRADE_DB, a Meilisearch upgrade from 1.12 or later is a warning instead of an error', () => {
  const env = [{ name: 'MEILI_UPGRADE_DB', value: 'true' }];
  const of = (tag: string) => [set('db', { container: { image: `meilisearch:${tag}`, env } })];
  expect(found({ previous: of('v1.49.0'), current: of('v1.53.0') })).toMatch(/^warning/);
  expect(found({ previous: of('v1.12.0'), current: of('v1.53.0') })).toMatch(/^warning/);
  expect(found({ previous: of('v1.11.3'), current: of('v1.53.0') })).toMatch(/^error/);
});

test.each([
  [{ hostPath: { path: '/mnt/pg' } }, '/var/lib/postgresql/data', 'error'],
  [{ nfs: { server: 'nas', path: '/pg' } }, '/var/lib/postgresql/data', 'error'],
  [{ hostPath: { path: '/mnt/dumps' } }, '/dumps', ''],
  [{ emptyDir: {} }, '/var/lib/postgresql/data', ''],
])(
  'upgrading PostgreSQL 16 to 17 with the volume %j at %s is an error only if it persists the data',
  (source, path, severity) => {
    const pod = { volumes: [{ name: 'data', ...source }] };
    const of = (image: string) => [
      deployment('db', { container: { image, ...mountAt(path) }, pod }),
    ];
    const text = found({ previous: of('postgres:16'), current: of('postgres:17') });
    expect(text.split(':')[0]).toBe(severity);
  },
);

test('an application that skips a required version is reported once, even without a PVC', () => {
  const of = (tag: string) =>
    ['server', 'worker'].map((name) =>
      workload('apps/v1 Deployment', name, { container: { image: `goauthentik/server:${tag}` } }),
    );
  expect(found({ previous: of('2025.2.1'), current: of('2025.6.0') })).toBe(
    'error: authentik changes from 2025.2 to 2025.6, which skips 2025.4 and cannot open the existing data.',
  );
});

test('a major upgrade is only a warning if the previous version was rendered without a PVC', () => {
  const previous = [
    set('db', { container: { image: 'postgres:11' }, spec: { volumeClaimTemplates: [] } }),
  ];
  const current = [set('db', { container: { image: 'postgres:14' } })];
  expect(found({ previous, current })).toMatch(
    /^warning: .*11 to 14.*only if the installed one has/,
  );
});

const RESOURCES = {
  cnpg: (tag: string) => ['postgresql.cnpg.io/v1 Cluster', { imageName: `postgresql:${tag}` }],
  zalando: (version: string) => ['acid.zalan.do/v1 postgresql', { postgresql: { version } }],
  crunchy: (major: string) => [
    'postgres-operator.crunchydata.com/v1beta1 PostgresCluster',
    { postgresVersion: Number(major) },
  ],
  percona: (tag: string) => [
    'psmdb.percona.com/v1 PerconaServerMongoDB',
    { image: `percona/percona-server-mongodb:${tag}` },
  ],
  xtradb: (tag: string) => [
    'pxc.percona.com/v1 PerconaXtraDBCluster',
    { pxc: { image: `percona/percona-xtradb-cluster:${tag}` } },
  ],
  strimzi: (version: string) => ['kafka.strimzi.io/v1beta2 Kafka', { kafka: { version } }],
  eck: (version: string) => ['elasticsearch.k8s.elastic.co/v1 Elasticsearch', { version }],
  other: (version: string) => ['mongodbcommunity.mongodb.com/v1 MongoDBCommunity', { version }],
  mariadb: (tag: string) => ['k8s.mariadb.com/v1alpha1 MariaDB', { image: `mariadb:${tag}` }],
} satisfies Record<string, (version: string) => [string, object]>;

function resource(operator: keyof typeof RESOURCES, version: string, more = {}) {
  const [type, spec] = RESOURCES[operator](version);
  return object(type, 'db', { spec: { ...spec, ...more } });
}

test.each([
  ['cnpg', '16.10', '17.6', /^warning: .*runs pg_upgrade/],
  ['cnpg', '14.7', '15.2', /^error: .*CloudNativePG rejects/],
  ['cnpg', '14.7', '16.10', /^warning: .*runs pg_upgrade/],
  ['cnpg', '17.6', '16.10', /^error: .*CloudNativePG rejects/],
  ['cnpg', '17.5', '17.6', /^$/],
  ['zalando', '15', '17', /^warning: .*runs pg_upgrade/],
  ['zalando', '17', '15', /^warning: .*ignores/],
  ['crunchy', '17', '18', /^error: .*only replaces the image/],
  ['percona', '7.0.14-8', '8.0.4-1', /^error: .*prepared/],
  ['xtradb', '5.7.44-31.65', '8.4.3-3.1', /^error: .*skips 8.0/],
  ['strimzi', '3.8.0', '3.9.0', /^$/],
  ['strimzi', '3.9.0', '3.8.0', /^warning: .*metadata version/],
  ['eck', '8.15.1', '8.15.0', /^error: .*ECK rejects/],
  ['eck', '7.10.0', '8.15.0', /^error: .*ECK rejects/],
  ['eck', '7.17.0', '8.15.0', /^warning/],
  ['other', '6.0.5', '8.0.4', /^warning: .*skips 7.0/],
  ['mariadb', '11.4.2', '10.11.8', /^error/],
] as const)(
  'changing the version in a custom resource (operator: %s) from %s to %s gives the expected finding',
  (operator, from, to, expected) => {
    expect(
      found({ previous: [resource(operator, from)], current: [resource(operator, to)] }),
    ).toMatch(expected);
  },
);

test('a major upgrade is only a warning if the operator is configured to convert or prepare the data', () => {
  const upgrade = object('postgres-operator.crunchydata.com/v1beta1 PGUpgrade', 'to-18');
  expect(
    found({ previous: [resource('crunchy', '17'), upgrade], current: [resource('crunchy', '18')] }),
  ).toMatch(/^warning: .*PGUpgrade must/);
  const previous = [resource('percona', '7.0.14', { upgradeOptions: { setFCV: true } })];
  expect(found({ previous, current: [resource('percona', '8.0.4')] })).toMatch(/^warning/);
});

test('a custom resource that no longer specifies its database version gets a warning', () => {
  const cluster = (spec: object) => [object('postgresql.cnpg.io/v1 Cluster', 'db', { spec })];
  const after = (spec: object) =>
    linesOf('major-version')({
      previous: cluster({ imageName: 'postgresql:16.4' }),
      current: cluster(spec),
    });
  expect(after({})).toMatch(/^warning: .*no longer names its version/);
  expect(after({ imageCatalogRef: { name: 'all', major: 16 } })).toBe('');
});
