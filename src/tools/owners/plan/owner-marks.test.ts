import { expect, test } from 'vitest';
import { ownerMarksOf } from './owner-marks.ts';

const tracked = (application: string) => ({
  annotations: { 'argocd.argoproj.io/tracking-id': `${application}:apps/Deployment:shop/web` },
});
const instance = { labels: { 'app.kubernetes.io/instance': 'shop' } };
const controlledBy = (apiVersion: string) => ({
  ownerReferences: [{ apiVersion, kind: 'Cluster', name: 'db', uid: 'u', controller: true }],
});

test.for<[object, string[]]>([
  [
    { labels: { 'helm.toolkit.fluxcd.io/name': 'db', 'helm.toolkit.fluxcd.io/namespace': 'apps' } },
    ['HelmRelease apps/db'],
  ],
  [{ labels: { 'resourceset.fluxcd.controlplane.io/name': 'apps' } }, ['ResourceSet /apps']],
  [tracked('shop'), ['Application /shop']],
  [tracked('team_shop'), ['Application team/shop']],
  [instance, ['Application /shop?']],
  [{ ...instance, managedFields: [{ manager: 'argocd-controller' }] }, ['Application /shop']],
  [controlledBy('postgresql.cnpg.io/v1'), ['Cluster shop/db']],
  [controlledBy('apps/v1'), []],
  [tracked('--all'), []],
  [tracked('shop; reboot'), []],
])('ownerMarksOf() finds the owners in the metadata %j', ([metadata, expected]) => {
  const marks = ownerMarksOf({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'shop', ...metadata },
  });
  const titles = marks.map(
    ({ kind, namespace = '', name, isGuess }) =>
      `${kind} ${namespace}/${name}${isGuess ? '?' : ''}`,
  );
  expect(titles).toEqual(expected);
});

test('the labels of a PVC without an owner reference give a guess at the database that owns it', () => {
  const marksOf = (labels: Record<string, string>) =>
    ownerMarksOf({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: 'shop', labels },
    });
  expect(marksOf({ application: 'spilo', 'cluster-name': 'db' })).toMatchObject([
    { tool: 'operator', kind: 'postgresql', name: 'db', isGuess: true },
  ]);
  expect(marksOf({ 'cluster-name': 'db' })).toEqual([]);
});
