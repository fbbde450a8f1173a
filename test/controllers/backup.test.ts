// Backups by a program: it gets results, and errors that it can tell apart.
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import { ordinalSets } from '../../src/core/api/ordinal/any-set.ts';
import { restoredMarks } from '../../src/core/api/ordinal/restore-marks.ts';
import { resourceQuotas, jobs } from '../../src/core/api/other-resources.ts';
import {
  clusterRoles,
  configMaps,
  deployments,
  persistentVolumeClaims,
  persistentVolumes,
  secrets,
  services,
  statefulSets,
  storageClasses,
} from '../../src/core/api/resources.ts';
import { type Warning, warningLine } from '../../src/core/base/pure/warning.ts';
import { backup, openCluster, restore } from '../../src/index.ts';
import { sha256 } from '../../src/tools/backup/format/backup-format.ts';
import {
  assertClaimsStillExist,
  patchClaim,
} from '../../src/tools/backup/restore/claims/claim-identity.ts';
import { previewRestore } from '../../src/tools/backup/restore/restore-preview.ts';
import { claimOf, useCluster } from './control-plane.ts';

const cluster = useCluster({});
const to = mkdtempSync(join(tmpdir(), 'ordinal-program-'));
afterAll(() => rmSync(to, { recursive: true }));

test('backup() and restore() of the library bring back a deleted object', async () => {
  const namespace = await cluster.namespace('kept');
  const name = { namespace, name: 'settings' };
  await cluster.create(configMaps, { metadata: name, data: { colour: 'blue' } });
  const open = openCluster({ kubeconfig: cluster.kubeconfig, namespace });
  const kept = await backup(open, { to });
  expect(kept).toMatchObject({ name: expect.stringMatching(/-all$/) as string, bytes: 0 });
  expect(kept.objects).toBeGreaterThan(0);

  const again = await restore(open, { from: to });
  expect(again).toMatchObject({ backup: kept.name, made: 0 });
  await cluster.client.resource(configMaps).delete(name);
  expect(await restore(open, { from: join(to, kept.name) })).toMatchObject({ made: 1 });
  expect((await cluster.client.resource(configMaps).get(name)).data).toEqual({ colour: 'blue' });

  // Whoever stopped it before it began gets nothing made, and nothing kept.
  const signal = AbortSignal.abort(new Error('stopped'));
  await cluster.client.resource(configMaps).delete(name);
  await expect(restore(open, { from: to, signal })).rejects.toThrow('stopped');
  await expect(cluster.client.resource(configMaps).get(name)).rejects.toThrow('not found');
  await expect(backup(open, { to, signal })).rejects.toThrow('stopped');
  expect(readdirSync(to)).toEqual([kept.name]);

  await expect(backup(open, { to, set: 'sts/none' })).rejects.toMatchObject({
    code: 'ORD_BACKUP_WHAT',
  });
});

test('a backup says that it lacks the members of a set in other clusters', async () => {
  const namespace = await cluster.namespace('divided');
  const labels = { app: 'db' };
  const spec = {
    clusters: [{ context: 'a', ordinals: '0-9' }],
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'db' }] } },
  };
  await cluster.create(ordinalSets, { metadata: { namespace, name: 'db' }, spec });
  const said: string[] = [];
  const open = openCluster({ kubeconfig: cluster.kubeconfig, namespace });
  await backup(open, {
    to,
    set: 'oset/db',
    warn: (...warning: Warning) => said.push(warningLine(...warning)),
  });
  expect(said).toEqual([expect.stringContaining('db has members in other clusters')]);
});

test('a restore continues past a rejected object, lists it, and can be repeated', async () => {
  const namespace = await cluster.namespace('rejected');
  const labels = { app: 'db' };
  const ports = [{ port: 80 }];
  await cluster.create(services, {
    metadata: { namespace, name: 'db' },
    spec: { selector: labels, ports },
  });
  const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'db' }] } };
  const spec = { replicas: 0, selector: { matchLabels: labels }, template };
  await cluster.create(statefulSets, { metadata: { namespace, name: 'db' }, spec });
  const open = openCluster({ kubeconfig: cluster.kubeconfig, namespace });
  await backup(open, { to, set: 'sts/db' });

  const newNamespace = await cluster.namespace('limited');
  const quota = { namespace: newNamespace, name: 'none' };
  await cluster.create(resourceQuotas, { metadata: quota, spec: { hard: { services: '0' } } });
  const warnings: string[] = [];
  const options = {
    from: to,
    set: 'sts/db',
    newNamespace,
    warn: (...warning: Warning) => warnings.push(warningLine(...warning)),
  };
  await expect(restore(open, options)).rejects.toMatchObject({ code: 'ORD_RESTORE' });
  expect(warnings.at(-1)).toMatch(/^not restored: Service limited-\d+\/db: .*exceeded quota/);
  expect(await cluster.get(statefulSets, { namespace: newNamespace, name: 'db' })).toBeDefined();

  await cluster.client.resource(resourceQuotas).delete(quota);
  expect(await restore(open, options)).toMatchObject({ made: 1, kept: 1 });
});

test('cluster-scoped objects in the backup of a set are shown by the plan, and never created', async () => {
  const from = join(to, 'forged');
  const folder = join(from, '20260101T000000.000Z-default.db');
  const role = (name: string, more = '') =>
    `apiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRole\nmetadata: { name: ${name}${more} }\n`;
  const files = {
    'backup.yaml': 'format: 1\nset: default/db\n',
    'objects.yaml': `${role('plain')}---\n${role('disguised', ', namespace: default')}`,
  };
  mkdirSync(folder, { recursive: true });
  for (const [file, text] of Object.entries(files)) {
    writeFileSync(join(folder, file), text);
    appendFileSync(join(folder, 'SHA256SUMS'), `${sha256(text)}  ${file}\n`);
  }
  const open = openCluster({ kubeconfig: cluster.kubeconfig });
  const refused = { action: 'refuse', isClusterScoped: true };
  expect((await previewRestore(open, { from })).objects).toMatchObject([refused, refused]);
  await expect(restore(open, { from })).rejects.toThrow('2 of 2 objects were not restored');
  for (const name of ['plain', 'disguised']) {
    expect(await cluster.get(clusterRoles, { name })).toBeUndefined();
  }
});

test('backup and restore suggest oset/NAME if sts/NAME is given for an OrdinalSet', async () => {
  const namespace = await cluster.namespace('converted');
  const labels = { app: 'db' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'db' }] } };
  const spec = { replicas: 0, selector: { matchLabels: labels }, template };
  await cluster.create(ordinalSets, { metadata: { namespace, name: 'db' }, spec });
  const open = openCluster({ kubeconfig: cluster.kubeconfig, namespace });
  const hint = { code: 'ORD_BACKUP_WHAT', action: 'an OrdinalSet has this name; specify oset/db' };
  await expect(backup(open, { to, set: 'sts/db' })).rejects.toMatchObject(hint);
  await backup(open, { to, set: 'oset/db' });
  await expect(restore(open, { from: to, set: 'sts/db' })).rejects.toMatchObject(hint);
});

test('restoring a set without its Helm release gives a warning that names the release', async () => {
  const namespace = await cluster.namespace('released');
  const labels = { app: 'db' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'db' }] } };
  const annotations = {
    'meta.helm.sh/release-name': 'shop',
    'meta.helm.sh/release-namespace': namespace,
  };
  const set = { namespace, name: 'db' };
  const record = { namespace, name: 'sh.helm.release.v1.shop.v1' };
  await cluster.create(statefulSets, {
    metadata: { ...set, annotations },
    spec: { replicas: 0, selector: { matchLabels: labels }, template },
  });
  const release = gzipSync(JSON.stringify({ manifest: 'kind: StatefulSet' })).toString('base64');
  await cluster.create(secrets, {
    metadata: { ...record, labels: { owner: 'helm', name: 'shop', version: '1' } },
    stringData: { release },
  });
  const open = openCluster({ kubeconfig: cluster.kubeconfig, namespace });
  const ofSet = await backup(open, { to, set: 'sts/db' });
  const ofRelease = await backup(open, { to, set: 'release/shop' });
  const warningsOf = async ({ name }: { name: string }, subject: string) => {
    const warnings: string[] = [];
    await cluster.client.resource(statefulSets).delete(set);
    await restore(open, {
      from: join(to, name),
      set: subject,
      warn: (...warning: Warning) => warnings.push(warningLine(...warning)),
    });
    return warnings.join('\n');
  };
  expect(await warningsOf(ofSet, 'sts/db')).toBe('');
  await cluster.client.resource(secrets).delete(record);
  expect(await warningsOf(ofSet, 'sts/db')).toMatch(/--install.* back up release\/shop/);
  expect(await warningsOf(ofRelease, 'sts/db')).toContain('restore release/shop from');
  expect(await warningsOf(ofRelease, 'release/shop')).toBe('');
});

/** A backup of a cluster that had these objects, each as `apiVersion`, `kind` and the rest. */
function foreignBackup(objects: readonly string[], volumes: Record<string, string> = {}): string {
  const folder = join(mkdtempSync(join(to, 'foreign-')), '20260101T000000.000Z-all');
  const yaml = objects.map((object) =>
    object.replace(/(\S+) (\S+) (.*)/, '---\n{apiVersion: $1, kind: $2, $3}\n'),
  );
  const files = Object.entries({
    'backup.yaml': 'format: 1\n',
    'objects.yaml': yaml.join(''),
    ...volumes,
  });
  mkdirSync(join(folder, 'volumes', 'default'), { recursive: true });
  for (const [name, text] of files) {
    writeFileSync(join(folder, name), text);
    appendFileSync(join(folder, 'SHA256SUMS'), `${sha256(text)}  ${name}\n`);
  }
  return folder;
}

const IS_DEFAULT = 'annotations: {storageclass.kubernetes.io/is-default-class: "true"}';
const FOREIGN_OBJECTS = [
  `storage.k8s.io/v1 StorageClass metadata: {name: old, uid: a}, provisioner: disk.old.example`,
  `storage.k8s.io/v1 StorageClass metadata: {name: second, uid: b, ${IS_DEFAULT}}, provisioner: ordinal.dev/local`,
  'v1 PersistentVolumeClaim metadata: {namespace: default, name: lost, uid: c}, spec: {storageClassName: old}',
  'v1 PersistentVolumeClaim metadata: {namespace: default, name: mapped, uid: d}, spec: {storageClassName: nfs}',
  'v1 Secret metadata: {namespace: default, name: of-node, uid: e, ownerReferences: [{apiVersion: v1, kind: Node, name: old, uid: x}]}',
  'karpenter.sh/v1 NodeClaim metadata: {name: machine, uid: f}',
  'networking.k8s.io/v1 NetworkPolicy metadata: {namespace: default, name: policy, uid: g}',
  'v1 Service metadata: {namespace: addon, name: hook, uid: h}',
  'admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration metadata: {name: hook, uid: i}, webhooks: [{clientConfig: {service: {namespace: addon}}}]',
];

test('a restore adapts StorageClasses to this cluster, and omits machine-specific and excluded objects', async () => {
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
  await cluster.create(storageClasses, {
    metadata: { name: 'local', annotations },
    provisioner: 'ordinal.dev/local',
  });
  const open = openCluster({ kubeconfig: cluster.kubeconfig });
  const from = foreignBackup(FOREIGN_OBJECTS);
  const options = {
    storageClass: ['nfs=second'],
    excludeNamespace: ['addon'],
    excludeKind: ['networkpolicies'],
  };
  const { objects } = await previewRestore(open, { from, ...options });
  expect(
    objects.filter(({ action }) => action !== 'skip').map(({ object }) => object),
  ).toMatchObject([
    {
      metadata: {
        name: 'second',
        annotations: { 'storageclass.kubernetes.io/is-default-class': 'false' },
      },
    },
    { metadata: { name: 'lost' }, spec: { storageClassName: 'local' } },
    { metadata: { name: 'mapped' }, spec: { storageClassName: 'second' } },
  ]);
  for (const [wrong, message] of [
    [{ storageClass: 'old' }, 'needs the driver disk.old.example'],
    [{ storageClass: ['nfs=a', 'nfs=b'] }, 'contradicts'],
    [{ storageClass: 'nfs=' }, 'is not valid'],
    [{ excludeKind: ['Servise'] }, 'no kind Servise'],
    [{ excludeNamespace: ['adon'] }, 'no namespace adon'],
  ] as const)
    await expect(restore(open, { from, ...wrong })).rejects.toThrow(message);
});

test('a dry run shows the class of a PVC even if the restore has yet to create that class', async () => {
  const from = foreignBackup(
    [
      'storage.k8s.io/v1 StorageClass metadata: {name: later, uid: a}, provisioner: ordinal.dev/local',
      'v1 PersistentVolumeClaim metadata: {namespace: default, name: data, uid: b}, spec: {storageClassName: later}',
    ],
    { 'volumes/default/data.tar.gz.000000': 'a dry run does not read this' },
  );
  const open = openCluster({ kubeconfig: cluster.kubeconfig });
  const { objects } = await previewRestore(open, { from, storageClass: 'later=later' });
  expect(objects.at(-1)?.remark).toBe('with its data, in storage class "later"');
});

test('a running Job is restored as suspended, a finished Job is skipped, and warnings name both', async () => {
  const namespace = await cluster.namespace('jobs');
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'i' }] } };
  for (const [name, completions] of Object.entries({ billing: 1, migrate: 0 }))
    await cluster.create(jobs, { metadata: { namespace, name }, spec: { completions, template } });
  const end = async () =>
    (await cluster.get(jobs, { namespace, name: 'migrate' }))?.status?.completionTime;
  await expect.poll(end, { timeout: 20_000 }).toBeDefined();
  const open = openCluster({ kubeconfig: cluster.kubeconfig });
  const set = `namespace/${namespace}`;
  await backup(open, { to, set });
  const newNamespace = await cluster.namespace('jobs');
  const warnings: string[] = [];
  await restore(open, {
    from: to,
    set,
    newNamespace,
    warn: (...warning: Warning) => warnings.push(warningLine(...warning)),
  });
  const { items } = await cluster.client.resource(jobs).list({ namespace: newNamespace });
  expect(items).toMatchObject([{ metadata: { name: 'billing' }, spec: { suspend: true } }]);
  expect(warnings.join()).toMatch(
    /does not create migrate.*billing was created, but it is suspended/,
  );
});

test("a backup is partial while a Deployment's PVC is being deleted", async () => {
  const namespace = await cluster.namespace('terminating');
  const place = { namespace, name: 'files' };
  const { spec } = claimOf(namespace, 'files', { storageClassName: '' });
  const metadata = { ...place, finalizers: ['example.com/hold'] };
  await cluster.create(persistentVolumes, {
    metadata: { name: namespace },
    spec: {
      accessModes: spec.accessModes,
      capacity: { storage: '1Gi' },
      hostPath: { path: to },
      claimRef: place,
    },
  });
  await cluster.create(persistentVolumeClaims, { metadata, spec });
  const claims = cluster.client.resource(persistentVolumeClaims);
  await expect.poll(async () => (await claims.get(place)).status?.phase).toBe('Bound');
  const labels = { app: 'web' };
  const volumes = [{ name: 'files', persistentVolumeClaim: { claimName: 'files' } }];
  const template = {
    metadata: { labels },
    spec: { containers: [{ name: 'main', image: 'web' }], volumes },
  };
  await cluster.create(deployments, {
    metadata: { namespace, name: 'web' },
    spec: { selector: { matchLabels: labels }, template },
  });
  await claims.delete(place);
  const open = openCluster({ kubeconfig: cluster.kubeconfig, namespace });
  for (const set of ['deploy/web', `namespace/${namespace}`])
    expect((await backup(open, { to, set })).leftOut).toMatchObject([
      { what: `data of PVC ${namespace}/files` },
    ]);
});

test('a set with too many replicas makes the backup partial only for its own namespace', async () => {
  const namespace = await cluster.namespace('oversized');
  const labels = { app: 'db' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'db' }] } };
  const spec = { replicas: 300_000, selector: { matchLabels: labels }, template };
  await cluster.create(statefulSets, { metadata: { namespace, name: 'db' }, spec });
  const open = openCluster({ kubeconfig: cluster.kubeconfig, namespace });
  expect((await backup(open, { to })).leftOut).toContainEqual({
    what: `StatefulSet ${namespace}/db and its PVCs`,
    subject: { namespace, kind: 'StatefulSet', name: 'db', part: 'claims' },
    reason: expect.stringContaining('300000 replicas'),
  });
  await expect(backup(open, { to, set: 'sts/db' })).rejects.toThrow(
    `${namespace}/db: it has 300000`,
  );
});

test('a restore preview warns of a PVC whose manifest has a data source', async () => {
  const applied = `'{"spec":{"dataSourceRef":{"name":"seed"}}}'`;
  const annotations = `{kubectl.kubernetes.io/last-applied-configuration: ${applied}}`;
  const from = foreignBackup([
    `v1 PersistentVolumeClaim metadata: {namespace: default, name: clone, annotations: ${annotations}}, spec: {}`,
  ]);
  const warnings: string[] = [];
  const open = openCluster({ kubeconfig: cluster.kubeconfig });
  await previewRestore(open, {
    from,
    warn: (...warning: Warning) => warnings.push(warningLine(...warning)),
  });
  expect(warnings).toEqual([expect.stringMatching(/default\/clone .* spec.dataSourceRef/)]);
});

test('an in-place restore fails if another restore has written to its PVC in the meantime', async () => {
  const namespace = await cluster.namespace('overwritten');
  const claim = await cluster.create(persistentVolumeClaims, claimOf(namespace, 'data'));
  const annotations = restoredMarks('second', claim.metadata.uid!);
  await patchClaim(cluster.client, claim, { annotations });
  await assertClaimsStillExist(cluster.client, [claim], 'second');
  await expect(assertClaimsStillExist(cluster.client, [claim], 'first')).rejects.toThrow(
    'written second',
  );
});
