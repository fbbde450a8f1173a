// What covers a volume, what only may cover it, and what is known not to.
import { describe, expect, test } from 'vitest';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import * as make from './applications.fixture.ts';
import {
  objectAt,
  baseBackup,
  CEPH,
  cloudNativePg,
  cronJob,
  EBS,
  EFS,
  fileCopy,
  location,
  replication,
  server,
  service,
  snapshots,
  veleroBackup,
  volume,
} from './applications.fixture.ts';
import { audit, hoursAgo } from './cluster.fixture.ts';
import { intervalOf } from './plan/backups/interval.ts';

type Objects = (KubernetesObject | KubernetesObject[])[];

/** The state of a PVC's backup, and the finding about it. */
function verdict(name: string, objects: Objects, options = {}) {
  const { volumes, findings } = audit(objects.flat(), options);
  const { severity, rule, message } =
    findings.find(
      (finding) =>
        /^(no-backup|backup-too-old)$/.test(finding.rule) && finding.object.endsWith(`/${name}`),
    ) ?? {};
  const { backup } = volumes.find((row) => row.object === `pvc/${name}`) ?? {};
  return [backup, severity, rule, message].filter(Boolean).join(' ');
}
const FOUND = /^found$/;
const GAP = /^not-found error no-backup/;
const UNCONFIRMED = /^unknown warning no-backup/;
const HOUR_MS = 3_600_000;

describe("Velero's snapshots", () => {
  const excluded = { labels: { 'velero.io/exclude-from-backup': 'true' } };

  test.each<[string, object, object, object, RegExp]>([
    ['of EBS', {}, {}, snapshots(1), FOUND],
    ['of an in-tree plugin', {}, {}, { volumeSnapshotsCompleted: 1 }, FOUND],
    ['of a namespace with a wildcard', {}, { includedNamespaces: ['sh*'] }, snapshots(1), FOUND],
    [
      'with its labels',
      {},
      { labelSelector: { matchLabels: { app: 'web' } } },
      snapshots(1),
      FOUND,
    ],
    ['with other labels', {}, { labelSelector: { matchLabels: { app: 'db' } } }, snapshots(1), GAP],
    [
      'with an invalid selector',
      {},
      { labelSelector: { matchExpressions: [{ key: 'a', operator: 'Is' }] } },
      snapshots(1),
      GAP,
    ],
    ['of another namespace', {}, { excludedNamespaces: ['shop'] }, snapshots(1), GAP],
    ['without PVCs', {}, { excludedResources: ['persistentvolumeclaims'] }, snapshots(1), GAP],
    [
      'without this PVC',
      { ofClaims: excluded },
      {},
      snapshots(1),
      /^not-found warning .* leaves this PVC out/,
    ],
    ['that the data mover has deleted', {}, { snapshotMoveData: true }, snapshots(1), GAP],
    ['of EFS', { driver: EFS }, {}, snapshots(1), /^not-found error.*efs.csi.aws.com has none/],
    ['of Ceph', { driver: CEPH }, {}, snapshots(1), GAP],
    ['of another cloud', { driver: 'dobs.csi.digitalocean.com' }, {}, snapshots(1), UNCONFIRMED],
    ['of which one has failed', {}, {}, snapshots(1, 2), UNCONFIRMED],
    ['with a policy', {}, { resourcePolicy: { name: 'p' } }, snapshots(1), UNCONFIRMED],
  ])('get the expected backup verdict: %s', (_, parts, spec, status, expected) => {
    const web = server('shop/web', 'web', { driver: EBS, ...parts });
    expect(verdict('data-web-0', [web, veleroBackup(spec, status)])).toMatch(expected);
  });

  const web = server('shop/web', 'web', { driver: EBS, replicas: 2 });

  test('confirm the backup of no volume if there are fewer snapshots than volumes', () => {
    expect(verdict('data-web-0', [web, veleroBackup({}, snapshots(1))])).toMatch(UNCONFIRMED);
    const earlier = veleroBackup({}, snapshots(2), 20);
    expect(verdict('data-web-0', [web, veleroBackup({}, snapshots(1)), earlier])).toMatch(FOUND);
  });

  test('do not count as a backup if their location is unavailable', () => {
    const objects = [web, veleroBackup({}, snapshots(2)), location('Unavailable')];
    expect(verdict('data-web-0', objects)).toMatch(/^not-found error.*unavailable/);
  });
});

test.each([
  [EBS, true, FOUND],
  [EBS, false, GAP],
  [CEPH, true, GAP],
])('judges a VolumeSnapshot of %s with readyToUse %s', (driver, readyToUse, expected) => {
  const snapshot = objectAt('shop/s', 'snapshot.storage.k8s.io/v1 VolumeSnapshot', {
    spec: { source: { persistentVolumeClaimName: 'data-web-0' } },
    status: { readyToUse, creationTime: hoursAgo(3) },
  });
  expect(verdict('data-web-0', [server('shop/web', 'web', { driver }), snapshot])).toMatch(
    expected,
  );
});

describe('a server that stores backups', () => {
  const paths = [{ backend: { service: { name: 'minio' } } }];
  const objects = [
    server('s3/minio', 'minio/minio'),
    service('s3/minio', { clusterIP: '192.0.2.7' }),
    objectAt('s3/minio', 'networking.k8s.io/v1 Ingress', {
      spec: { rules: [{ host: 's3.home.example', http: { paths } }] },
    }),
    server('shop/web', 'web'),
    [veleroBackup({}), fileCopy('s3/data-minio-0'), fileCopy('shop/data-web-0')],
  ];

  test.each([
    'http://minio.s3.svc.cluster.local:9000',
    'http://minio.s3:9000',
    'http://192.0.2.7',
    'https://s3.home.example',
  ])('at %s does not count as a backup of its own volume, but counts for other volumes', (url) => {
    const all = [...objects, location('Available', url)];
    expect(verdict('data-minio-0', all)).toMatch(/^not-found error.*this same volume/);
    expect(verdict('data-web-0', all)).toMatch(FOUND);
  });

  test.each(['https://s3.example.com', 'http://minio.other.svc'])(
    'counts as backed up if the backup location is another server: %s',
    (url) => {
      expect(verdict('data-minio-0', [...objects, location('Available', url)])).toMatch(FOUND);
    },
  );

  test('is no backup of its own volume for K8up either', () => {
    const spec = {
      paths: ['/data/data-minio-0'],
      date: hoursAgo(3),
      repository: 's3:http://minio.s3:9000/b',
    };
    const snapshot = objectAt('s3/a', 'k8up.io/v1 Snapshot', { spec });
    expect(verdict('data-minio-0', [...objects.slice(0, 2), snapshot])).toMatch(/this same volume/);
  });
});

test("Velero's file copy of a running database counts as a backup only with a pre-backup hook", () => {
  const copied = (spec: object, annotations = {}) =>
    verdict('data-db-0', [
      server('shop/db', 'postgres:17', { annotations }),
      veleroBackup(spec),
      fileCopy('shop/data-db-0'),
    ]);
  const hooks = (namespace: string) => ({
    resources: [{ includedNamespaces: [namespace], pre: [{}] }],
  });
  expect(copied({})).toMatch(/^unknown warning.*one by one/);
  expect(copied({ hooks: hooks('other') })).toMatch(UNCONFIRMED);
  expect(copied({ hooks: hooks('shop') })).toMatch(FOUND);
  expect(copied({}, { 'pre.hook.backup.velero.io/command': '["fsfreeze"]' })).toMatch(FOUND);
});

test.each([
  [{ restic: { copyMethod: 'Snapshot' } }, FOUND],
  [{ restic: { copyMethod: 'Direct' } }, UNCONFIRMED],
  [{ rclone: {} }, /^not-found error.*repeats each deletion/],
])('the backup of a database by VolSync with %j is judged by its copy method', (spec, expected) => {
  expect(
    verdict('data-db-0', [server('shop/db', 'postgres:17'), replication('shop/data-db-0', spec)]),
  ).toMatch(expected);
});

test('a Longhorn backup counts only if its target is available, and its RecurringJob sets its maximum age', () => {
  const inLonghorn = (name: string, kind: string, fields: object) =>
    objectAt(`longhorn-system/${name}`, `longhorn.io/v1beta2 ${kind}`, fields);
  const labels = { 'recurring-job-group.longhorn.io/default': 'enabled' };
  const job = (task: string) =>
    inLonghorn('j', 'RecurringJob', { spec: { task, cron: '0 0 * * 0', groups: ['default'] } });
  const of = (...more: Objects) =>
    verdict('data-web-0', [
      server('shop/web', 'web', { driver: 'driver.longhorn.io' }),
      inLonghorn('pv-shop-data-web-0', 'Volume', {
        metadata: { labels },
        status: { lastBackupAt: hoursAgo(100) },
      }),
      ...more,
    ]);
  expect(of(job('backup'))).toMatch(FOUND);
  expect(of(job('snapshot'))).toMatch(/^found error backup-too-old/);
  expect(
    of(job('backup'), inLonghorn('default', 'BackupTarget', { status: { available: false } })),
  ).toMatch(/^not-found error.*unavailable/);
});

describe('CloudNativePG', () => {
  const skipping = { annotations: { 'cnpg.io/skipWalArchiving': 'enabled' } };
  const scheduled = (schedule: string) =>
    objectAt('shop/s', 'postgresql.cnpg.io/v1 ScheduledBackup', {
      spec: { cluster: { name: 'pg' }, schedule },
    });
  const cold = { method: 'volumeSnapshot', online: false };

  test.each<[string, object, Objects, RegExp]>([
    [
      'whose archiving fails',
      { archiving: 'False' },
      [baseBackup('shop/pg', 3)],
      /^not-found error.*WAL archiving of cluster\/pg fails/,
    ],
    [
      'whose archiving is off',
      { metadata: skipping },
      [baseBackup('shop/pg', 3)],
      /^not-found error.*switched off/,
    ],
    [
      'whose archiving fails, with a dump',
      { archiving: 'False' },
      [baseBackup('shop/pg', 3), cronJob('shop/d', 'pg_dump')],
      GAP,
    ],
    [
      'with a cold snapshot',
      { archiving: 'False', driver: EBS },
      [baseBackup('shop/pg', 3, cold)],
      FOUND,
    ],
    ['with a backup of six days', {}, [baseBackup('shop/pg', 144)], FOUND],
    ['with a monthly schedule', {}, [baseBackup('shop/pg', 600), scheduled('0 0 0 1 *')], FOUND],
    [
      'that has missed its daily schedule',
      {},
      [baseBackup('shop/pg', 144), scheduled('0 0 0 * * *')],
      /^found warning backup-too-old.*WAL archive/,
    ],
    ['that is hibernated', { isHibernated: true }, [], /^not-found error.*hibernated/],
  ])('a Cluster gets the expected backup verdict: %s', (_, parts, objects, expected) => {
    expect(verdict('pg-1', [cloudNativePg('shop/pg', parts), ...objects])).toMatch(expected);
  });
});

describe('the backups of other operators', () => {
  const labelled = (image: string, labels: Record<string, string>) =>
    server('shop/db', image, { labels });
  const percona = (name: string) =>
    labelled('mysql', {
      'app.kubernetes.io/managed-by': `${name}-operator`,
      'app.kubernetes.io/instance': 'db',
    });
  const done = (type: string, spec: object, state: string) =>
    objectAt('shop/b', type, { spec, status: { state, completed: hoursAgo(3) } });
  const maria = labelled('mariadb', {
    'app.kubernetes.io/name': 'mariadb',
    'app.kubernetes.io/instance': 'db',
  });
  const ofMaria = (kind: string, reason: string, spec = {}) =>
    objectAt('shop/b', `k8s.mariadb.com/v1alpha1 ${kind}`, {
      spec: { mariaDbRef: { name: 'db' }, ...spec },
      status: {
        conditions: [{ type: 'Complete', status: 'True', reason, lastTransitionTime: hoursAgo(3) }],
      },
    });
  const env = [{ name: 'WAL_S3_BUCKET', value: 'b' }];

  test.each<[string, string, Objects, RegExp]>([
    ['XtraDB', 'db-pxc', [make.xtraDb('shop/db'), make.xtraBackup('shop/db')], FOUND],
    [
      'XtraDB, failed',
      'db-pxc',
      [make.xtraDb('shop/db'), make.xtraBackup('shop/db', { state: 'Failed' })],
      GAP,
    ],
    ['XtraDB, of another', 'db-pxc', [make.xtraDb('shop/db'), make.xtraBackup('shop/other')], GAP],
    [
      'XtraDB, on a deleted PVC',
      'db-pxc',
      [make.xtraDb('shop/db'), make.xtraBackup('shop/db', { destination: 'pvc/xb-a' })],
      GAP,
    ],
    [
      'XtraDB, weekly',
      'db-pxc',
      [
        make.xtraDb('shop/db', { schedule: '0 0 * * 6' }),
        make.xtraBackup('shop/db', { completed: hoursAgo(100) }),
      ],
      FOUND,
    ],
    [
      'Percona MySQL',
      'db',
      [
        percona('percona-server-mysql'),
        done('ps.percona.com/v1 PerconaServerMySQLBackup', { clusterName: 'db' }, 'Succeeded'),
      ],
      FOUND,
    ],
    [
      'Percona MongoDB',
      'db',
      [
        percona('percona-server-mongodb'),
        done('psmdb.percona.com/v1 PerconaServerMongoDBBackup', { clusterName: 'db' }, 'ready'),
      ],
      FOUND,
    ],
    [
      'Percona PostgreSQL',
      'db-a',
      [
        make.crunchy('shop/db', {}),
        done('pgv2.percona.com/v2 PerconaPGBackup', { pgCluster: 'db' }, 'Succeeded'),
      ],
      FOUND,
    ],
    ['Crunchy', 'db-a', [make.crunchy('shop/db', make.backRestJob(100))], FOUND],
    [
      'Crunchy, too old',
      'db-a',
      [make.crunchy('shop/db', make.backRestJob(200))],
      /^found error backup-too-old/,
    ],
    [
      'Crunchy, failed',
      'db-a',
      [make.crunchy('shop/db', { scheduledBackups: [{ failed: 3 }] })],
      GAP,
    ],
    [
      'Crunchy, only the first',
      'db-a',
      [make.crunchy('shop/db', { repos: [{ replicaCreateBackupComplete: true }] })],
      UNCONFIRMED,
    ],
    [
      'Zalando, logical',
      'db',
      [make.zalando('shop/db'), cronJob('shop/logical-backup-db', '/dump.sh')],
      FOUND,
    ],
    ['Zalando, with WAL-G', 'db', [make.zalando('shop/db', { env })], UNCONFIRMED],
    ['Zalando, without any', 'db', [make.zalando('shop/db')], GAP],
    ['MariaDB, physical', 'db', [maria, ofMaria('PhysicalBackup', 'JobComplete')], FOUND],
    ['MariaDB, failed', 'db', [maria, ofMaria('PhysicalBackup', 'JobFailed')], GAP],
    [
      'MariaDB, scheduled',
      'db',
      [maria, ofMaria('Backup', 'CronJobSuccess'), cronJob('shop/b', 'x', { hours: 50 })],
      /backup-too-old/,
    ],
    [
      'MariaDB, in part',
      'db',
      [maria, ofMaria('Backup', 'JobComplete', { databases: ['a'] })],
      UNCONFIRMED,
    ],
    ['ECK', 'db-es-default', [make.elasticsearch('shop/db')], UNCONFIRMED],
  ])('get the expected backup verdict: %s', (_, set, objects, expected) => {
    expect(verdict(`data-${set}-0`, objects)).toMatch(expected);
  });

  test('that cannot be read make only their own volumes unknown', () => {
    const objects = [make.xtraDb('shop/db'), server('shop/web', 'web')];
    const options = { unread: ['perconaxtradbclusterbackups.pxc.percona.com'] };
    expect(verdict('data-db-pxc-0', objects, options)).toMatch(UNCONFIRMED);
    expect(verdict('data-web-0', objects, options)).toMatch(GAP);
  });

  test('are recommended in the advice for a database that such an operator manages', () => {
    expect(audit(make.xtraDb('shop/db')).findings[0]!.fix).toMatch(/spec\.backup/);
  });
});

describe('a CronJob', () => {
  const databases = [server('shop/db', 'postgres:17'), server('shop/db-old', 'postgres:17')];

  test.each<[string, KubernetesObject, RegExp]>([
    [
      'that dumps it',
      cronJob('shop/j', 'pg_dump -h db'),
      /^unknown warning.*cronjob\/j seems to dump/,
    ],
    ['that names no database', cronJob('shop/j', 'pg_dumpall'), UNCONFIRMED],
    ['in another namespace', cronJob('ops/j', 'pg_dump -h db-rw.shop.svc'), UNCONFIRMED],
    [
      'that copies its files',
      cronJob('shop/j', 'restic backup /data', { claim: 'data-db-0' }),
      UNCONFIRMED,
    ],
    ['that dumps another one', cronJob('shop/j', 'pg_dump -h db-old'), GAP],
    ['that dumps one of another namespace', cronJob('ops/j', 'pg_dump -h db'), GAP],
    ['that dumps another type', cronJob('shop/j', 'mysqldump -h db'), GAP],
    ['that only cleans up', cronJob('shop/j', 'rm -r /data/tmp', { claim: 'data-db-0' }), GAP],
    ['that has never succeeded', cronJob('shop/j', 'pg_dump -h db', { hours: null }), GAP],
    ['that has failed for days', cronJob('shop/j', 'pg_dump -h db', { hours: 100 }), GAP],
  ])('gets the expected verdict as a database backup: %s', (_, job, expected) => {
    expect(verdict('data-db-0', [...databases, job])).toMatch(expected);
  });

  test('needs no backup of the PVC that holds its dumps, unless an application also uses that PVC', () => {
    const job = (claim: string) => cronJob('shop/j', 'pg_dump -h db', { claim });
    expect(verdict('dumps', [volume('shop/dumps'), job('dumps')])).toBe('not-needed');
    expect(verdict('data-web-0', [server('shop/web', 'web'), job('data-web-0')])).toMatch(GAP);
  });
});

describe('the permitted age', () => {
  test.each([
    ['0 3 * * *', 24],
    ['*/30 * * * *', 0.5],
    ['0 9,12 * * *', 21],
    ['0 2 * * 1-5', 72],
    ['CRON_TZ=Europe/Paris @weekly', 168],
    ['0 0 1 * *', 31 * 24],
    ['0 0 1 * 0', 168],
    ['@every 6h', 6],
    ['0 0 30 2 *', undefined],
    ['nightly', undefined],
  ])('the longest interval between runs of the schedule %s is %s hours', (schedule, hours) => {
    expect(intervalOf(schedule)).toBe(hours && hours * HOUR_MS);
  });

  const aged = (schedule: string, hours: number, options = {}) =>
    verdict(
      'data-web-0',
      [
        server('shop/web', 'web'),
        replication('shop/data-web-0', { restic: {}, trigger: { schedule } }, hours),
      ],
      options,
    );

  test.each([
    ['@weekly', 170, FOUND],
    ['@weekly', 190, /^found error backup-too-old.*for its schedule/],
    ['@daily', 27, /^found error backup-too-old/],
    ['@hourly', 2, FOUND],
    ['@hourly', 10, /^found warning backup-too-old/],
    ['@yearly', 900, /^found error backup-too-old/],
  ])('follows the schedule %s for a backup that is %i hours old', (schedule, hours, expected) => {
    expect(aged(schedule, hours)).toMatch(expected);
  });

  test("is the user's maximum age, if one is given, whatever the schedule", () => {
    expect(aged('@weekly', 10, { maxAgeMs: 5 * HOUR_MS })).toMatch(/^found error backup-too-old/);
    expect(aged('@hourly', 10, { maxAgeMs: 12 * HOUR_MS })).toMatch(FOUND);
  });

  test('comes from the Schedule of Velero, unless that is paused', () => {
    const of = (paused: boolean) =>
      verdict('data-web-0', [
        server('shop/web', 'web', { driver: EBS }),
        veleroBackup({}, snapshots(1), 100),
        objectAt('velero/daily', 'velero.io/v1 Schedule', {
          spec: { schedule: '@weekly', paused },
        }),
      ]);
    expect([of(false), of(true)]).toEqual(['found', expect.stringContaining('backup-too-old')]);
  });
});

describe('caches and metrics', () => {
  const objects = [
    ...server('a/redis', 'redis:7'),
    ...server('b/metrics', 'prom/prometheus'),
    ...server('c/kafka', 'apache/kafka'),
  ];
  const missing = (accepted: { rule: string; reason: string }[] = []) =>
    audit(objects, { accepted }).findings.filter(({ rule }) => rule === 'no-backup');

  test('without a backup share one warning, but a broker without replicas gets an error like a database', () => {
    expect(missing()).toMatchObject([
      { severity: 'error', namespace: 'c' },
      {
        severity: 'warning',
        namespace: 'a',
        others: [{ object: 'persistentvolumeclaim/data-metrics-0', namespace: 'b' }],
      },
    ]);
    expect(audit(objects).volumes.map(({ findings }) => findings[0])).toEqual(
      Array(3).fill('no-backup'),
    );
  });

  test('can be accepted individually, although they share one warning', () => {
    const entry = { rule: 'no-backup', object: 'sts/redis', reason: 'sessions' };
    const [, warning] = missing([entry]);
    expect([warning?.namespace, warning?.others]).toEqual(['b', undefined]);
  });
});
