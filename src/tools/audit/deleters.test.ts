// What deletes the PVCs of operators, and which PVCs without pods are still needed.
import { expect, test } from 'vitest';
import * as make from './applications.fixture.ts';
import {
  objectAt,
  cloudNativePg,
  ownedBy,
  volume,
  xtraDb,
  zalando,
} from './applications.fixture.ts';
import { audit } from './cluster.fixture.ts';

const OF_HELM = { annotations: { 'meta.helm.sh/release-name': 'shop' } };
const KEPT = { annotations: { ...OF_HELM.annotations, 'helm.sh/resource-policy': 'keep' } };
const OF_ARGO = { annotations: { 'argocd.argoproj.io/tracking-id': 'shop:x' } };
const OF_SET = { labels: { 'resourceset.fluxcd.controlplane.io/name': 'apps' } };
const finalizers = ['percona.com/delete-pxc-pvc'];

const unknown = objectAt('shop/vm', 'example.com/v1 Machine', { metadata: OF_HELM });
const disk = objectAt('shop/disk', 'example.com/v1 Disk', { metadata: ownedBy(unknown) });

function perconaPg(metadata: object) {
  const outer = objectAt('shop/pg', 'pgv2.percona.com/v2 PerconaPGCluster', {
    metadata: { ...OF_HELM, ...metadata },
  });
  const [inner, ...rest] = make.crunchy('shop/pg', {});
  return [outer, { ...inner!, metadata: { ...inner!.metadata, ...ownedBy(outer) } }, ...rest];
}

test.each([
  [
    'CloudNativePG from a chart',
    cloudNativePg('shop/pg', { metadata: OF_HELM }),
    'helm uninstall, deleting cluster/pg',
  ],
  [
    'CloudNativePG that Helm keeps',
    cloudNativePg('shop/pg', { metadata: KEPT }),
    'deleting cluster/pg',
  ],
  [
    'CloudNativePG from Argo CD',
    cloudNativePg('shop/pg', { metadata: OF_ARGO }),
    'a prune by Argo CD, deleting its Application, deleting cluster/pg',
  ],
  [
    'Zalando from a ResourceSet',
    zalando('shop/pg', {}, OF_SET),
    'a prune by Flux, deleting postgresql/pg',
  ],
  ['Percona', xtraDb('shop/db', { metadata: OF_HELM }), 'deleting the PVC'],
  [
    'Percona with its finalizer',
    xtraDb('shop/db', { metadata: { ...OF_HELM, finalizers } }),
    'helm uninstall, deleting perconaxtradbcluster/db',
  ],
  ["Percona's PostgreSQL", perconaPg({}), 'deleting postgrescluster/pg'],
  [
    "Percona's PostgreSQL with its finalizer",
    perconaPg({ finalizers: ['percona.com/delete-pvc'] }),
    'helm uninstall, deleting postgrescluster/pg, deleting perconapgcluster/pg',
  ],
  [
    'an unknown operator',
    [unknown, disk, ...volume('shop/root', { metadata: ownedBy(disk) })],
    'helm uninstall, deleting disk/disk, deleting machine/vm',
  ],
  ['a ResourceSet', volume('shop/files', { metadata: OF_SET }), 'a prune by Flux'],
  [
    'a ResourceSet that keeps it',
    volume('shop/files', {
      metadata: { ...OF_SET, annotations: { 'fluxcd.controlplane.io/prune': 'disabled' } },
    }),
    'deleting the PVC',
  ],
])('audit lists the actions that would delete the PVC of %s', (_, objects, expected) => {
  expect(audit(objects).volumes[0]!.deletedBy.join(', ')).toBe(expected);
});

test("the fix for pvc-deleted-on-uninstall names the chart's own object, such as a CloudNativePG Cluster", () => {
  const { findings } = audit(cloudNativePg('shop/pg', { metadata: OF_HELM }));
  expect(findings.find(({ rule }) => rule === 'pvc-deleted-on-uninstall')?.fix).toMatch(
    /^Give cluster\/pg the annotation/,
  );
});

const ofXtraDb = { metadata: { labels: make.xtraDbLabels('shop/db') } };
const hibernated = {
  annotations: { 'cnpg.io/hibernateClusterManifest': '{}', 'cnpg.io/pvcStatus': 'detached' },
};

test.each([
  ['a hibernated Cluster', cloudNativePg('shop/pg', { isHibernated: true }), 'pg-1', ['no-backup']],
  [
    'a Cluster that the plugin has hibernated',
    volume('shop/pg-1', { metadata: hibernated }),
    'pg-1',
    ['no-backup'],
  ],
  ["XtraBackup's files", [...xtraDb('shop/db'), ...volume('shop/xb-1', ofXtraDb)], 'xb-1', []],
  ["pgBackRest's repository", make.crunchy('shop/pg', {}), 'pg-repo1', []],
  ['a repository by its name', volume('shop/restic-repo'), 'restic-repo', ['pvc-unused']],
  ['an unknown operator', volume('shop/root', { metadata: ownedBy(disk) }), 'root', ['pvc-unused']],
])('audit never advises deleting the PVC of %s', (_, objects, name, rules) => {
  const own = audit(objects).findings.filter(({ object }) => object.endsWith(`/${name}`));
  expect(own.map(({ rule }) => rule)).toEqual(rules);
  expect(own.map(({ fix }) => fix).join()).not.toContain('delete');
});

test.each([
  ['a removed member', [...xtraDb('shop/db'), ...volume('shop/data-db-pxc-1', ofXtraDb)]],
  ['a deleted database', volume('shop/data-db-pxc-1', ofXtraDb)],
])('the PVC of %s is unused', (_, objects) => {
  expect(audit(objects).findings.find(({ rule }) => rule === 'pvc-unused')?.fix).toContain(
    'delete pvc/data-db-pxc-1',
  );
});
