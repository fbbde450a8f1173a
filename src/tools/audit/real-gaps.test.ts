// Three composed clusters. Their few real gaps must stand out among the volumes that have a backup,
// are one, or need none.
import { describe, expect, test } from 'vitest';
import * as make from './applications.fixture.ts';
import {
  objectAt,
  cloudNativePg,
  cronJob,
  EBS,
  EFS,
  replication,
  server,
  volume,
} from './applications.fixture.ts';
import { audit } from './cluster.fixture.ts';
import { viewOf } from './report/view.ts';

const onEbs = (key: string, image: string, replicas = 1) =>
  server(key, image, { driver: EBS, replicas });

const EKS = [
  make.veleroBackup({ includedNamespaces: ['shop', 'search', 'ci', 'auth'] }, make.snapshots(19)),
  make.location('Available'),
  ...onEbs('shop/postgres', 'bitnami/postgresql:17', 3),
  ...onEbs('shop/mongodb', 'mongo:8', 3),
  ...onEbs('shop/rabbitmq', 'rabbitmq:4', 3),
  ...onEbs('search/opensearch', 'opensearchproject/opensearch:2', 3),
  ...onEbs('auth/vault', 'hashicorp/vault:1.20', 3),
  ...onEbs('auth/keycloak-db', 'postgres:16'),
  ...onEbs('ci/jenkins', 'jenkins/jenkins'),
  ...onEbs('ci/nexus', 'sonatype/nexus3'),
  ...onEbs('ci/sonarqube', 'sonarqube:community'),
  ...onEbs('monitoring/prometheus', 'prometheus/prometheus', 2),
  ...onEbs('monitoring/alertmanager', 'prometheus/alertmanager'),
  ...onEbs('monitoring/loki', 'grafana/loki'),
  ...onEbs('sessions/redis', 'redis:7', 2),
  // EFS has no snapshots, and no backup includes the namespace of this team.
  ...server('shop/uploads', 'shop/web', { driver: EFS }),
  ...onEbs('team-z/orders', 'mysql:8.4'),
];

const SYNCED =
  'audiobookshelf bazarr esphome freshrss gitea grafana home-assistant jellyfin mealie mosquitto navidrome paperless prowlarr radarr sonarr syncthing vaultwarden zigbee2mqtt'.split(
    ' ',
  );
const repository = {
  moverVolumes: [{ volumeSource: { persistentVolumeClaim: { claimName: 'nas' } } }],
};

const HOMELAB = [
  ...SYNCED.flatMap((name) => [
    ...server(`apps/${name}`, name),
    replication(`apps/data-${name}-0`, { restic: repository }),
  ]),
  ...volume('apps/nas'),
  ...cloudNativePg('database/pg', { instances: 2 }),
  make.baseBackup('database/pg', 100),
  objectAt('database/weekly', 'postgresql.cnpg.io/v1 ScheduledBackup', {
    spec: { cluster: { name: 'pg' }, schedule: '0 0 0 * * 0' },
  }),
  ...server('photos/postgres', 'tensorchord/pgvecto-rs:pg16'),
  cronJob('photos/dump', 'pg_dump -h postgres >/data/all.sql', { claim: 'dumps' }),
  ...volume('photos/dumps'),
  ...server('photos/redis', 'valkey/valkey:8'),
  ...server('photos/machine-learning', 'immich-machine-learning', { disk: 'model-cache' }),
  ...server('apps/dragonfly', 'dragonflydb/dragonfly'),
  ...server('observability/prometheus', 'prometheus/prometheus'),
  ...server('observability/alertmanager', 'prometheus/alertmanager'),
  ...server('observability/loki', 'grafana/loki'),
  ...server('observability/victoria-logs', 'victoriametrics/victoria-logs'),
  // Its models can be downloaded again, which nothing in the cluster says.
  ...server('ai/ollama', 'ollama/ollama'),
  // One is only mirrored, and the other was forgotten.
  ...server('photos/library', 'immich-server'),
  replication('photos/data-library-0', { rclone: {} }),
  ...server('wiki/mariadb', 'mariadb:11.4'),
  ...server('photos/transcoder', 'ffmpeg', { disk: 'transcode' }),
];

const OPERATORS = [
  ...make.xtraDb('billing/mysql', { replicas: 3 }),
  make.xtraBackup('billing/mysql', { destination: 'pvc/xb-daily' }),
  ...volume('billing/xb-daily', { metadata: { labels: make.xtraDbLabels('billing/mysql') } }),
  ...make.crunchy('crm/pg', make.backRestJob(90), 2),
  ...make.zalando('accounts/pg', { replicas: 2 }),
  cronJob('accounts/logical-backup-pg', '/dump.sh'),
  ...make.elasticsearch('logs/search', 3),
  ...cloudNativePg('catalog/pg', { instances: 2 }),
  make.baseBackup('catalog/pg', 120),
  ...server('events/kafka', 'strimzi/kafka:0.47.0-kafka-4.0.0', { replicas: 3 }),
  ...server('events/rabbitmq', 'rabbitmq:4', { replicas: 3 }),
  ...server('monitoring/prometheus', 'prometheus/prometheus', { replicas: 2 }),
  ...server('sessions/redis', 'redis:7'),
  // One cannot archive its WAL, and the other is hibernated without any backup.
  ...cloudNativePg('payments/pg', { archiving: 'False' }),
  make.baseBackup('payments/pg', 3),
  ...cloudNativePg('reports/pg', { isHibernated: true }),
];

/** The lines of a small terminal. The report begins with its table. */
const SCREEN = 24;
const LIMITS = { rows: 40, soundRows: 15, groupsOfRule: 5, hint: '' };

const CLUSTERS = [
  {
    name: 'EKS',
    objects: EKS,
    claims: 27,
    gaps: ['team-z/data-orders-0', 'shop/data-uploads-0'],
    others: [],
  },
  {
    name: 'a home lab',
    objects: HOMELAB,
    claims: 34,
    gaps: ['wiki/data-mariadb-0', 'photos/data-library-0'],
    others: ['ai/data-ollama-0'],
  },
  {
    name: 'operators',
    objects: OPERATORS,
    claims: 25,
    gaps: ['payments/pg-1', 'reports/pg-1'],
    others: [],
  },
].map(({ objects, ...rest }) => {
  const report = audit(objects);
  const errors = report.findings
    .filter(({ severity }) => severity === 'error')
    .map(({ namespace, object }) => `${namespace}/${object.split('/')[1]}`);
  return { ...rest, report, errors };
});

describe.each(CLUSTERS)('$name', ({ report, errors, claims, gaps, others }) => {
  const { table, groups } = viewOf(report, LIMITS);

  test('audit reports an error for each volume that really lacks a backup, with a database first', () => {
    expect(report.volumes).toHaveLength(claims);
    expect(errors.toSorted()).toEqual([...gaps, ...others].toSorted());
    expect(errors[0]).toBe(gaps[0]);
    expect(report.findings.filter(({ rule }) => rule === 'data-not-on-pvc')).toEqual([]);
  });

  test('each volume that really lacks a backup is on the first screen, in a row that differs from harmless ones', () => {
    const alarming = table
      .slice(0, SCREEN)
      .filter((cells) => /^(none found|unusable)$/.test(cells[5]!))
      .map(([namespace, object]) => `${namespace}/${object!.split('/')[1]}`);
    expect(alarming).toEqual(errors);
    expect(groups.slice(0, errors.length).map(({ severity }) => severity)).not.toContain('warning');
  });

  test('has one warning for all its caches and metrics, and no advice to delete a PVC', () => {
    expect(report.findings.filter(({ message }) => message.includes('only a cache'))).toMatchObject(
      [{ severity: 'warning' }],
    );
    expect(report.findings.filter(({ fix }) => fix.includes('kubectl delete'))).toEqual([]);
  });
});

test('at least four of five errors in the sample clusters are for volumes that really lack a backup', () => {
  const errors = CLUSTERS.flatMap((cluster) => cluster.errors);
  const real = CLUSTERS.flatMap((cluster) =>
    cluster.errors.filter((key) => cluster.gaps.includes(key)),
  );
  expect(real.length / errors.length).toBeGreaterThanOrEqual(4 / 5);
});
