// What `ordinal audit` asks of a server, and what it reports to a user with few permissions.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { systemClock } from '../../../src/core/base/clock.ts';
import { createClient } from '../../../src/core/client/create-client.ts';
import { startControlPlane, type ControlPlane } from '../../../src/testing.ts';
import { auditCluster } from '../../../src/tools/audit/audit-cluster.ts';
import type { AuditReport } from '../../../src/tools/audit/report/report.ts';
import { Api } from '../../scenarios/cluster.ts';

const folder = mkdtempSync(join(tmpdir(), 'ordinal-audit-'));
let plane: ControlPlane;
let api: Api;

const claims = (names: string[]) =>
  names.map((name) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
  }));

beforeAll(async () => {
  plane = await startControlPlane();
  writeFileSync(join(folder, 'admin'), plane.kubeconfig);
  api = new Api(join(folder, 'admin'));
  const schema = { openAPIV3Schema: { type: 'object' } };
  const spec = {
    group: 'velero.io',
    scope: 'Namespaced',
    names: { plural: 'backups', kind: 'Backup' },
    versions: [{ name: 'v1', served: true, storage: true, schema }],
  };
  const metadata = { name: 'backups.velero.io' };
  const definition = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata,
    spec,
  };
  await api.apply([definition, ...claims(['one'])]);
  await api.kubectl(['wait', '--for=condition=Established', 'crd/backups.velero.io']);
});
afterAll(async () => {
  await plane.stop();
  rmSync(folder, { recursive: true, force: true });
});

function auditWith(client: Api['client']) {
  const options = {
    ownNamespace: 'default',
    maxAgeMs: 1,
    accepted: [],
    acceptedGaps: new Map(),
    write: () => ({ how: '', commands: [] }),
  };
  return auditCluster(options, {
    client,
    clock: systemClock,
    signal: new AbortController().signal,
  });
}

async function requestsOfAudit() {
  const sent: string[] = [];
  const { transport } = api.client;
  const client = createClient({
    watch: () => Promise.reject(new Error('it watches')),
    close: () => transport.close(),
    request: (request) => (
      sent.push(`${request.method} ${request.path}`),
      transport.request(request)
    ),
  });
  await auditWith(client);
  return sent.sort();
}

test('audit sends only GET requests, none for Secrets, and their number does not grow with the volumes', async () => {
  const sent = await requestsOfAudit();
  expect(sent).toContain('GET /apis/velero.io/v1/backups');
  expect(sent.filter((line) => !line.startsWith('GET ') || line.includes('secrets'))).toEqual([]);
  await api.apply(claims(['two', 'three']));
  expect(await requestsOfAudit()).toEqual(sent);
});

test('with the view role in one namespace, audit lists the resources that it may not read', async () => {
  await api.kubectl(['create', 'serviceaccount', 'reader']);
  await api.kubectl([
    'create',
    'rolebinding',
    'reader',
    '--clusterrole=view',
    '--serviceaccount=default:reader',
  ]);
  const token = (await api.kubectl(['create', 'token', 'reader'])).trim();
  const reader = join(folder, 'kubeconfig');
  const config = JSON.parse(await api.kubectl(['config', 'view', '--raw', '--flatten', '-o=json']));
  config.users[0].user = { token };
  writeFileSync(reader, JSON.stringify(config));
  const run = (...args: string[]) =>
    new Api(reader).tryOrdinal(['audit', '--output=json', ...args]);

  const { code, stdout, stderr } = await run();
  expect(stderr).toBe('');
  const { notExamined, volumes, examined } = JSON.parse(stdout) as AuditReport;
  expect([code, examined.namespace]).toEqual([2, 'default']);
  expect(volumes).toContainEqual(expect.objectContaining({ object: 'pvc/one' }));
  const resources = notExamined.map(({ resource }) => resource);
  expect(resources).toEqual(
    expect.arrayContaining(['backups.velero.io', 'namespaces', 'persistentvolumes']),
  );

  const accept = resources.map((resource) => ({
    rule: 'not-examined',
    resource,
    reason: 'a tenant',
  }));
  writeFileSync(join(folder, 'options.yaml'), JSON.stringify({ accept }));
  expect((await run('--config', join(folder, 'options.yaml'))).code).toBe(0);

  config.contexts[0].context.namespace = 'kube-system';
  writeFileSync(reader, JSON.stringify(config));
  expect(await run()).toMatchObject({ code: 2, stderr: expect.stringContaining('-n NAMESPACE') });
});

test('a backup CronJob in another namespace counts as a backup once its account may read the volumes', async () => {
  const inOps = (line: string) => api.kubectl(['-n', 'ops', ...line.split(' ')]);
  await inOps('create namespace ops');
  await inOps('create cronjob all --image=ordinal --schedule=@yearly -- ordinal backup s3://b');
  const status = JSON.stringify({ status: { lastSuccessfulTime: new Date().toISOString() } });
  await inOps(`patch cronjob/all --subresource=status --type=merge -p ${status}`);
  const backupOfVolume = async () => (await auditWith(api.client)).volumes[0]?.lastBackup?.by;
  expect(await backupOfVolume()).toBeUndefined();
  await inOps('create clusterrolebinding all --clusterrole=edit --serviceaccount=ops:default');
  expect(await backupOfVolume()).toBe("Ordinal's schedules");
  const sent = await requestsOfAudit();
  expect(sent).toContain('GET /apis/batch/v1/jobs');
  await api.apply(claims(['four']));
  expect(await requestsOfAudit()).toEqual(sent);
});

test('findings about a new copy in a scratch namespace are accepted automatically', async () => {
  const inCopy = (line: string) => api.kubectl(['-n', 'copy', ...line.split(' ')]);
  await inCopy('create namespace copy');
  await inCopy('label namespace/copy ordinal.dev/scratch=true');
  await inCopy('create deployment db --image=postgres:17 --replicas=0');
  for (const scope of [[], ['-n', 'copy']]) {
    const { stdout } = await api.tryOrdinal(['audit', '--output=json', ...scope]);
    expect((JSON.parse(stdout) as AuditReport).accepted).toMatchObject([
      { namespace: 'copy', rule: 'data-not-on-pvc' },
    ]);
  }
});

test("audit reads an operator's custom resources only if a PVC refers to them", async () => {
  const schema = {
    openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  };
  const types = [
    ['pxc.percona.com', 'PerconaXtraDBCluster'],
    ['pxc.percona.com', 'PerconaXtraDBClusterBackup'],
    ['example.com', 'Shop'],
  ] as const;
  await api.apply(
    types.map(([group, kind]) => {
      const plural = `${kind.toLowerCase()}s`;
      const versions = [{ name: 'v1', served: true, storage: true, schema }];
      return {
        apiVersion: 'apiextensions.k8s.io/v1',
        kind: 'CustomResourceDefinition',
        metadata: { name: `${plural}.${group}` },
        spec: { group, scope: 'Namespaced', names: { plural, kind }, versions },
      };
    }),
  );
  await api.kubectl(['wait', '--for=condition=Established', 'crd', '--all']);
  expect((await requestsOfAudit()).join()).not.toMatch(/percona|example/);

  const [cluster, backup, shop] = types.map(([group, kind]) => ({
    apiVersion: `${group}/v1`,
    kind,
  }));
  const annotations = { 'meta.helm.sh/release-name': 'shop' };
  await api.apply([{ ...shop!, metadata: { name: 'shop', annotations } }]);
  const uid = await api.kubectl(['get', 'shop/shop', '-o', 'jsonpath={.metadata.uid}']);
  const ownerReferences = [{ ...shop!, name: 'shop', uid }];
  const labels = {
    'app.kubernetes.io/name': 'percona-xtradb-cluster',
    'app.kubernetes.io/instance': 'db',
  };
  await api.apply([
    {
      ...cluster!,
      metadata: { name: 'db', finalizers: ['percona.com/delete-pxc-pvc'], ownerReferences },
    },
    { ...claims(['datadir'])[0]!, metadata: { name: 'datadir', labels } },
  ]);
  const status = { state: 'Succeeded', completed: new Date(Date.now() + 5000).toISOString() };
  await api.apply([{ ...backup!, metadata: { name: 'b' }, spec: { pxcCluster: 'db' }, status }]);
  const { volumes } = await auditWith(api.client);
  expect(volumes.find(({ object }) => object === 'pvc/datadir')).toMatchObject({
    lastBackup: { by: 'Percona' },
    deletedBy: ['helm uninstall', 'deleting perconaxtradbcluster/db', 'deleting shop/shop'],
  });
});

test('a namespace that does not exist is an error', async () => {
  const { code, stderr } = await api.tryOrdinal(['audit', '-n', 'misspelled']);
  expect([code, stderr]).toEqual([2, expect.stringContaining('"misspelled" not found')]);
});
