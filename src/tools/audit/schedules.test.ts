import { describe, expect, test } from 'vitest';
import { EXCLUDE_ANNOTATION } from '../backup/plan/excluded-claims.ts';
import { STORED_CLAIMS, withStoredClaims } from '../backup/plan/stored-claims.ts';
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

function template(line: string, { volume, ...container }: Record<string, unknown> = {}) {
  const volumeMounts = volume ? [{ name: 'v', mountPath: '/b' }] : [];
  const containers = [
    { name: 'main', image: 'ordinal', args: line.split(' '), volumeMounts, ...container },
  ];
  return { spec: { containers, volumes: volume ? [{ name: 'v', ...volume }] : [] } };
}
const schedule = (pod: object, namespace = 'shop') =>
  object('batch/v1 CronJob', 'nightly', {
    metadata: { namespace },
    spec: { jobTemplate: { spec: { template: pod } } },
    status: { lastScheduleTime: hoursAgo(3), lastSuccessfulTime: hoursAgo(2) },
  });
const ownedBy = (kind: string, name: string) => ({
  ownerReferences: [{ kind, name, uid: `uid-${name}`, controller: true }],
});
const job = (pod: object, status: object = { completionTime: hoursAgo(2) }) =>
  object('batch/v1 Job', 'nightly-1', {
    metadata: ownedBy('CronJob', 'nightly'),
    spec: { template: pod },
    status: { startTime: hoursAgo(3), ...status },
  });
const mounting = (claimName: string, more = {}) => ({
  volume: { persistentVolumeClaim: { claimName, ...more } },
});
const deployment = (pod: object, metadata = {}) =>
  object('apps/v1 Deployment', 'web', { metadata, spec: { template: pod } });

describe.each(['sts/db -n shop', 'sts/db -nshop', 'ns/shop', ''])(
  '`backup s3://b %s` in another namespace',
  (subject) => {
    const objects = [...DATABASE, schedule(template(`backup s3://b ${subject}`.trim()), 'ops')];
    const rule = {
      apiGroups: [''],
      resources: ['pods', 'persistentvolumeclaims'],
      verbs: ['list', 'create'],
    };
    const [role, binding] = grant('ops', [rule]);
    const boundTo = (kind: string, name: string) => [
      role,
      { ...binding, subjects: [{ kind, name }] },
    ];

    test.each([
      ['a ClusterRole', [role, binding]],
      ['a Role beside the volume', grant('ops', [rule], 'shop')],
      ['a role of its group', boundTo('Group', 'system:serviceaccounts:ops')],
      ['a role of its user', boundTo('User', 'system:serviceaccount:ops:default')],
    ])('counts with %s', (_, roles) => {
      expect(backupVerdictOf([...objects, ...roles])).toBe('found');
    });

    test.each([
      ['no role', []],
      ['a Role in its own namespace', grant('ops', [rule], 'ops')],
      ['the role of another account', grant('other', [rule])],
      ['the role of another group', boundTo('Group', 'system:serviceaccounts:other')],
      ['a role that only reads', grant('ops', [{ ...rule, verbs: ['list'] }])],
      ['a role for some names', grant('ops', [{ ...rule, resourceNames: ['x'] }])],
    ])('does not count with %s', (_, roles) => {
      expect(backupVerdictOf([...objects, ...roles])).toMatch(/^not-found error.*no role allows/);
    });

    test('is unknown if roles cannot be read', () => {
      expect(backupVerdictOf(objects, RBAC)).toMatch(
        /^unknown warning.*unknown whether it may read/,
      );
    });
  },
);

const OF_DB = 'backup s3://b sts/db';
const OWN_NAMESPACE = { name: 'NS', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } };

test.each([
  [OF_DB, { command: ['node', '/app/ordinal.js'] }, /^found/],
  [`${OF_DB} -n $(NS)`, { env: [OWN_NAMESPACE] }, /^found/],
  [OF_DB, { command: ['echo', 'ordinal'] }, /^not-found/],
  [`${OF_DB} --help`, {}, /^not-found/],
  [`${OF_DB} -nother`, {}, /^not-found/],
  [OF_DB, { restartPolicy: 'Always' }, /^not-found/],
  [`${OF_DB} --context prod`, {}, /^unknown warning.*another cluster/],
  [OF_DB, { env: [{ name: 'KUBECONFIG', value: '/k' }] }, /^unknown warning.*another cluster/],
  ['backup /b sts/db', {}, /^not-found.*deleted with its pod/],
  ['backup /b sts/db', { volume: { emptyDir: {} } }, /^not-found.*deleted with its pod/],
  ['backup $(TO) sts/db', {}, /^unknown warning.*value is unknown/],
  ['backup /b sts/db', mounting('data-db-0'), /^not-found error.*this same PVC/],
  ['backup /b sts/db', mounting('gone'), /^not-found.*deleted after/],
  ['backup ./x sts/db', { workingDir: '/b', volume: { nfs: { server: 'nas' } } }, /^found/],
])(
  'audit gives the expected backup verdict for a CronJob that runs `%s` with %j',
  (line, container, expected) => {
    expect(backupVerdictOf([...DATABASE, schedule(template(line, container))])).toMatch(expected);
  },
);

describe('a schedule that writes to a PVC', () => {
  const nightly = schedule(template('backup /b/x/ sts/db', mounting('backups')));
  const onNode = (node: string) => {
    const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }];
    return { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } };
  };
  const hostPath = { hostPath: { path: '/x' } };
  const nfs = (server: string) => ({ nfs: { server } });
  const withoutVolumes = [set(), member(0), claim('data-db-0'), claim('backups'), nightly];
  const all = [
    ...withoutVolumes,
    buildPersistentVolume('data-db-0'),
    buildPersistentVolume('backups'),
  ];

  test.each([
    ['the same node', onNode('a'), onNode('a'), /^not-found error.*on node a like this volume/],
    ['another node', onNode('a'), onNode('b'), /^found/],
    ['network storage', onNode('a'), {}, /^found/],
    ["the node of the member's hostPath", hostPath, onNode('node-0'), /^not-found/],
    ['a hostPath of some node', onNode('a'), hostPath, /^unknown warning.*may be on the same node/],
    ['the same file server', nfs('nas'), nfs('nas'), /^not-found.*file server nas/],
    ['another file server', nfs('nas'), nfs('far'), /^found/],
  ])(
    'gets the expected backup verdict when its backups are on %s',
    (_, data, backups, expected) => {
      const volumes = [
        buildPersistentVolume('data-db-0', data),
        buildPersistentVolume('backups', backups),
      ];
      expect(backupVerdictOf([...withoutVolumes, ...volumes])).toMatch(expected);
    },
  );

  test('is unknown without PersistentVolumes, unless the PVCs were created for different nodes', () => {
    const on = (name: string, node: string) =>
      claim(name, { annotations: { 'volume.kubernetes.io/selected-node': node } });
    const writingTo = (node: string) =>
      backupVerdictOf(
        [set(), on('data-db-0', 'a'), on('backups', node), nightly],
        ['persistentvolumes'],
      );
    expect(writingTo('a')).toMatch(/^unknown warning.*same disks/);
    expect(writingTo('b')).toBe('found');
  });

  test('has no backups once that PVC was recreated', () => {
    const recreated = claim('backups', { creationTimestamp: hoursAgo(1) });
    expect(backupVerdictOf([...DATABASE, recreated, nightly])).toMatch(/^not-found.*deleted after/);
  });

  const pod = (line: string) => object('v1 Pod', 'p', template(line, mounting('backups')));
  test.each([
    ['nothing else', [], /^not-needed/],
    ['the check of its age', [pod('backup list /b')], /^not-needed/],
    [
      'a reader',
      [deployment(template('serve', mounting('backups', { readOnly: true })))],
      /^not-needed/,
    ],
    [
      'a Deployment',
      [deployment(template('serve', mounting('backups')))],
      /^not-found error.*data of deployment\/web/,
    ],
    ['a pod', [pod('serve')], /^not-found error.*data of pod\/p/],
  ])(
    'exempts that PVC from backups only if no application uses it (mounted by %s)',
    (_, users, expected) => {
      expect(backupVerdictOf([...all, ...users], [], 'backups')).toMatch(expected);
    },
  );

  test('does not exempt that PVC from backups if the workloads that might use it cannot be read', () => {
    expect(backupVerdictOf(all, ['deployments.apps'], 'backups')).toMatch(/^unknown warning/);
  });
});

describe('a schedule whose run took from 3 to 2 hours ago', () => {
  const db = template(OF_DB);
  const other = template('backup s3://b sts/other');
  const changed = (pod: object, hours: number) =>
    withFieldsEditedHoursAgo(schedule(pod), { 'spec.jobTemplate': hours });

  test.each([
    [
      'its Job backed up another set',
      [changed(db, 1), job(other)],
      /^not-found error.*since it was changed/,
    ],
    ['only a failed Job has the new set', [changed(db, 1), job(other), job(db, {})], /^not-found/],
    ['its Job backed up this set', [changed(db, 1), job(db)], /^found/],
    ['it has moved on to another set', [changed(other, 1), job(db)], /^found/],
    ['it was changed before, and has no Job', [changed(db, 4)], /^found/],
    ['it was changed during it, and has no Job', [changed(db, 2.5)], /^unknown warning.*changed/],
    [
      'it was only suspended',
      [withFieldsEditedHoursAgo(schedule(db), { 'spec.jobTemplate': 9, 'spec.suspend': 1 })],
      /^found/,
    ],
  ])('gets the expected backup verdict if %s', (_, objects, expected) => {
    expect(backupVerdictOf([...DATABASE, ...objects])).toMatch(expected);
  });

  test.each([[[]], [[job(db)]]])(
    'does not cover a PVC that was recreated during the run',
    (jobs) => {
      const recreated = claim('data-db-0', { creationTimestamp: hoursAgo(2.5) });
      expect(backupVerdictOf([set(), recreated, schedule(db), ...jobs])).toMatch(
        /older than this volume/,
      );
    },
  );

  const serving = (name: string) => template('serve', mounting(name));
  const revision = (name: string, hours: number) =>
    object('apps/v1 ReplicaSet', `web-${hours}`, {
      metadata: { ...ownedBy('Deployment', 'web'), creationTimestamp: hoursAgo(hours) },
      spec: { template: serving(name) },
    });
  const web = (metadata = {}) => deployment(serving('files'), metadata);
  const updated = withFieldsEditedHoursAgo(web(), { 'spec.template.spec.volumes': 1 });
  const ofRelease = (namespace: string) =>
    web({
      annotations: {
        'meta.helm.sh/release-name': 'r',
        'meta.helm.sh/release-namespace': namespace,
      },
    });

  test.each([
    ['is unchanged', 'deploy/web', [web()], /^found/],
    [
      'got another image since',
      'deploy/web',
      [updated, revision('files', 9), revision('files', 1)],
      /^found/,
    ],
    [
      'got this PVC since',
      'deploy/web',
      [updated, revision('old', 9), revision('files', 1)],
      /^unknown warning.*had this PVC/,
    ],
    ['was recreated since', 'deploy/web', [web({ creationTimestamp: hoursAgo(1) })], /^unknown/],
    ['is of that release', 'release/r', [ofRelease('shop')], /^found/],
    ['is of a release elsewhere', 'release/r', [ofRelease('other')], /^not-found/],
    ["is of an operator's object", 'wiki/w', [web(ownedBy('Wiki', 'w'))], /^not-found/],
  ])(
    'gets the expected backup verdict for a Deployment that %s',
    (_, subject, objects, expected) => {
      const nightly = schedule(template(`backup s3://b ${subject}`));
      expect(backupVerdictOf([claim('files'), nightly, ...objects], [], 'files')).toMatch(expected);
    },
  );
});

const advice = (objects: Parameters<typeof audit>[0]) =>
  audit(objects).findings.map(({ severity, rule, object: name, steps }) =>
    [`${severity} ${rule} ${name}`, ...steps.flatMap(({ commands }) => commands)].join('; '),
  );
const toBucket = schedule(template(OF_DB));
const another = (cronJob: typeof toBucket) => ({
  ...cronJob,
  metadata: { ...cronJob.metadata, name: 'other', uid: 'uid-other' },
});

describe('backups on a PVC beside the data', () => {
  const RETAIN = { persistentVolumeReclaimPolicy: 'Retain' };
  const objects = (data = {}, backups = {}) => [
    set(),
    claim('data-db-0'),
    claim('backups'),
    buildPersistentVolume('data-db-0', data),
    buildPersistentVolume('backups', backups),
    schedule(template('backup /b sts/db', mounting('backups'))),
  ];

  test('count as backups, with a warning that advises retaining their volume', () => {
    expect(backupVerdictOf(objects())).toBe('found');
    expect(advice(objects())).toEqual([
      'warning backup-beside-data persistentvolumeclaim/backups; kubectl patch pv/pv-backups -p {"spec":{"persistentVolumeReclaimPolicy":"Retain"}}',
    ]);
  });

  test.each([
    ['their volume is retained', objects({}, RETAIN)],
    ['the data is retained', objects(RETAIN)],
    ['a bucket has a backup too', [...objects(), another(toBucket)]],
  ])('are no risk if %s', (_, all) => {
    expect(advice(all)).toEqual([]);
  });
});

test('a suspended backup CronJob with a recent backup gets a warning, unless another CronJob covers the PVC', () => {
  const spec = { jobTemplate: { spec: { template: template(OF_DB) } }, suspend: true };
  const objects = [...DATABASE, { ...toBucket, spec }];
  expect(advice(objects)).toEqual([
    'warning backup-suspended persistentvolumeclaim/data-db-0; kubectl patch cronjob/nightly -p {"spec":{"suspend":false}} -n shop',
  ]);
  expect(advice([...objects, another(toBucket)])).toEqual([]);
});

test('the advice for a schedule that has never run is to run it, if it may read the volume', () => {
  const unrun = (cronJob: typeof toBucket) => [...DATABASE, { ...cronJob, status: {} }];
  expect(advice(unrun(toBucket)).join()).toMatch(
    /^error no-backup .*create job (nightly-\w+) --from=cronjob\/nightly -n shop; kubectl logs job\/\1 /,
  );
  const foreign = audit(unrun(schedule(template(`${OF_DB} -n shop`), 'ops')));
  expect(foreign.findings[0]!.fix).toMatch(/--image IMAGE.*IMAGE is .*ordinal image controller/);
});

test.each([
  ['backup --all-namespaces s3://b', true],
  ['backup -A -o json s3://b', true],
  ['backup --namespace=shop --keep-within 30d s3://b sts/db', true],
  ['backup list s3://b', false],
  ['backup verify s3://b sts/db', false],
  ['backup prune s3://b --keep 3', false],
  ['restore s3://b sts/db', false],
])('audit decides whether the command `%s` takes a backup: %s', (line, isBackup) => {
  expect(backupVerdictOf([...DATABASE, schedule(template(line))])).toMatch(
    isBackup ? /^found/ : /^not-found/,
  );
});

test('a schedule that records what it has stored counts for those PVCs only, even if it has failed', () => {
  const line = 'backup restic:s3:host/bucket -A --cronjob=nightly';
  const cronJob = schedule(template(line));
  const uid = claim('data-db-0').metadata.uid ?? '';
  const recording = (uids: string[], status: object) => {
    const seconds = Date.parse(hoursAgo(3)) / 1000;
    const annotations = { [STORED_CLAIMS]: withStoredClaims(cronJob, { uids, seconds }) };
    return { ...cronJob, metadata: { ...cronJob.metadata, annotations }, status };
  };
  expect(backupVerdictOf([...DATABASE, recording([uid], {})])).toBe('found');
  const success = { lastSuccessfulTime: hoursAgo(2) };
  expect(backupVerdictOf([...DATABASE, recording(['other'], success)])).toMatch(
    /^not-found.*has stored it/,
  );
});

test('no schedule counts for an excluded PVC', () => {
  const excluded = claim('data-db-0', { annotations: { [EXCLUDE_ANNOTATION]: 'true' } });
  const objects = [
    set(),
    member(0),
    excluded,
    buildPersistentVolume('data-db-0'),
    schedule(template(OF_DB)),
  ];
  expect(backupVerdictOf(objects)).toMatch(/^not-found.*keeps it out/);
});

test.each([
  ['restic backup /b', 'nas', '/volumes/', /^unknown warning.*NFS share/],
  ['restic backup /b', 'nas', '/vol', /^not-found error/],
  ['restic backup /b', 'far', '/volumes', /^not-found error/],
  ['mysqldump -r /b/backup', 'nas', '/volumes', /^not-found error/],
])(
  'a CronJob that runs %s on %s:%s is judged as a backup of nas:/volumes/db',
  (line, server, path, expected) => {
    const containers = [
      {
        name: 'c',
        image: line.split(' ')[0],
        args: line.split(' ').slice(1),
        volumeMounts: [{ name: 'v', mountPath: '/b' }],
      },
    ];
    const pod = { containers, volumes: [{ name: 'v', nfs: { server, path } }] };
    const cronJob = {
      ...set(),
      apiVersion: 'batch/v1',
      kind: 'CronJob',
      spec: { schedule: '0 3 * * *', jobTemplate: { spec: { template: { spec: pod } } } },
      status: { lastSuccessfulTime: hoursAgo(1) },
    };
    const volume = buildPersistentVolume('data-db-0', {
      nfs: { server: 'nas', path: '/volumes/db' },
    });
    expect(backupVerdictOf([set(), member(0), claim('data-db-0'), volume, cronJob])).toMatch(
      expected,
    );
  },
);
