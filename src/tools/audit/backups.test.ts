import { describe, expect, test } from 'vitest';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import {
  audit,
  claim,
  DATABASE,
  withFieldsEditedHoursAgo,
  grant,
  hoursAgo,
  member,
  object,
  buildPersistentVolume,
  RBAC,
  set,
  backupVerdictOf,
} from './cluster.fixture.ts';

const time = hoursAgo(2);

function schedule(container: object, status: object = { lastSuccessfulTime: time }) {
  const spec = { containers: [{ name: 'backup', image: 'tools', ...container }] };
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
  object('longhorn.io/v1beta2 Volume', 'pv-data-db-0', {
    metadata: { namespace: 'longhorn-system' },
    status: { lastBackupAt },
  });

test.each([
  ["Ordinal's schedules", calling('backup s3://b/p sts/db --namespace=shop')],
  ["Ordinal's schedules", calling('backup --keep 3 --without-snapshots s3://b ns/shop')],
  ["Ordinal's schedules", calling('backup s3://b', 'ordinal:1')],
  [
    "Ordinal's schedules",
    [schedule({ args: ['backup', 's3://b', '$(SET)'], env: [{ name: 'SET', value: 'sts/db' }] })],
  ],
  ['Velero', [veleroBackup(), fileCopy()]],
  ['Velero', [veleroBackup({ phase: 'PartiallyFailed' }), upload]],
  ['VolSync', [replication('restic', { lastSyncTime: time })]],
  ['K8up', [k8up('/data/data-db-0')]],
  ['Longhorn', [longhorn(time)]],
])('audit finds a backup that was taken by %s', (by, objects) => {
  const { volumes, findings } = audit([...DATABASE, ...objects]);
  expect(volumes[0]!.lastBackup).toEqual({ by, time });
  expect(findings).toEqual([]);
});

test.each([
  ['another set', calling('backup s3://b sts/other'), ''],
  ['another namespace', calling('backup s3://b sts/db -n other'), ''],
  ['another program', calling('backup s3://b'), ''],
  [
    'a schedule without a success',
    [schedule({ args: ['backup', 's3://b', 'sts/db'] }, {})],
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

test('backup-too-old is reported only if the newest backup of any tool exceeds the maximum age', () => {
  const old = k8up('/data/data-db-0', hoursAgo(27));
  expect(audit([...DATABASE, old]).findings).toMatchObject([{ rule: 'backup-too-old' }]);
  expect(audit([...DATABASE, old, longhorn(time)]).findings).toEqual([]);
});

test.each([
  ['plugin', []],
  ['volumeSnapshot', ['no-backup']],
])(
  "a CloudNativePG backup with the method %s covers a newer instance's PVC, unless it is a volume snapshot",
  (method, rules) => {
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
  },
);

test('the backup verdict is unknown if the objects of a backup tool cannot be read', () => {
  const { volumes, findings, backupTools } = audit(DATABASE, { unread: ['backups.velero.io'] });
  expect(volumes[0]!.backup).toBe('unknown');
  expect(findings).toMatchObject([{ rule: 'no-backup', severity: 'warning' }]);
  expect(backupTools.unreadable).toEqual(['Velero']);
});

const moved = (one: KubernetesObject, namespace: string) => ({
  ...one,
  metadata: { ...one.metadata, namespace },
});
const changed = (one: KubernetesObject & { spec?: object }, fields: object) => ({
  ...one,
  spec: { ...one.spec, ...fields },
});
const ALL = { apiGroups: ['*'], resources: ['*'], verbs: ['*'] };

describe.each([
  ['Velero', [veleroBackup(), fileCopy()]],
  ['Longhorn', [longhorn(time)]],
])('the backup objects of %s', (_, usual) => {
  const elsewhere = usual.map((one) => moved(one, 'tools'));
  const controller = grant('tools', [ALL]);

  test.each([
    ['without permissions', [], 'not-found error'],
    ['with those of a controller', controller, 'found'],
    ['with all in that namespace only', grant('tools', [ALL], 'tools'), 'not-found error'],
    ['with those of a monitor', grant('tools', [{ ...ALL, verbs: ['list'] }]), 'not-found error'],
  ])(
    'count in another namespace only if RBAC shows that their controller runs there: %s',
    (_name, roles, expected) => {
      expect(backupVerdictOf([...DATABASE, ...elsewhere, ...roles])).toMatch(
        new RegExp(`^${expected}`),
      );
    },
  );

  test('count only in the usual namespace if roles cannot be read', () => {
    expect(backupVerdictOf([...DATABASE, ...elsewhere], RBAC)).toMatch(
      /^unknown warning.* runs there/,
    );
    expect(backupVerdictOf([...DATABASE, ...elsewhere, ...usual], RBAC)).toBe('found');
  });

  test('do not count in the usual namespace if the controller is elsewhere', () => {
    const other = { ...elsewhere[0]!, status: {} };
    expect(backupVerdictOf([...DATABASE, ...usual, other, ...controller])).toMatch(/^not-found/);
  });
});

test.each([
  ['driver.longhorn.io', 'pv-data-db-0', 'found'],
  ['driver.longhorn.io', 'another', 'not-found'],
  ['ebs.csi.aws.com', 'pv-data-db-0', 'not-found'],
])(
  'a Longhorn backup is matched to a PV by CSI driver (%s) and volume handle (%s): %s',
  (driver, volumeHandle, expected) => {
    const volume = buildPersistentVolume('data-db-0', { csi: { driver, volumeHandle } });
    expect(audit([set(), claim('data-db-0'), volume, longhorn(time)]).volumes[0]!.backup).toBe(
      expected,
    );
  },
);

describe('a ReplicationSource whose run took from 3 to 2 hours ago', () => {
  const source = replication('restic', { lastSyncTime: time, lastSyncDuration: '1h0m0.25s' });

  test.each([
    ['its PVC was set before', withFieldsEditedHoursAgo(source, { 'spec.sourcePVC': 3 }), /^found/],
    [
      'another field was set later',
      withFieldsEditedHoursAgo(source, { 'spec.sourcePVC': 9, 'spec.paused': 1 }),
      /^found/,
    ],
    [
      'its PVC was set later',
      withFieldsEditedHoursAgo(source, { 'spec.sourcePVC': 1 }),
      /^unknown warning.*changed/,
    ],
    [
      'its PVC was set during it',
      withFieldsEditedHoursAgo(source, { 'spec.sourcePVC': 2.5 }),
      /^unknown warning/,
    ],
    ['an edit has left no record', withFieldsEditedHoursAgo(source, {}), /^unknown warning/],
    [
      'it got its repository later',
      withFieldsEditedHoursAgo(changed(source, { restic: { repository: 'r' } }), {
        'spec.sourcePVC': 9,
        'spec.restic.repository': 1,
      }),
      /^unknown warning/,
    ],
    ['it is external', changed(source, { external: {} }), /^unknown warning.*external/],
  ])('gets the expected backup verdict if %s', (_, one, expected) => {
    expect(backupVerdictOf([...DATABASE, one])).toMatch(expected);
  });

  test('does not cover a PVC that was recreated during the run', () => {
    const recreated = claim('data-db-0', { creationTimestamp: hoursAgo(2.5) });
    expect(backupVerdictOf([set(), recreated, source])).toMatch(
      /^not-found.*older than this volume/,
    );
  });
});

test('a backup does not cover a PVC whose volume is newer than the backup', () => {
  const volume = buildPersistentVolume('data-db-0');
  volume.metadata.creationTimestamp = hoursAgo(1);
  const objects = [set(), claim('data-db-0'), volume, ...calling('backup s3://b ns/shop')];
  expect(backupVerdictOf(objects)).toMatch(/^not-found.*older than this volume/);
});

test('a K8up repository in a local directory gets a warning, because it may be on the same disks as the data', () => {
  const stored = (repository: string) =>
    backupVerdictOf([...DATABASE, changed(k8up('/data/data-db-0'), { repository })]);
  expect(stored('/backups')).toMatch(/^unknown warning.*folder/);
  expect(stored('s3:https://s3.example.com/b')).toBe('found');
});

test('a CloudNativePG Backup does not count for a detached PVC, or for another Cluster', () => {
  const labels = { 'cnpg.io/cluster': 'pg' };
  const backup = object('postgresql.cnpg.io/v1 Backup', 'b', {
    spec: { cluster: { name: 'pg' } },
    status: { phase: 'completed', startedAt: time },
  });
  const detached = claim('data-db-0', { labels, annotations: { 'cnpg.io/pvcStatus': 'detached' } });
  expect(backupVerdictOf([set(), detached, backup])).toMatch(/^not-found.*detached/);
  const attached = [set(), claim('data-db-0', { labels })];
  expect(backupVerdictOf([...attached, backup])).toBe('found');
  expect(
    backupVerdictOf([...attached, withFieldsEditedHoursAgo(backup, { 'spec.cluster': 1 })]),
  ).toMatch(/^unknown/);
});

test('a PVC that VolSync has restored needs a backup once an application runs on it', () => {
  const restored = claim('data-db-0', {
    ownerReferences: [{ kind: 'ReplicationDestination', name: 'r' }],
  });
  expect(backupVerdictOf([restored])).toBe('not-needed');
  expect(backupVerdictOf([restored, set()])).toMatch(/^not-found error/);
});
