import { expect, test } from 'vitest';
import {
  annotated,
  claim,
  deployment,
  hook,
  linesOf,
  object,
  set,
  clusterScopedObject,
} from '../manifests.fixture.ts';

const found = linesOf('pvc-deleted');

test('removing a PVC from the release is an error, unless it has the keep annotation or is already gone', () => {
  const previous = [claim('db')];
  const current = [set('db')];
  expect(found({ previous, current })).toMatch(/^error: .*annotate .*resource-policy=keep/);
  const kept = annotated(claim('db'), { 'helm.sh/resource-policy': 'keep' });
  expect(found({ previous: [kept], current })).toBe('');
  expect(found({ previous, current, live: [kept] })).toBe('');
  expect(found({ previous, current, live: [] })).toBe('');
});

test('deleting a PVC, also one of a set, is only a warning if its PersistentVolume is retained', () => {
  const reserved = (name: string) => ({
    ...clusterScopedObject('v1 PersistentVolume', `nas-${name}`),
    spec: { claimRef: { namespace: 'shop', name } },
  });
  const volumes = [reserved('db'), reserved('data-db-0')];
  const removing = (one: ReturnType<typeof claim>) =>
    found({ previous: [...volumes, one], current: volumes });
  expect(removing(claim('db'))).toMatch(/^warning: .*PersistentVolume nas-db is retained/);
  expect(removing(claim('db', { volumeName: 'other' }))).toMatch(/^error: /);
  const persistentVolumeClaimRetentionPolicy = { whenDeleted: 'Delete' };
  const of = (replicas: number) =>
    set('db', { spec: { replicas, persistentVolumeClaimRetentionPolicy } });
  expect(removing(of(1))).toMatch(/^warning: .*the data stays/);
  expect(removing(of(2))).toMatch(/^error: /);
});

test('removing or scaling down a set is an error if its retention policy deletes the PVCs', () => {
  const persistentVolumeClaimRetentionPolicy = { whenDeleted: 'Delete', whenScaled: 'Delete' };
  const of = (replicas: number) => [
    set('db', { spec: { replicas, persistentVolumeClaimRetentionPolicy } }),
  ];
  expect(found({ previous: of(1), current: [] })).toMatch(/^error: .*data-db-0.*--cascade=orphan/);
  expect(found({ previous: of(2), current: of(1) })).toMatch(/^error: .*deletes data-db-1 with/);
  expect(found({ previous: [set('db')], current: [] })).toBe('');
});

test('the PVC that an OrdinalSet deletes is named correctly if it has removed ordinals', () => {
  const persistentVolumeClaimRetentionPolicy = { whenScaled: 'Delete' };
  const of = (replicas: number, removed: unknown[]) => {
    const spec = { replicas, ordinals: { removed }, persistentVolumeClaimRetentionPolicy };
    return [
      { ...set('db', { spec }), apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet' },
    ];
  };
  for (const current of [of(2, [1]), of(3, [1])])
    expect(found({ previous: of(3, []), current })).toMatch(/^error: .*deletes data-db-1 with/);
  const holes = [4, '1-2'];
  expect(found({ previous: of(3, holes), current: of(2, holes) })).toMatch(
    /deletes data-db-5 with/,
  );
});

test('a removed custom resource with storage is a warning', () => {
  const previous = [object('example.com/v1 Cluster', 'db', { spec: { storage: { size: '1Gi' } } })];
  expect(found({ previous, current: [] })).toMatch(/^warning: .*annotate cluster.example.com\/db/);
});

test('a PVC deletion is still an error if the keep annotation is not exact, or if the PVC is a Helm hook', () => {
  const withPolicy = (text: string) => annotated(claim('db'), { 'helm.sh/resource-policy': text });
  expect(found({ previous: [withPolicy('keep ')], current: [] })).toMatch(/^error: /);
  for (const events of ['pre-install,pre-upgrade', 'pre-upgrade']) {
    const both = [deployment('db'), hook(withPolicy('keep'), events)];
    expect(found({ previous: both, current: both })).toMatch(/^error: This PVC is a hook[^;]*$/);
  }
});

test('a PVC that becomes an install hook is treated as removed from the release', () => {
  expect(found({ previous: [claim('db')], current: [hook(claim('db'), 'pre-install')] })).toMatch(
    /^error: This PVC becomes a hook.*resource-policy=keep/,
  );
});

test('a PVC that becomes a hook is an error, with commands to keep it for Helm 4 but not for Helm 3', () => {
  const kept = annotated(claim('db'), { 'helm.sh/resource-policy': 'keep' });
  const becoming = (event: string) => [
    annotated(claim('db'), { 'helm.sh/hook': event, 'helm.sh/hook-delete-policy': 'hook-failed' }),
  ];
  expect(found({ previous: [kept], current: becoming('pre-upgrade') })).toMatch(
    /^error: This PVC becomes a hook.*resource-policy-.*resource-policy=keep/,
  );
  const renders = { previous: [claim('db')], current: becoming('post-upgrade') };
  expect(found({ ...renders, helmVersion: [3, 19] })).toMatch(/^error: [^;]*$/);
});

test("in plain manifests, Argo CD and Flux annotations protect a PVC, and Helm's still gives a warning", () => {
  const removing = (marks: object) => {
    const { metadata } = claim('db');
    const previous = [{ ...claim('db'), metadata: { ...metadata, ...marks } }];
    return found({ release: undefined, previous, current: [] });
  };
  expect(removing({ annotations: { 'helm.sh/resource-policy': 'keep' } })).toMatch(
    /^warning: .*unless that tool is Helm/,
  );
  expect(removing({ labels: { 'kustomize.toolkit.fluxcd.io/prune': 'disabled' } })).toBe('');
  expect(
    removing({ annotations: { 'argocd.argoproj.io/sync-options': 'Replace=true, Prune=false' } }),
  ).toBe('');
  expect(removing({ annotations: { 'argocd.argoproj.io/sync-options': 'Delete=false' } })).toMatch(
    /^error/,
  );
});

test.for([
  { 'kustomize.toolkit.fluxcd.io/force': 'enabled' },
  { 'argocd.argoproj.io/sync-options': 'Force=true,Replace=true' },
])(
  'changing the class of a PVC with %o is reported as a deletion in plain manifests, but not under Helm',
  (marks) => {
    const [previous, current = []] = ['slow', 'fast'].map((storageClassName) => [
      annotated(claim('db', { storageClassName }), marks),
    ]);
    expect(found({ release: undefined, previous, current })).toMatch(
      /^error: .*creates this PVC anew/,
    );
    expect(found({ previous, current })).toBe('');
  },
);
