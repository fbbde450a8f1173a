// A database is judged as a whole, and apart from its neighbours.
import { expect, test } from 'vitest';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import {
  objectAt,
  baseBackup,
  cloudNativePg,
  cronJob,
  EBS,
  replication,
  server,
  snapshots,
  veleroBackup,
  volume,
} from './applications.fixture.ts';
import { audit, hoursAgo, backupVerdictOf } from './cluster.fixture.ts';

const aboutBackups = (objects: KubernetesObject[]) =>
  audit(objects).findings.filter(({ rule }) => rule.includes('backup'));

function split(second: string, { annotations = {}, labels = {} } = {}) {
  const names = ['data', second];
  const volumeMounts = names.map((name) => ({ name, mountPath: `/var/lib/postgresql/${name}` }));
  const spec = {
    containers: [{ name: 'db', image: 'postgres:17', volumeMounts }],
    volumes: names.map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
  };
  return [
    objectAt('shop/db', 'v1 Pod', { metadata: { annotations }, spec }),
    ...names.flatMap((name) => volume(`shop/${name}`, { driver: EBS, metadata: { labels } })),
  ];
}

function schedule(...options: string[]) {
  const containers = [{ image: 'ordinal', args: ['backup', 's3://b', 'ns/shop', ...options] }];
  return objectAt('shop/nightly', 'batch/v1 CronJob', {
    metadata: { generation: 1 },
    spec: { jobTemplate: { spec: { template: { spec: { containers } } } } },
    status: { lastSuccessfulTime: hoursAgo(3) },
  });
}

const VELERO = veleroBackup({}, snapshots(2));
const GROUP_CLASS = {
  ...objectAt('/ebs', 'groupsnapshot.storage.k8s.io/v1 VolumeGroupSnapshotClass'),
  driver: EBS,
};

test.each([
  ['Velero', [VELERO]],
  ['VolSync', [replication('shop/data'), replication('shop/wal')]],
  ['Ordinal', [schedule()]],
])('separate snapshots of data and log by %s get one warning', (_, backups) => {
  expect(aboutBackups([...split('wal'), ...backups])).toMatchObject([
    { severity: 'warning', message: expect.stringContaining('different moments'), others: [{}] },
  ]);
});

test.each([
  [
    'with a hook',
    [...split('wal', { annotations: { 'pre.hook.backup.velero.io/command': 'freeze' } }), VELERO],
  ],
  [
    'in a group of Velero',
    [...split('wal', { labels: { 'velero.io/volume-group': 'db' } }), VELERO],
  ],
  ['in a group of Ordinal', [...split('wal'), schedule(), GROUP_CLASS]],
  ['of stopped members', [...split('wal'), schedule('--without-snapshots')]],
  ['of data and dumps', [...split('dumps'), VELERO]],
])('copies %s count as a consistent backup of the database', (_, objects) =>
  expect(aboutBackups(objects)).toEqual([]),
);

test('each database gets one finding, which marks all its rows', () => {
  const objects = [
    ...server('shop/a', 'postgres:17', { replicas: 3 }),
    ...cloudNativePg('shop/b', { instances: 2 }),
  ];
  expect(aboutBackups(objects).map(({ others }) => others?.length)).toEqual([1, 2]);
  expect(audit(objects).volumes.map(({ severity }) => severity)).toEqual(Array(5).fill('error'));
});

const EXCLUDED = { 'velero.io/exclude-from-backup': 'true' };

test.each([
  { ofClaims: { labels: EXCLUDED } },
  { ofClaims: { annotations: { 'k8up.io/backup': 'false' } } },
  { ofClaims: { annotations: { 'ordinal.dev/exclude-from-backup': 'true' } } },
  { annotations: { 'backup.velero.io/backup-volumes-excludes': 'tmp,data' } },
])('an excluded volume gets a warning: %j', (parts) => {
  expect(backupVerdictOf(server('shop/db', 'app', parts))).toMatch(
    /^not-found warning .*on purpose/,
  );
});

test("a PVC that is excluded from Velero still gets an error if its operator's backup is broken", () => {
  const objects = cloudNativePg('shop/db', { archiving: 'False' }).map((object) => ({
    ...object,
    metadata: { ...object.metadata, labels: { ...object.metadata.labels, ...EXCLUDED } },
  }));
  expect(aboutBackups([...objects, baseBackup('shop/db', 3)])).toMatchObject([
    { severity: 'error' },
  ]);
});

function onHostPath(name: string) {
  const volumeMounts = [{ name: 'data', mountPath: '/var/lib/postgresql/data' }];
  const spec = {
    containers: [{ name: 'main', image: 'postgres:17', volumeMounts }],
    volumes: [{ name: 'data', hostPath: { path: `/srv/${name}` } }],
  };
  return [objectAt(`shop/${name}`, 'apps/v1 Deployment', { spec: { template: { spec } } })];
}
const onClaim = (name: string) => server(`shop/${name}`, 'postgres:17');

test.each([
  ['pg_dump -h db-two', 'error'],
  ['PGHOST=db-two-rw.shop pg_dump db', 'error'],
  ['pg_dump postgres://me:secret@db-two/db', 'error'],
  ['pg_dump -h db', 'warning'],
  ['pg_dump --host=db-rw.shop', 'warning'],
])(
  'a CronJob that runs `%s` gives the database db the severity %s, wherever db and db-two are stored',
  (script, expected) => {
    for (const db of [onClaim('db'), onHostPath('db')]) {
      for (const other of [onClaim('db-two'), onHostPath('db-two'), []]) {
        const findings = aboutBackups([...db, ...other, cronJob('shop/db-backup', script)]);
        expect(findings.find(({ object }) => !object.includes('two'))?.severity).toBe(expected);
      }
    }
  },
);
