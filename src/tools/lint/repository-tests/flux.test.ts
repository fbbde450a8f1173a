import { expect, test } from 'vitest';
import {
  parentWithChildren,
  helmRelease,
  kustomization,
  newFindings,
  verdicts,
} from '../applications.fixture.ts';
import { annotated, claim, object, set } from '../manifests.fixture.ts';

const GROUP = 'kustomize.toolkit.fluxcd.io';
const data = claim('data');
const shared = claim('data', { accessModes: ['ReadWriteMany'] });
const kept = annotated(data, { 'helm.sh/resource-policy': 'keep' });
const DELETED = ['error pvc-deleted persistentvolumeclaim/data'];
const MAYBE = ['warning pvc-deleted persistentvolumeclaim/data'];
const REJECTED = ['error upgrade-rejected persistentvolumeclaim/data'];

test.for([
  [{}, DELETED],
  [{ annotations: { 'helm.sh/resource-policy': 'keep' } }, DELETED],
  [{ annotations: { 'argocd.argoproj.io/sync-options': 'Prune=false' } }, DELETED],
  [{ annotations: { [`${GROUP}/prune`]: 'disabled' } }, []],
  [{ labels: { [`${GROUP}/prune`]: 'Disabled' } }, []],
  [{ annotations: { [`${GROUP}/reconcile`]: 'disabled' } }, MAYBE],
  [{ annotations: { [`${GROUP}/ssa`]: 'Ignore' } }, MAYBE],
  [{ annotations: { [`${GROUP}/ssa`]: 'IfNotPresent' } }, DELETED],
] as const)(
  'lint predicts whether a PVC with %o is deleted when it or its Kustomization is removed',
  ([marks, expected]) => {
    const old = kustomization('db', [{ ...data, metadata: { ...data.metadata, ...marks } }]);
    expect(verdicts([old], [kustomization('db', [])])).toEqual(expected);
    expect(verdicts([old], [])).toEqual(expected);
  },
);

test.for([
  [{}, DELETED],
  [{ prune: false }, []],
  [{ prune: false, deletionPolicy: 'Delete' }, DELETED],
  [{ deletionPolicy: 'Orphan' }, []],
  [{ suspend: true }, []],
] as const)(
  'lint predicts whether renaming a Kustomization with %o deletes its PVC',
  ([spec, expected]) => {
    const named = (name: string) =>
      parentWithChildren(kustomization('root', []), kustomization(name, [data], spec));
    expect(verdicts(named('db'), named('store'))).toEqual(expected);
  },
);

test('adding prune: disabled is an error if Flux would not apply the change', () => {
  const marking = (marks: Record<string, string>, spec = {}) =>
    verdicts(
      [kustomization('db', [annotated(data, marks)], spec)],
      [kustomization('db', [annotated(data, { ...marks, [`${GROUP}/prune`]: 'disabled' })], spec)],
    );
  expect(marking({})).toEqual([]);
  expect(marking({ [`${GROUP}/ssa`]: 'IfNotPresent' })).toEqual(REJECTED);
  expect(marking({}, { suspend: true })).toEqual(REJECTED);
  const below = (spec: object) => {
    const version = (one: typeof data, values: object) =>
      parentWithChildren(kustomization('apps', [], spec), helmRelease('db', [one], { values }));
    return verdicts(version(data, {}), version(kept, { keep: true }));
  };
  expect(below({})).toEqual([]);
  expect(below({ suspend: true })).toEqual(REJECTED);
  const child = (spec: object) =>
    parentWithChildren(
      kustomization('apps', [], { suspend: true }),
      kustomization('db', [data], spec),
    );
  expect(verdicts(child({}), child({ deletionPolicy: 'Orphan' }))).toEqual([
    'error upgrade-rejected kustomization/db',
  ]);
});

test('a renamed Kustomization uninstalls a HelmRelease that itself stays the same', () => {
  const release = {
    ...helmRelease('db', [data], { values: { persistence: {} } }),
    isContext: true,
  };
  const named = (name: string) => parentWithChildren(kustomization(name, []), release);
  expect(newFindings(named('old'), named('new'))).toMatchObject([
    {
      severity: 'error',
      rule: 'pvc-deleted',
      message: expect.stringMatching(
        /removes the Kustomization old, and with it the HelmRelease db/,
      ),
    },
  ]);
});

test('an immutable change deletes the PVC with force, and is skipped with ssa: IfNotPresent', () => {
  const change = (marks: Record<string, string>, spec = {}) =>
    verdicts(
      [kustomization('db', [data])],
      [kustomization('db', [annotated(shared, marks)], spec)],
    );
  expect(change({})).toEqual(REJECTED);
  expect(change({}, { force: true })).toEqual(DELETED);
  expect(change({ [`${GROUP}/force`]: 'enabled' })).toEqual(DELETED);
  expect(change({ [`${GROUP}/ssa`]: 'IfNotPresent' })).toEqual([]);
});

test('a set that Flux recreates with force keeps its PVCs, unless its retention policy deletes them', () => {
  const change = (whenDeleted: string) => {
    const [old, next] = ['a', 'b'].map((serviceName) => {
      const spec = { serviceName, persistentVolumeClaimRetentionPolicy: { whenDeleted } };
      return kustomization('db', [set('db', { spec })], { force: true });
    });
    return verdicts([old!], [next!]);
  };
  expect(change('Retain')).toEqual([]);
  expect(change('Delete')).toEqual(['error pvc-deleted statefulset/db']);
});

test.for([
  [{}, { release: 'store' }, DELETED],
  [{}, { namespace: 'other' }, DELETED],
  [{ storageNamespace: 'other' }, {}, DELETED],
  [{ storageNamespace: 'shop' }, {}, []],
  [{}, { chartName: 'other' }, DELETED],
  [{ upgrade: { chartNameChangeStrategy: 'InPlaceUpdate' } }, { chartName: 'other' }, []],
] as const)(
  'lint predicts whether a HelmRelease that gets %o and %o loses its PVC',
  ([spec, chart, expected]) => {
    expect(verdicts([helmRelease('db', [data])], [helmRelease('db', [data], spec, chart)])).toEqual(
      expected,
    );
    expect(verdicts([helmRelease('db', [kept])], [helmRelease('db', [kept], spec, chart)])).toEqual(
      [],
    );
  },
);

test.for([
  [{ remediation: { retries: 3 } }, false],
  [{ force: true }, false],
  [{ remediation: { strategy: 'uninstall' } }, false],
  [{ remediation: { strategy: 'uninstall', retries: 1 } }, true],
  [{ remediation: { strategy: 'uninstall', remediateLastFailure: true } }, true],
  [
    { remediation: { strategy: 'uninstall', retries: 1 }, strategy: { name: 'RetryOnFailure' } },
    false,
  ],
] as const)(
  'lint predicts whether a rejected upgrade with %o deletes the PVC',
  ([upgrade, deletes]) => {
    const release = (serviceName: string) => [
      helmRelease('db', [data, set('db', { spec: { serviceName } })], { upgrade }),
    ];
    const found = verdicts(release('a'), release('b'));
    expect(found.includes(DELETED[0]!)).toBe(deletes);
    expect(found.join()).toContain('upgrade-rejected statefulset/db');
  },
);

test('moving a PVC from a chart to its Kustomization is reported as a deletion, unless Helm keeps the PVC', () => {
  const moved = (old: typeof data) =>
    verdicts(
      parentWithChildren(kustomization('app', []), helmRelease('db', [old])),
      parentWithChildren(kustomization('app', [data]), helmRelease('db', [])),
    );
  expect(moved(data)).toEqual(DELETED);
  expect(moved(kept)).toEqual([]);
});

test('a HelmRelease adopts a PVC that a Kustomization leaves behind', () => {
  const old = kustomization('app', [annotated(data, { [`${GROUP}/prune`]: 'disabled' })]);
  const next = [kustomization('app', []), helmRelease('db', [data])];
  expect(verdicts([old, helmRelease('db', [])], next)).toEqual([]);
});

test("a ResourceSet prunes a removed PVC, unless the PVC has the Flux Operator's prune annotation", () => {
  const declaration = object('fluxcd.controlplane.io/v1 ResourceSet', 'claims');
  const generating = (...objects: (typeof data)[]) => [
    { ...kustomization('claims', objects), declaration },
  ];
  expect(verdicts(generating(data), generating())).toEqual(DELETED);
  const marked = annotated(data, { 'fluxcd.controlplane.io/prune': 'disabled' });
  expect(verdicts(generating(marked), generating())).toEqual([]);
});
