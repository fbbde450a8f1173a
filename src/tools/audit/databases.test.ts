import { describe, expect, test } from 'vitest';
import { cronJob } from './applications.fixture.ts';
import { audit, claim, hoursAgo, object, buildPersistentVolume, set } from './cluster.fixture.ts';
import { exitCodeOf } from './report/report.ts';
import { viewOf } from './report/view.ts';

const PGDATA = '/var/lib/postgresql/data';

function podOf(image: string, mountPath: string, source: object) {
  const containers = [{ name: 'main', image, volumeMounts: [{ name: 'v', mountPath }] }];
  return { containers, volumes: [{ name: 'v', ...source }] };
}
const workload = (kind: string, spec: object) =>
  object(`apps/v1 ${kind}`, 'db', { spec: { template: { spec } } });
const ownedBy = (kind: string, name: string) => ({
  ownerReferences: [{ kind, name, controller: true }],
});

describe.each([
  ['StatefulSet', ownedBy('StatefulSet', 'db')],
  ['Deployment', ownedBy('ReplicaSet', 'db-5d8f7')],
])('an ephemeral volume of a %s', (kind, metadata) => {
  const auditOf = (image: string, path: string) => {
    const spec = podOf(image, path, { ephemeral: {} });
    const pod = object('v1 Pod', 'db-0', { metadata, spec });
    return audit([workload(kind, spec), pod, claim('db-0-v', ownedBy('Pod', 'db-0'))]);
  };

  test('gets the finding data-not-on-pvc if it holds the files of a database', () => {
    expect(auditOf('postgres:17', PGDATA).volumes).toMatchObject([
      { backup: 'not-found', findings: ['data-not-on-pvc'], deletedBy: ['deleting pod/db-0'] },
    ]);
  });

  test.each([
    ['redis:7', '/data'],
    ['app:1', '/data'],
    ['postgres:17', '/tmp'],
  ])('needs no backup for %s at %s', (image, path) => {
    expect(auditOf(image, path).volumes).toMatchObject([{ backup: 'not-needed', findings: [] }]);
  });
});

describe('a hostPath', () => {
  const onNode = workload(
    'Deployment',
    podOf('postgres:17', PGDATA, { hostPath: { path: '/db' } }),
  );
  const auditOf = (kind: string, image: string, path: string) =>
    audit([workload(kind, podOf(image, path, { hostPath: { path: '/mnt/db' } }))]);

  test.each([
    ['Deployment', 'postgres:17', PGDATA],
    ['DaemonSet', 'postgres:17', PGDATA],
    ['StatefulSet', 'bitnami/mysql:8.4', '/bitnami/mysql'],
    ['StatefulSet', 'minio/minio', '/data'],
  ])('is listed with a no-backup error in a %s that runs %s', (kind, image, path) => {
    const report = auditOf(kind, image, path);
    expect(report.findings).toMatchObject([{ rule: 'no-backup', severity: 'error' }]);
    expect(viewOf(report).table[1]!.join('|')).toBe(
      `shop|/mnt/db (hostPath)|${kind.toLowerCase()}/db|-|-|none found|-|the loss of its node`,
    );
  });

  test.each([
    ['DaemonSet', 'fluent/fluent-bit:3', '/data'],
    ['DaemonSet', 'hashicorp/consul:1.20', '/consul/data'],
    ['Deployment', 'redis:7', '/data'],
  ])('gets no finding in a %s that runs %s and mounts it at %s', (kind, image, path) => {
    expect(auditOf(kind, image, path)).toMatchObject({ findings: [], volumes: [] });
  });

  test.each([
    ['shop/nightly', 'pg_dump -h db', 3, 'unknown warning'],
    ['shop/nightly', 'pg_dump -h db', null, 'not-found error'],
    ['shop/nightly', 'pg_dump -h db', 100, 'not-found error'],
    ['shop/nightly', 'pg_dump -h other', 3, 'not-found error'],
    ['shop/nightly', 'mysqldump -h db', 3, 'not-found error'],
    ['wiki/nightly', 'pg_dump -h db', 3, 'not-found error'],
  ])(
    'gets the expected verdict when the CronJob %s with `%s` succeeded %s hours ago',
    (key, script, hours, result) => {
      const { volumes, findings } = audit([onNode, cronJob(key, script, { hours })]);
      expect(`${volumes[0]?.backup} ${findings[0]?.severity}`).toBe(result);
    },
  );

  test('still gets an error once its dump CronJob is gone, even if its warning was accepted', () => {
    const accepted = [{ rule: 'no-backup', severity: 'warning', reason: 'It was restored.' }];
    const dump = cronJob('shop/nightly', 'pg_dump -h db');
    expect(audit([onNode, dump], { accepted }).findings).toEqual([]);
    expect(audit([onNode], { accepted }).findings).toMatchObject([{ severity: 'error' }]);
  });

  test('is reported after a database that keeps its data on an emptyDir', () => {
    const spec = { template: { spec: podOf('postgres:17', PGDATA, { emptyDir: {} }) } };
    const { findings } = audit([onNode, object('apps/v1 Deployment', 'wiki', { spec })]);
    expect(findings.map(({ rule }) => rule)).toEqual(['data-not-on-pvc', 'no-backup']);
  });

  test('that is mounted outside the data directory does not prevent the data-not-on-pvc error', () => {
    expect(auditOf('Deployment', 'bitnami/mysql:8.4', '/etc/localtime')).toMatchObject({
      findings: [{ rule: 'data-not-on-pvc', severity: 'error' }],
      volumes: [],
    });
  });
});

describe('an inline NFS volume', () => {
  const auditOf = (image: string, nfs = {}) =>
    audit([
      workload('Deployment', podOf(image, PGDATA, { nfs: { server: 'nas', path: '/x', ...nfs } })),
    ]);

  test.each(['postgres:17', 'app:1'])(
    'that %s uses is listed with a no-backup warning',
    (image) => {
      expect(auditOf(image)).toMatchObject({
        findings: [{ rule: 'no-backup', severity: 'warning' }],
        volumes: [{ object: 'nas:/x', status: 'nfs', backup: 'unknown', findings: ['no-backup'] }],
      });
    },
  );

  test('gets no finding if it is only read', () => {
    expect(auditOf('app:1', { readOnly: true })).toMatchObject({ findings: [], volumes: [] });
  });
});

test("an operator's pods with a database on an emptyDir get one row and one finding", () => {
  const volumeMounts = [{ name: 'data', mountPath: '/var/lib/kafka/data' }];
  const image = 'quay.io/strimzi/kafka:0.45.0-kafka-3.9.0';
  const spec = {
    containers: [{ name: 'kafka', image, args: ['/opt/kafka/kafka_run.sh'], volumeMounts }],
    volumes: [{ name: 'data', emptyDir: {} }],
  };
  const metadata = ownedBy('StrimziPodSet', 'log');
  expect(
    audit(['log-0', 'log-1'].map((name) => object('v1 Pod', name, { metadata, spec }))),
  ).toMatchObject({
    findings: [{ rule: 'data-not-on-pvc', object: 'pod/log-0', severity: 'warning' }],
    volumes: [{ status: 'emptyDir', backup: 'not-found', deletedBy: ['deleting its pod'] }],
  });
});

describe('Redis with a PVC', () => {
  const OFF = ['--save', '', '--appendonly', 'no'];
  function isReported(container: object, file = '', spec = {}) {
    const volumeMounts = [
      { name: 'data', mountPath: '/data' },
      { name: 'settings', mountPath: '/etc/redis' },
    ];
    const containers = [{ name: 'main', image: 'redis:7', volumeMounts, ...container }];
    const volumes = [{ name: 'settings', configMap: { name: 'redis' } }];
    const settings = { ...object('v1 ConfigMap', 'redis'), data: { 'redis.conf': file } };
    const { findings } = audit([
      set({ template: { spec: { containers, volumes } }, ...spec }),
      settings,
    ]);
    return findings.some(({ rule }) => rule === 'persistence-off');
  }

  test.each([
    [{ args: OFF }, '', true],
    [{ args: OFF, image: 'valkey/valkey:8' }, '', true],
    [{ args: ['--appendonly', 'no', '--save', ''] }, '', true],
    [{ command: ['sh', '-c', "redis-server --save '' --appendonly no"] }, '', true],
    [{ env: [{ name: 'REDIS_ARGS', value: '--save "" --appendonly no' }] }, '', true],
    [{ args: ['--save', ''] }, '', true],
    [{ args: OFF }, 'appendonly yes\nsave 60 1', true],
    [{ args: ['/etc/redis/redis.conf'] }, 'save 60 1\r\nsave ""\r\n# appendonly yes', true],
    [{}, '', false],
    [{ args: ['--appendonly', 'no'] }, '', false],
    [{ args: ['--save', '$(SAVE)', '--appendonly', 'no'] }, '', false],
    [{ args: ['--save', '', '--save', '60 1'] }, '', false],
    [{ args: ['--save', ''] }, 'appendonly yes', false],
    [{ image: 'bitnami/redis:7' }, 'appendonly yes\nsave ""', false],
    [{ image: 'bitnami/redis:7' }, 'save ""', false],
    [{ args: ['--appendonly', 'yes'] }, 'appendonly no\nsave ""', false],
    [{ args: ['/secret/redis.conf', '--save', ''] }, '', false],
  ])(
    'with the container %j and the config file %j, is reported as not persisting its data: %s',
    (container, file, expected) => {
      expect(isReported(container, file)).toBe(expected);
    },
  );

  test('is not reported for disabled persistence once it has no PVC', () => {
    expect(isReported({ args: OFF }, '', { volumeClaimTemplates: [] })).toBe(false);
  });
});

describe('a database in a namespace', () => {
  function auditOf(label: string | undefined, { claimHours = 1, volumeHours = 1 } = {}) {
    const labels = label === undefined ? {} : { 'ordinal.dev/scratch': label };
    const volume = buildPersistentVolume('data-db-0');
    return audit([
      object('v1 Namespace', 'shop', { metadata: { namespace: undefined, labels } }),
      set({}, { creationTimestamp: hoursAgo(1) }),
      claim('data-db-0', { creationTimestamp: hoursAgo(claimHours) }),
      { ...volume, metadata: { ...volume.metadata, creationTimestamp: hoursAgo(volumeHours) } },
    ]);
  }

  test.each(['true', 'temporary'])(
    'with the scratch label %s has its no-backup finding accepted, and is still listed',
    (label) => {
      const report = auditOf(label);
      expect(report).toMatchObject({
        findings: [],
        accepted: [{ rule: 'no-backup', reason: expect.stringContaining('ordinal.dev/scratch') }],
        volumes: [{ object: 'pvc/data-db-0', backup: 'not-found' }],
      });
      expect(viewOf(report).summary).toContain('besides 1 accepted');
    },
  );

  test.each([
    [undefined, {}],
    ['false', {}],
    ['true', { claimHours: 25 }],
    ['true', { volumeHours: 25 }],
  ])('with the scratch label %s and the ages %j needs a backup', (label, ages) => {
    expect(exitCodeOf(auditOf(label, ages))).toBe(1);
  });
});
