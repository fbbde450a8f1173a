import { expect, test } from 'vitest';
import {
  argo,
  parentWithChildren,
  newFindings,
  verdicts,
  withFinalizer,
} from '../applications.fixture.ts';
import { annotated, claim, hook, object, secret, secretAs, set } from '../manifests.fixture.ts';

const OPTIONS = 'argocd.argoproj.io/sync-options';
const data = claim('data');
const settings = object('v1 ConfigMap', 'settings');
const DELETED = ['error pvc-deleted persistentvolumeclaim/data'];
const MAYBE = ['warning pvc-deleted persistentvolumeclaim/data'];

test.for([
  [{}, DELETED, DELETED],
  [{ 'helm.sh/resource-policy': 'keep' }, DELETED, []],
  [{ [OPTIONS]: 'Delete=false' }, DELETED, []],
  [{ [OPTIONS]: 'Prune=false' }, [], DELETED],
  [{ [OPTIONS]: 'Prune=false, Delete=false' }, [], []],
  [{ [OPTIONS]: 'Prune=confirm,Delete=confirm' }, MAYBE, MAYBE],
  [{ 'kustomize.toolkit.fluxcd.io/prune': 'disabled' }, DELETED, DELETED],
] as const)(
  'lint predicts whether a PVC with %o survives pruning and the deletion of its Application',
  ([marks, pruned, deleted]) => {
    const old = withFinalizer(argo('db', [annotated(data, marks), settings]));
    expect(verdicts([old], [argo('db', [settings])])).toEqual(pruned);
    expect(verdicts([old], [])).toEqual(deleted);
  },
);

test('without automatic pruning, a removed PVC is reported only as a possible deletion', () => {
  for (const syncPolicy of [
    {},
    { automated: {} },
    { automated: { prune: true, enabled: false } },
  ]) {
    const [old, next] = [[data, settings], [settings]].map((one) =>
      argo('db', one, { syncPolicy }),
    );
    expect(verdicts([old!], [next!])).toEqual(MAYBE);
  }
});

test('removing a PVC in the same commit that switches off pruning is still an error', () => {
  const [found] = newFindings(
    [argo('db', [data, settings])],
    [argo('db', [settings], { syncPolicy: {} })],
  );
  expect(found).toMatchObject({
    severity: 'error',
    message: expect.stringMatching(/before it stops pruning/),
  });
});

test('a renamed Application deletes its PVC only with the finalizer', () => {
  expect(verdicts([argo('db', [data])], [argo('store', [data])])).toEqual([]);
  expect(verdicts([withFinalizer(argo('db', [data]))], [argo('store', [data])])).toEqual(DELETED);
});

test("an Application that takes over a PVC cannot change the PVC's immutable fields", () => {
  const faster = claim('data', { accessModes: ['ReadWriteMany'] });
  expect(verdicts([argo('db', [data])], [argo('store', [faster])])).toEqual([
    'error upgrade-rejected persistentvolumeclaim/data',
  ]);
});

test.for([
  [{}, DELETED],
  [{ applicationsSync: 'create-update' }, []],
] as const)(
  'lint predicts the deletion when a folder is renamed under an ApplicationSet with %o',
  ([syncPolicy, expected]) => {
    const generator = object('argoproj.io/v1alpha1 ApplicationSet', 'apps', {
      spec: { syncPolicy },
    });
    const generated = (name: string) => ({ ...withFinalizer(argo(name, [data])), generator });
    expect(verdicts([generated('db')], [generated('store')])).toEqual(expected);
    const root = { ...argo('root', []), isContext: true };
    expect(
      verdicts(
        parentWithChildren(root, generated('db')),
        parentWithChildren(root, generated('store')),
      ),
    ).toEqual(expected);
  },
);

test('moving an Application out of its ApplicationSet is reported as deleting its PVC', () => {
  const [media, tools] = ['media', 'tools'].map((name) =>
    object('argoproj.io/v1alpha1 ApplicationSet', name),
  );
  const generatedBy = (generator?: typeof media) => [
    { ...argo('root', [media!, tools!]), isContext: true },
    { ...withFinalizer(argo('db', [data])), generator, parent: 'Application/root' },
  ];
  expect(verdicts(generatedBy(media), generatedBy(media))).toEqual([]);
  expect(verdicts(generatedBy(media), generatedBy(tools))).toEqual(DELETED);
  expect(verdicts(generatedBy(media), generatedBy())).toEqual(DELETED);
});

test('an Application is deleted only if its parent prunes it', () => {
  const child = withFinalizer(argo('db', [data]));
  const removing = (root: ReturnType<typeof argo>, application = child) =>
    verdicts(parentWithChildren(root, application), [root]);
  expect(removing(argo('root', [settings]))).toEqual(DELETED);
  expect(removing(argo('root', [settings], { syncPolicy: {} }))).toEqual(MAYBE);
  const declaration = annotated(child.declaration!, { [OPTIONS]: 'Prune=false' });
  expect(removing(argo('root', [settings]), { ...child, declaration })).toEqual([]);
});

test('a pending manual prune of the old Application does not hide findings about the renamed one', () => {
  const root = argo('root', [settings], { syncPolicy: { automated: {} } });
  const renaming = (old: typeof data, next = old) =>
    verdicts(
      parentWithChildren(root, withFinalizer(argo('db', [old]))),
      parentWithChildren(root, argo('store', [next])),
    );
  expect(renaming(data)).toEqual(MAYBE);
  expect(renaming(annotated(data, { [OPTIONS]: 'Force=true,Replace=true' }))).toEqual(DELETED);
  expect(renaming(data, claim('data', { accessModes: ['ReadWriteMany'] }))).toEqual([
    'error upgrade-rejected persistentvolumeclaim/data',
    ...MAYBE,
  ]);
});

test('renaming a parent Application is reported as deleting the PVC of its child in another cluster', () => {
  const child = { ...withFinalizer(argo('db', [data])), cluster: 'edge', isContext: true };
  const named = (name: string) => parentWithChildren(withFinalizer(argo(name, [])), child);
  expect(verdicts(named('root'), named('apps'))).toEqual(DELETED);
});

test('Force and Replace delete a PVC in each sync, and Force alone if an update is rejected', () => {
  const change = (options: string, spec = {}) =>
    verdicts(
      [argo('db', [annotated(data, { [OPTIONS]: options })])],
      [argo('db', [annotated(claim('data', spec), { [OPTIONS]: options }), settings])],
    );
  expect(change('Force=true,Replace=true')).toEqual(DELETED);
  expect(change('Force=true')).toEqual([]);
  expect(change('Force=true', { accessModes: ['ReadWriteMany'] })).toEqual(DELETED);
});

test('with ApplyOutOfSyncOnly, an unchanged PVC is replaced only by an Application that takes it over', () => {
  const spec = { syncPolicy: { syncOptions: ['ApplyOutOfSyncOnly=true'] } };
  const forced = annotated(data, { [OPTIONS]: 'Force=true,Replace=true' });
  const next = (name: string) => [argo(name, [forced, settings], spec)];
  expect(verdicts([argo('db', [forced], spec)], next('db'))).toEqual([]);
  expect(verdicts([argo('db', [forced], spec)], next('store'))).toEqual(DELETED);
});

test("a PVC that is an install hook of Helm is deleted in each of Argo CD's syncs", () => {
  const objects = [
    hook(data, 'pre-install'),
    set('db', {
      pod: { volumes: [{ name: 'files', persistentVolumeClaim: { claimName: 'data' } }] },
    }),
  ];
  expect(verdicts([argo('db', objects)], [argo('db', [...objects, settings])])).toEqual(DELETED);
  expect(verdicts([argo('db', objects)], [argo('db', objects)])).toEqual([]);
});

test('a hook with the policy hook-failed is deleted if another object fails the sync', () => {
  const marks = { 'helm.sh/hook': 'pre-upgrade', 'helm.sh/hook-delete-policy': 'hook-failed' };
  const version = (spec: object) => [argo('db', [annotated(data, marks), claim('other', spec)])];
  const after = (spec: object) => verdicts(version({}), version(spec));
  expect(after({ accessModes: ['ReadWriteMany'] })).toContain(DELETED[0]);
  expect(after({ resources: { requests: { storage: '100Gi' } } })).toEqual([
    'warning upgrade-rejected persistentvolumeclaim/other',
  ]);
});

test.for([
  [{ jsonPointers: ['/spec/accessModes'] }, 'warning'],
  [{ jqPathExpressions: ['.spec.accessModes'] }, 'warning'],
  [{ jsonPointers: ['/spec/volumeName'] }, 'error'],
  [{ jsonPointers: ['/spec'], name: 'other' }, 'error'],
] as const)(
  'with ignoreDifferences %o, a rejected PVC change is a warning only if the entry may cover the field',
  ([entry, severity]) => {
    const spec = {
      syncPolicy: { syncOptions: ['RespectIgnoreDifferences=true'] },
      ignoreDifferences: [{ kind: 'PersistentVolumeClaim', ...entry }],
    };
    const next = argo('db', [claim('data', { accessModes: ['ReadWriteMany'] })], spec);
    expect(newFindings([argo('db', [data], spec)], [next])).toMatchObject([{ severity }]);
  },
);

test('a password that each render generates is not blamed on the commit', () => {
  const db = set('db', { container: { image: 'postgres:17', ...secretAs('POSTGRES_PASSWORD') } });
  const rendered = (first: string, second: string) => [
    { ...argo('db', [db, secret(first)]), repeated: [db, secret(second)] },
  ];
  expect(verdicts(rendered('aaa', 'bbb'), rendered('ccc', 'ddd'))).toEqual([]);
  expect(verdicts(rendered('aaa', 'aaa'), rendered('ccc', 'ccc'))).toEqual([
    'error secret-regenerated secret/auth',
  ]);
});
