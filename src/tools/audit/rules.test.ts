import { expect, test } from 'vitest';
import {
  audit,
  claim,
  DATABASE,
  hoursAgo,
  member,
  object,
  buildPersistentVolume,
  set,
} from './cluster.fixture.ts';
import { auditMarkdown, auditSarif } from './report/formats.ts';
import { exitCodeOf } from './report/report.ts';
import { viewOf } from './report/view.ts';

const accepted = [{ rule: 'no-backup', reason: 'a test' }];
const found = (objects: Parameters<typeof audit>[0], options = {}) =>
  audit(objects, { accepted, ...options }).findings;
const RETAIN = { persistentVolumeReclaimPolicy: 'Retain' };
const OF_HELM = { 'meta.helm.sh/release-name': 'db' };
const KEPT = { ...OF_HELM, 'helm.sh/resource-policy': 'keep' };
const OF_ARGO = { 'argocd.argoproj.io/tracking-id': 'db:x' };

test.each([
  [{}, {}, ['deleting the PVC']],
  [{ annotations: OF_HELM }, {}, ['helm uninstall']],
  [{ annotations: OF_HELM }, RETAIN, []],
  [{ annotations: KEPT }, {}, ['deleting the PVC']],
  [
    {
      annotations: KEPT,
      managedFields: [
        { manager: 'kubectl-annotate', fieldsV1: { 'f:helm.sh/resource-policy': {} } },
      ],
    },
    {},
    ['helm uninstall'],
  ],
  [{ annotations: { ...OF_ARGO, 'helm.sh/resource-policy': 'keep' } }, {}, ['a prune by Argo CD']],
  [
    { annotations: { ...OF_ARGO, 'argocd.argoproj.io/sync-options': 'Prune=false' } },
    {},
    ['deleting its Application'],
  ],
  [{ labels: { 'kustomize.toolkit.fluxcd.io/name': 'db' } }, {}, ['a prune by Flux']],
  [
    { ownerReferences: [{ apiVersion: 'example.com/v1', kind: 'Cluster', name: 'pg' }] },
    {},
    ['deleting cluster/pg'],
  ],
  [{}, { ...RETAIN, ...affinity('kubernetes.io/hostname') }, ['the loss of node a']],
  [{}, { ...RETAIN, ...affinity('topology.kubernetes.io/zone') }, []],
])(
  'audit lists the actions that would delete a PVC with %j on a volume with %j',
  (metadata, spec, expected) => {
    const { volumes } = audit([claim('files', metadata), buildPersistentVolume('files', spec)]);
    expect(volumes[0]!.deletedBy).toEqual(expected);
  },
);

function affinity(key: string) {
  const matchExpressions = [{ key, operator: 'In', values: ['a'] }];
  return { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } };
}

test("a set's PVCs are deleted only through its retention policy", () => {
  const deleters = (persistentVolumeClaimRetentionPolicy: object) =>
    audit([
      set({ persistentVolumeClaimRetentionPolicy }, { annotations: OF_HELM }),
      claim('data-db-0', { annotations: OF_HELM }),
    ]).volumes[0]!.deletedBy;
  expect(deleters({})).toEqual([]);
  expect(deleters({ whenScaled: 'Delete' })).toEqual(['a scale-down']);
  expect(deleters({ whenDeleted: 'Delete' })).toEqual([
    'helm uninstall',
    'deleting statefulset/db',
  ]);
});

test('a terminating PVC that a pod still uses is the first finding, and the advice retains its volume', () => {
  const deleted = claim('data-db-0', { deletionTimestamp: hoursAgo(1) });
  const { findings, volumes } = audit([
    claim('a'),
    set(),
    member(0),
    deleted,
    buildPersistentVolume('data-db-0'),
  ]);
  expect(findings[0]!.rule).toBe('pvc-terminating');
  expect(findings[0]!.steps[0]!.commands[0]).toMatch(/patch pv\/pv-data-db-0 .*Retain/);
  expect(volumes[0]).toMatchObject({ object: 'pvc/data-db-0', status: 'Terminating' });
});

test('a PVC is unused after a scale-down, but not in a stopped set or if pods are unknown', () => {
  const left = claim('data-db-1');
  expect(found([...DATABASE, left])).toMatchObject([
    { rule: 'pvc-unused', message: expect.stringMatching(/1\S* ?Gi.*removed member/) },
  ]);
  expect(found([set({ replicas: 0 }), left])).toEqual([]);
  expect(found([left], { unread: ['pods'] })).toEqual([]);
});

test('a Released volume is listed with volume-released, and the advice is to run ordinal reassign', () => {
  const { findings, volumes } = audit([buildPersistentVolume('old', RETAIN, 'Released')]);
  expect(findings[0]!.steps[0]!.commands).toEqual(['ordinal reassign pv/pv-old --to old -n shop']);
  expect(volumes).toMatchObject([{ object: 'pv/pv-old', findings: ['volume-released'] }]);
});

test.each([
  [{ usedBytes: 84, availableBytes: 16 }, []],
  [{ usedBytes: 85, availableBytes: 15 }, ['warning 85% of its bytes are used.']],
  [
    { usedBytes: 1, availableBytes: 99, inodesUsed: 97, inodesFree: 3 },
    ['error 97% of its inodes are used.'],
  ],
  [
    { capacityBytes: 1e12, usedBytes: 9e11, availableBytes: 1e11 },
    ['warning It shares a file system with other data, and 90% of the bytes there are used.'],
  ],
])(
  'a volume with the usage %j gets the expected findings about how full it is',
  (usage, expected) => {
    const findings = found(DATABASE, { usage: { 'shop/data-db-0': usage } });
    expect(findings.map(({ severity, message }) => `${severity} ${message}`)).toEqual(expected);
  },
);

test('members-on-one-node is reported if all members share a node, but not if they run on two', () => {
  expect(found([set({ replicas: 2 }), member(0, 'a'), member(1, 'a')])).toMatchObject([
    { rule: 'members-on-one-node', object: 'statefulset/db' },
  ]);
  expect(found([set({ replicas: 3 }), member(0, 'a'), member(1, 'a'), member(2, 'b')])).toEqual([]);
});

test('the advice for members on one node is to add nodes if there are too few, and otherwise podAntiAffinity', () => {
  const members = [set({ replicas: 2 }), member(0, 'a'), member(1, 'a'), object('v1 Node', 'a')];
  expect(found(members)[0]?.fix).toContain('Add nodes');
  expect(found([...members, object('v1 Node', 'b')])[0]?.fix).toContain('podAntiAffinity');
});

test('the advice for a terminating PVC that an orphaned pod holds is to delete that pod', () => {
  const orphan = { ...member(0), metadata: { name: 'db-0', namespace: 'shop' } };
  const [finding] = found([
    orphan,
    claim('data-db-0', { deletionTimestamp: '2026-06-10T11:00:00Z' }),
  ]);
  expect(finding?.fix).toContain('kubectl delete pod db-0 -n shop');
});

test('audit also reports lint findings such as eviction-blocked', () => {
  const budget = object('policy/v1 PodDisruptionBudget', 'db', {
    spec: { minAvailable: 1, selector: { matchLabels: { app: 'db' } } },
  });
  expect(found([...DATABASE, budget])).toMatchObject([{ rule: 'eviction-blocked' }]);
});

test('a finding can be accepted by an entry for the set in its namespace, or by an annotation', () => {
  const open = (entry: object) =>
    audit(DATABASE, { accepted: [{ ...accepted[0]!, ...entry }] }).findings.length;
  expect(open({ object: 'sts/db', namespace: 'shop' })).toBe(0);
  expect(open({ object: 'sts/db', namespace: 'other' })).toBe(1);
  const annotations = { 'lint.ordinal.dev/accept-no-backup': 'a cache' };
  expect(audit([set({}, { annotations }), claim('data-db-0')]).accepted).toMatchObject([
    { reason: 'a cache' },
  ]);
});

test('an audit that could not read a resource is incomplete, and exits with 2', () => {
  const report = audit(DATABASE, { accepted, unread: ['persistentvolumes'] });
  expect(exitCodeOf(report)).toBe(2);
  expect(viewOf(report).summary).toMatch(/^The result is incomplete/);
  expect(JSON.parse(auditSarif(report)).runs[0].invocations[0].executionSuccessful).toBe(false);
});

test('repeated findings are grouped, and a long list of healthy volumes is cut to fit a screen', () => {
  const objects = [
    set({ replicas: 100 }),
    ...Array.from({ length: 100 }, (_, n) => claim(`data-db-${n}`)),
  ];
  const limits = { rows: 40, soundRows: 15, groupsOfRule: 5, hint: '' };
  expect(viewOf(audit(objects), limits).groups).toMatchObject([
    { rule: 'no-backup', objects: expect.stringContaining('and 97 more in shop') },
  ]);
  const sound = viewOf(audit(objects, { accepted }), limits);
  expect(sound.table).toHaveLength(16);
  expect(auditMarkdown(sound)).toContain('Not shown: 85 more volumes');
});
