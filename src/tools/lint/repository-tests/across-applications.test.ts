import { expect, test } from 'vitest';
import {
  argo,
  parentWithChildren,
  helmRelease,
  kustomization,
  newFindings,
  verdicts,
} from '../applications.fixture.ts';
import { lintApplications } from '../lint-applications.ts';
import {
  annotated,
  claim,
  deployment,
  mountAt,
  object,
  secret,
  secretAs,
  set,
  clusterScopedObject,
  workload,
} from '../manifests.fixture.ts';
import type { RenderedApplication } from '../plan/repository/rendered-application.ts';

const data = claim('data');
const DELETED = ['error pvc-deleted persistentvolumeclaim/data'];
const context = (application: RenderedApplication) => ({ ...application, isContext: true });
const plain = (id: string, objects: RenderedApplication['objects']): RenderedApplication => ({
  id,
  name: id,
  deployer: 'kubectl',
  objects,
});

function mounting(claimName: string) {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName } }];
  return deployment('web', { pod: { volumes }, spec: { strategy: { type: 'Recreate' } } });
}

test('moving a PVC between two applications is an error, because the old one may prune it first', () => {
  const found = newFindings(
    [kustomization('a', [data]), kustomization('b', [])],
    [kustomization('a', []), kustomization('b', [data])],
  );
  expect(found).toMatchObject([
    {
      severity: 'error',
      application: 'a',
      message: expect.stringMatching(/moves to the Kustomization b/),
    },
  ]);
});

test('removing a PVC that another application also declares gives a warning, not an error', () => {
  const other = context(kustomization('b', [data]));
  expect(verdicts([kustomization('a', [data]), other], [kustomization('a', []), other])).toEqual([
    'warning pvc-deleted persistentvolumeclaim/data',
  ]);
});

test('renaming a plain folder gives no finding, but a PVC removed from one overlay is still reported', () => {
  expect(verdicts([plain('old', [data])], [plain('new', [data])])).toEqual([]);
  const prod = plain('prod', [data]);
  expect(verdicts([plain('test', [data]), prod], [plain('test', []), prod])).toEqual(DELETED);
  const shared = claim('data', { accessModes: ['ReadWriteMany'] });
  for (const order of [0, 1]) {
    const next = [prod].toSpliced(order, 0, plain('test', [shared]));
    expect(newFindings([plain('test', [data]), prod], next)).toMatchObject([
      { rule: 'upgrade-rejected', application: 'test' },
    ]);
  }
});

test('a removed PVC is not treated as moved if an application in another cluster gains the same PVC', () => {
  const inCluster = (cluster: string, objects: (typeof data)[]) => ({
    ...kustomization('db', objects),
    id: cluster,
    cluster,
  });
  const [found] = newFindings(
    [inCluster('a', [data]), inCluster('b', [])],
    [inCluster('a', []), inCluster('b', [data])],
  );
  expect(found?.message).toMatch(/^This PVC leaves/);
});

test("pointing a chart's existingClaim at a new PVC outside the chart gives data-left-behind", () => {
  const version = (name: string, claims: string[]) =>
    parentWithChildren(
      kustomization(
        'app',
        claims.map((other) => claim(other)),
      ),
      helmRelease('web', [mounting(name)]),
    );
  expect(newFindings(version('data', ['data']), version('files', ['data', 'files']))).toMatchObject(
    [
      {
        severity: 'error',
        rule: 'data-left-behind',
        application: 'web',
        fix: expect.stringMatching(/existingClaim/),
      },
    ],
  );
});

test('the set of a renamed application is compared with its predecessor', () => {
  const postgres = (name: string, tag: number) => [
    argo(name, [
      set(name, {
        container: { image: `postgres:${tag}`, ...mountAt('/var/lib/postgresql/data') },
      }),
    ]),
  ];
  expect(verdicts(postgres('db', 16), postgres('store', 17))).toEqual([
    'error data-left-behind statefulset/store',
    'error major-version statefulset/store',
  ]);
});

test('deleting a Namespace is reported as deleting the PVCs of unchanged applications in it', () => {
  const other = context(
    helmRelease('db', [annotated(data, { 'helm.sh/resource-policy': 'keep' })]),
  );
  const old = kustomization('namespaces', [clusterScopedObject('v1 Namespace', 'shop')]);
  expect(verdicts([old, other], [kustomization('namespaces', []), other])).toEqual([
    ...DELETED,
    'error namespace-deleted namespace/shop',
  ]);
  expect(verdicts([old], [kustomization('namespaces', [])])).toEqual([
    'error namespace-deleted namespace/shop',
  ]);
});

test('removing an application without data together with its Namespace gives only a warning', () => {
  const web = deployment('web', { pod: { volumes: [] } });
  expect(
    verdicts([kustomization('web', [clusterScopedObject('v1 Namespace', 'shop'), web])], []),
  ).toEqual(['warning namespace-deleted namespace/shop']);
});

test('removing a PVC whose PersistentVolume is retained gives a warning instead of an error', () => {
  const removing = (spec: object) => {
    const volume = { ...clusterScopedObject('v1 PersistentVolume', 'nas'), spec };
    return verdicts([kustomization('db', [volume, claim('data', { volumeName: 'nas' })])], []);
  };
  expect(removing({})).toEqual(['warning pvc-deleted persistentvolumeclaim/data']);
  expect(removing({ persistentVolumeReclaimPolicy: 'Delete' })).toEqual(DELETED);
});

test.for([
  ['Retain', 'Delete'],
  ['Delete', 'Retain'],
])(
  "a removed PVC whose volume's reclaim policy changes from %s to %s may lose its data",
  ([from, to]) => {
    const volume = (persistentVolumeReclaimPolicy?: string) => ({
      ...clusterScopedObject('v1 PersistentVolume', 'nas'),
      spec: { persistentVolumeReclaimPolicy },
    });
    const previous = [kustomization('db', [volume(from), claim('data', { volumeName: 'nas' })])];
    expect(verdicts(previous, [kustomization('db', [volume(to)])])).toEqual(DELETED);
  },
);

test('an unchanged application gets no findings of its own, and is not counted', () => {
  const both = [
    context(helmRelease('db', [data])),
    kustomization('web', [object('v1 ConfigMap', 'a')]),
  ];
  expect(lintApplications({ previous: both, current: both })).toMatchObject({
    findings: [],
    applications: [{ name: 'web', deployer: 'flux', examined: true }],
  });
});

test('lint terminates if two applications declare each other', () => {
  const a = kustomization('a', [data]);
  const b = kustomization('b', []);
  const circle = [
    { ...a, objects: [data, b.declaration!], parent: b.id },
    { ...b, objects: [a.declaration!], parent: a.id },
  ];
  expect(lintApplications({ previous: circle, current: [] }).applications).toHaveLength(2);
});

test('an unrelated new application is not taken for the successor of a removed one', () => {
  const running = (name: string, image: string) => [
    argo(name, [set(name, { container: { image } })]),
  ];
  expect(verdicts(running('music', 'music:1'), running('films', 'films:1'))).toEqual([
    'warning data-left-behind statefulset/films',
  ]);
});

test("replacing a database's Secret with an ExternalSecret gives a warning instead of an error", () => {
  const db = set('db', { container: { image: 'postgres:17', ...secretAs('POSTGRES_PASSWORD') } });
  const previous = [kustomization('db', [db, secret('one')])];
  const external = kustomization('secrets', [
    object('external-secrets.io/v1 ExternalSecret', 'auth'),
  ]);
  expect(verdicts(previous, [kustomization('db', [db]), external])).toEqual([
    'warning secret-regenerated secret/auth',
  ]);
  expect(verdicts(previous, [kustomization('db', [db])])).toEqual([
    'error secret-regenerated secret/auth',
  ]);
});

test("a stateless application's changed password is reported only if a database is in its namespace", () => {
  const web = workload('apps/v1 Deployment', 'web', {
    container: { volumeMounts: [], ...secretAs('ADMIN_PASSWORD') },
  });
  const withStoreIn = (namespace: string) => {
    const db = argo('db', [{ ...set('db'), metadata: { name: 'db', namespace } }]);
    const version = (first: string, second: string) => [
      { ...argo('web', [web, secret(first)]), repeated: [web, secret(second)] },
      db,
    ];
    return lintApplications({
      previous: version('a', 'b'),
      current: version('c', 'd'),
    }).findings.map(({ rule }) => rule);
  };
  expect(withStoreIn('shop')).toContain('secret-regenerated');
  expect(withStoreIn('other')).not.toContain('secret-regenerated');
});
