import { expect, test } from 'vitest';
import { audit, claim, DATABASE, hoursAgo, member, object, set } from './cluster.fixture.ts';

const time = hoursAgo(2);

function schedule(
  container: object,
  status: object = { lastSuccessfulTime: time },
  volumes?: object[],
) {
  const spec = { containers: [{ name: 'backup', image: 'tools', ...container }], volumes };
  return object('batch/v1 CronJob', 'nightly', {
    spec: { jobTemplate: { spec: { template: { spec } } } },
    status,
  });
}
const calling = (line: string, image = 'tools') => [schedule({ image, args: line.split(' ') })];

const veleroBackup = (status = {}) =>
  object('velero.io/v1 Backup', 'daily', {
    metadata: { namespace: 'velero' },
    status: { phase: 'Completed', ...status },
  });
const veleroCopy = (type: string, spec: object, status = {}, uid = 'uid-data-db-0') =>
  object(type, 'daily-x', {
    metadata: {
      namespace: 'velero',
      labels: { 'velero.io/backup-name': 'daily', 'velero.io/pvc-uid': uid },
    },
    spec,
    status: { phase: 'Completed', startTimestamp: time, ...status },
  });
const fileCopy = (status = {}, uid?: string) =>
  veleroCopy('velero.io/v1 PodVolumeBackup', { pod: { namespace: 'shop' } }, status, uid);
const upload = veleroCopy('velero.io/v2alpha1 DataUpload', { sourceNamespace: 'shop' });

const replication = (mover: string, status: object) =>
  object('volsync.backube/v1alpha1 ReplicationSource', 'db', {
    spec: { sourcePVC: 'data-db-0', [mover]: {} },
    status,
  });
const k8up = (path: string, date = time) =>
  object('k8up.io/v1 Snapshot', 'a1', { spec: { paths: [path], date } });
const longhorn = (lastBackupAt: string) =>
  object('longhorn.io/v1beta2 Volume', 'pv-data-db-0', { status: { lastBackupAt } });

test.each([
  ["Ordinal's schedules", calling('backup s3://b/p sts/db --namespace=shop')],
  ["Ordinal's schedules", calling('backup --keep 3 --without-snapshots /b ns/shop')],
  ["Ordinal's schedules", calling('backup /b', 'ordinal:1')],
  [
    "Ordinal's schedules",
    [schedule({ args: ['backup', '/b', '$(SET)'], env: [{ name: 'SET', value: 'sts/db' }] })],
  ],
  ['Velero', [veleroBackup(), fileCopy()]],
  ['Velero', [veleroBackup({ phase: 'PartiallyFailed' }), upload]],
  ['VolSync', [replication('restic', { lastSyncTime: time })]],
  ['K8up', [k8up('/data/data-db-0')]],
  ['Longhorn', [longhorn(time)]],
])('it finds a backup by %s', (by, objects) => {
  const { volumes, findings } = audit([...DATABASE, ...objects]);
  expect(volumes[0]!.lastBackup).toEqual({ by, time });
  expect(findings).toEqual([]);
});

test.each([
  ['another set', calling('backup /b sts/other'), ''],
  ['another namespace', calling('backup /b sts/db -n other'), ''],
  ['another program', calling('backup /b'), ''],
  [
    'a schedule without a success',
    [schedule({ args: ['backup', '/b', 'sts/db'] }, {})],
    'never succeeded',
  ],
  ['objects alone', [veleroBackup()], 'not the data'],
  ['snapshots alone', [veleroBackup({ csiVolumeSnapshotsCompleted: 1 })], 'took snapshots'],
  ['a failed copy', [veleroBackup(), fileCopy({ phase: 'Failed' })], 'not completed'],
  ['a copy in a failed backup', [veleroBackup({ phase: 'Failed' }), fileCopy()], 'phase Failed'],
  ['an expired backup', [veleroBackup({ expiration: hoursAgo(1) }), fileCopy()], 'expired'],
  ['a date in the future', [longhorn(hoursAgo(-5))], 'a clock is wrong'],
  ['an earlier PVC of that name', [veleroBackup(), fileCopy({}, 'earlier')], 'not the data'],
  ['a mirror', [replication('rsyncTLS', { lastSyncTime: time })], 'mirrors'],
  [
    'a skipped run',
    [
      replication('restic', {
        lastSyncTime: time,
        latestMoverStatus: { logs: '== Directory is empty skipping backup ===' },
      }),
    ],
    'stored nothing',
  ],
  ['another PVC', [k8up('/data/other')], ''],
  ['a backup before the PVC', [k8up('/data/data-db-0', hoursAgo(2000))], 'older than this volume'],
  ['a volume that Longhorn has not backed up', [longhorn('')], ''],
])('no backup is found with %s', (_, objects, doubt) => {
  expect(audit([...DATABASE, ...objects]).findings).toMatchObject([
    { rule: 'no-backup', severity: 'error', message: expect.stringContaining(doubt) },
  ]);
});

test('the newest backup counts, and must be within the limit', () => {
  const old = k8up('/data/data-db-0', hoursAgo(27));
  expect(audit([...DATABASE, old]).findings).toMatchObject([{ rule: 'backup-too-old' }]);
  expect(audit([...DATABASE, old, longhorn(time)]).findings).toEqual([]);
});

test.each([
  ['plugin', []],
  ['volumeSnapshot', ['no-backup']],
])("CloudNativePG's method %s, for an instance that is newer than the backup", (method, rules) => {
  const labels = { 'cnpg.io/cluster': 'pg' };
  const { findings } = audit([
    set(),
    member(0),
    claim('data-db-0', { labels, creationTimestamp: hoursAgo(1) }),
    object('postgresql.cnpg.io/v1 Cluster', 'pg'),
    object('postgresql.cnpg.io/v1 Backup', 'b', {
      spec: { cluster: { name: 'pg' }, method },
      status: { phase: 'completed', stoppedAt: time },
    }),
  ]);
  expect(findings.map(({ rule }) => rule)).toEqual(rules);
});

test('the PVC that holds the backups is in use, and needs none', () => {
  const container = {
    args: ['backup', '/backups/x/', 'sts/db'],
    volumeMounts: [{ name: 'b', mountPath: '/backups' }],
  };
  const volumes = [{ name: 'b', persistentVolumeClaim: { claimName: 'backups' } }];
  const objects = [...DATABASE, claim('backups'), schedule(container, undefined, volumes)];
  expect(audit(objects).findings).toEqual([]);
});

test('a tool that cannot be read makes the backup unknown', () => {
  const { volumes, findings, backupTools } = audit(DATABASE, { unread: ['backups.velero.io'] });
  expect(volumes[0]!.backup).toBe('unknown');
  expect(findings).toMatchObject([{ rule: 'no-backup', severity: 'warning' }]);
  expect(backupTools.unreadable).toEqual(['Velero']);
});
