import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CATALOG, DATABASE_OF_WORKLOAD, catalogEntryOf, PROTOCOLS } from './catalog.ts';
import { CLUSTERING_PROGRAMS } from './clustering-programs.ts';
import { imageFamilyOf } from './families.ts';
import { LOGGED_CAUSES } from './log-signs.ts';
import { versionOf } from './versions.ts';
import { WORKLOAD_NAMES } from './workload-names.ts';

test('each database file is registered in the catalog under its file name', () => {
  const files = ['databases', 'applications'].flatMap((one) =>
    readdirSync(new URL(one, import.meta.url)),
  );
  expect(CATALOG.map(({ name }) => `${name.toLowerCase()}.ts`).sort()).toEqual(files.sort());
});

test('each clustering program is in its list', () => {
  expect(CLUSTERING_PROGRAMS).toHaveLength(
    readdirSync(new URL('clustering', import.meta.url)).length,
  );
});

test("each check workload has its database's protocol, and each fork refers to databases in the catalog", () => {
  for (const name of WORKLOAD_NAMES)
    expect(DATABASE_OF_WORKLOAD[name].protocol).toBe(PROTOCOLS[name]);
  const origins = CATALOG.flatMap(({ versions }) => Object.keys(versions?.opensFilesOf ?? {}));
  expect(CATALOG.map(({ name }) => name)).toEqual(expect.arrayContaining(origins));
});

test.each([
  ['postgres:17.2-alpine', 'PostgreSQL 17 official'],
  ['localhost:5000/postgres:9.6.24', 'PostgreSQL 9.6 official'],
  ['public.ecr.aws/docker/library/postgres:16@sha256:0a', 'PostgreSQL 16 official'],
  ['bitnamilegacy/postgresql:16.4.0', 'PostgreSQL 16 Bitnami'],
  ['mirror.example/all/postgresql-repmgr:16.4.0-debian-12-r3', 'PostgreSQL 16 Bitnami'],
  ['tensorchord/pgvecto-rs:pg14-v0.2.0', 'PostgreSQL 14 official'],
  ['tensorchord/vchord-postgres:pg17-v0.4.3', 'PostgreSQL 17 official'],
  ['ghcr.io/tensorchord/cloudnative-vectorchord:16.9-0.4.3', 'PostgreSQL 16'],
  ['paradedb/paradedb:0.15.2-pg17', 'PostgreSQL 17 official'],
  ['citusdata/citus:12.1', 'PostgreSQL official'],
  ['timescale/timescaledb-ha:pg14.6-ts2.9.1-p1', 'PostgreSQL 14'],
  ['quay.io/sclorg/postgresql-15-c9s:20240101', 'PostgreSQL 15 Red Hat'],
  ['ghcr.io/zalando/spilo-16:3.2-p3', 'PostgreSQL 16 Spilo'],
  ['crunchydata/crunchy-postgres:ubi8-16.3-1', 'PostgreSQL 16 Crunchy Data'],
  ['postgres:17f3a9c', 'PostgreSQL official'],
  ['percona/percona-server-mongodb:7.0.14-8-multi', 'MongoDB 7.0.14 Percona'],
  ['quay.io/strimzi/kafka:0.40.0-kafka-3.7.0', 'Kafka 3.7'],
  ['confluentinc/cp-kafka:7.6.0', 'Kafka'],
  ['valkey/valkey:8', 'Valkey 8 official'],
  ['ghcr.io/goauthentik/server:2025.2.1', 'authentik 2025.2.1'],
  ['postgrest/postgrest:v12.2', ''],
  ['supabase/postgres-meta:v0.84', ''],
  ['prometheuscommunity/postgres-exporter:v0.15', ''],
  ['mysql/mysql-router:8.0', ''],
  ['mongo-express:1', ''],
  ['hashicorp/vault-k8s:1.4', ''],
])('the image %s is identified as "%s"', (image, expected) => {
  const entry = catalogEntryOf({ image });
  const facts = entry && [
    entry.name,
    versionOf(image, entry)?.join('.'),
    imageFamilyOf(image, entry),
  ];
  expect(facts?.filter(Boolean).join(' ') ?? '').toBe(expected);
});

test.each([
  ['FATAL:  data directory "/data/pg" has wrong ownership', /chown/],
  ['FATAL:  database files are incompatible with server', /pg_upgrade/],
  ["# Can't handle RDB format version 12", /Go back to that image/],
  ['Error: etcdserver: no leader', /quorum.*etcdctl member remove/],
])('the log line %j is matched to a known cause with the right advice', (line, advice) => {
  expect(LOGGED_CAUSES.find(({ sign }) => sign.test(line))?.advice).toMatch(advice);
});
