// What a restore refuses, names and asks when its result could reach the original.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { PodSpec } from '../../src/core/api/generated/types.ts';
import { ordinalSets } from '../../src/core/api/ordinal/any-set.ts';
import { cronJobs, ingresses, networkPolicies } from '../../src/core/api/other-resources.ts';
import {
  deployments,
  namespaces,
  persistentVolumeClaims,
  secrets,
  services,
} from '../../src/core/api/resources.ts';
import { type Warning, warningLine } from '../../src/core/base/pure/warning.ts';
import { backup, openCluster, restore } from '../../src/index.ts';
import { previewRestore } from '../../src/tools/backup/restore/restore-preview.ts';
import { ordinal } from '../e2e/support/server.ts';
import { claimOf, useCluster } from './control-plane.ts';

const cluster = useCluster({});
const elsewhere = useCluster({});
const root = mkdtempSync(join(tmpdir(), 'ordinal-copies-'));
afterAll(() => rmSync(root, { recursive: true }));
const open = (other = cluster) => openCluster({ kubeconfig: other.kubeconfig });

/** Runs the command line against one of the clusters. */
function command(args: readonly string[], other = cluster) {
  const file = join(mkdtempSync(join(root, 'config-')), 'kubeconfig');
  writeFileSync(file, other.kubeconfig);
  return ordinal([...args, `--kubeconfig=${file}`]);
}

const UPLOADS = {
  containers: [{ name: 'c', image: 'i', volumeMounts: [{ name: 'uploads', mountPath: '/up' }] }],
  volumes: [{ name: 'uploads', nfs: { server: 'nas', path: '/uploads' } }],
};

/** Backs up a namespace with a Deployment, a schedule, an Ingress and a Secret. */
async function shop(pod: PodSpec = { containers: [{ name: 'c', image: 'i' }] }) {
  const namespace = await cluster.namespace('shop');
  const metadata = { namespace, name: 'web' };
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: pod };
  await cluster.create(deployments, {
    metadata,
    spec: { replicas: 0, selector: { matchLabels: labels }, template },
  });
  const ports = [{ port: 80 }];
  await cluster.create(services, { metadata, spec: { type: 'NodePort', selector: labels, ports } });
  const stringData = { url: `redis://:hunter2@db.${namespace}.svc:6379`, api: `web.${namespace}` };
  await cluster.create(secrets, { metadata, stringData });
  await cluster.create(ingresses, { metadata, spec: { rules: [{ host: 'shop.example' }] } });
  const everywhere = { podSelector: {}, policyTypes: ['Egress'], egress: [{}] };
  await cluster.create(networkPolicies, { metadata, spec: everywhere });
  const containers = [{ name: 'c', image: 'i', args: ['backup', 's3://bucket/shop', 'sts/db'] }];
  const jobTemplate = { spec: { template: { spec: { restartPolicy: 'Never', containers } } } };
  await cluster.create(cronJobs, { metadata, spec: { schedule: '0 0 29 2 *', jobTemplate } });
  const warnings: string[] = [];
  const from = join(root, namespace);
  const set = `namespace/${namespace}`;
  const warn = (...warning: Warning) => void warnings.push(warningLine(...warning));
  await backup(open(), { to: from, set, warn });
  const copy = { namespace: `${namespace}-copy`, name: 'web' };
  const original = { from, set, warn };
  const options = { ...original, newNamespace: copy.namespace };
  return { metadata, copy, original, options, ofBackup: warnings.splice(0), warnings };
}

test('restoring a copy names what it changes and what can reach the original, also in a dry run, and asks first', async () => {
  const { copy, options, warnings } = await shop();
  await previewRestore(open(), options);
  const ofDryRun = warnings.splice(0);
  expect(ofDryRun.join('\n')).toMatch(/in these objects: Secret web\..*spec.type=NodePort/s);
  expect(ofDryRun.join('\n')).not.toContain('hunter2');
  const declined = restore(open(), { ...options, confirm: async () => false });
  await expect(declined).rejects.toMatchObject({ code: 'ORD_RESTORE_DECLINED' });
  expect(warnings).toEqual(ofDryRun);
  expect(await cluster.get(namespaces, { name: copy.namespace })).toBeUndefined();
  await restore(open(), options);
  expect(warnings.join('\n')).toMatch(/CronJob \S+ .* s3:\/\/bucket\/shop.*kubectl patch/);
  expect(warnings.join('\n')).toMatch(/Ingress \S+ is not created .* host shop.example/);
  expect((await cluster.get(cronJobs, copy))?.spec?.suspend).toBe(true);
  expect(await cluster.get(ingresses, copy)).toBeUndefined();
  expect(await addressesOf(copy)).toEqual([`web.${copy.namespace}`, `db.${copy.namespace}.svc`]);
});

async function addressesOf(name: { namespace: string; name: string }) {
  const { api = '', url = '' } = (await cluster.get(secrets, name))?.data ?? {};
  return [atob(api), new URL(atob(url)).hostname];
}

test('a copy that may reach the original keeps its route, its schedule and Services that it lacks', async () => {
  const { metadata, copy, options, warnings } = await shop();
  await restore(open(), { ...options, mayReachOriginal: true });
  expect(warnings.join('\n')).toContain(`address db.${metadata.namespace}.svc`);
  expect((await cluster.get(cronJobs, copy))?.spec?.suspend).toBe(false);
  expect(await cluster.get(ingresses, copy)).toBeDefined();
  expect(await addressesOf(copy)).toEqual([
    `web.${copy.namespace}`,
    `db.${metadata.namespace}.svc`,
  ]);
});

test('a restored backup CronJob gets a warning in another cluster, but not in the original one', async () => {
  const { metadata, original, warnings } = await shop();
  await cluster.client.resource(cronJobs).delete(metadata);
  await restore(open(), { ...original, confirm: async () => false });
  expect(warnings).toEqual([]);
  await restore(open(elsewhere), original);
  expect(warnings.join('\n')).toMatch(/CronJob .*s3:\/\/bucket\/shop.*--exclude-kind/s);
  expect((await elsewhere.get(cronJobs, metadata))?.spec?.suspend).toBe(false);
  expect(await elsewhere.get(ingresses, metadata)).toBeDefined();
});

test("a copy that could write to the original's files is refused while that exists", async () => {
  const { metadata, copy, options, ofBackup } = await shop(UPLOADS);
  expect(ofBackup).toEqual([expect.stringContaining('nfs volume uploads (nas:/uploads)')]);
  const refusal = {
    message: expect.stringMatching(/Deployment \S+ can write to the original's nfs volume uploads/),
    action: expect.stringContaining('--may-reach-original'),
  };
  await expect(restore(open(), options)).rejects.toMatchObject(refusal);
  await expect(previewRestore(open(), options)).rejects.toMatchObject(refusal);
  expect(await cluster.get(namespaces, { name: copy.namespace })).toBeUndefined();
  await previewRestore(open(), { ...options, mayReachOriginal: true });
  await cluster.client.resource(deployments).delete(metadata);
  expect(await restore(open(), options)).toMatchObject({ hasWritten: true });
});

test("restoring a copy of an OrdinalSet is refused if an override mounts the original's PVC", async () => {
  const namespace = await cluster.namespace('override');
  const labels = { app: 'db' };
  await cluster.create(persistentVolumeClaims, claimOf(namespace, 'files'));
  const { containers } = UPLOADS;
  const volumes = [{ name: 'uploads', persistentVolumeClaim: { claimName: 'files' } }];
  await cluster.create(ordinalSets, {
    metadata: { namespace, name: 'db' },
    spec: {
      replicas: 0,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } },
      overrides: [{ ordinals: [0], template: { spec: { containers, volumes } } }],
    },
  });
  const from = join(root, namespace);
  const near = { ...open(), namespace };
  await backup(near, { to: from, set: 'oset/db' });
  await expect(restore(near, { from, newName: 'copy' })).rejects.toThrow("original's PVC files");
});

test('an isolated copy has no active schedule, route, open policy or writable share', async () => {
  const { copy, options } = await shop(UPLOADS);
  // The test of the NetworkPolicies needs nodes; the scenario `rehearsal` has them.
  const isolated = { ...options, isolated: true, mayReachOriginal: true };
  const { isolation } = await restore(open(), isolated);
  expect(isolation?.notIsolated).toEqual([expect.stringContaining('has not tested')]);
  expect((await cluster.get(cronJobs, copy))?.spec?.suspend).toBe(true);
  expect((await cluster.get(services, copy))?.spec?.type).toBe('ClusterIP');
  expect(await cluster.get(ingresses, copy)).toBeUndefined();
  expect((await cluster.get(deployments, copy))?.spec?.template.spec).toMatchObject({
    containers: [{ volumeMounts: [{ readOnly: true }] }],
  });
  const policies = await cluster.client.resource(networkPolicies).list(copy);
  expect(policies.items.map(({ metadata }) => metadata.name)).toEqual(['ordinal-isolated']);
  expect(await restore(open(), isolated)).toMatchObject({ hasWritten: false });
  const exposed = {
    metadata: { ...copy, name: 'exposed' },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
  };
  await expect(cluster.create(services, exposed)).rejects.toThrow('exceeded quota');
});

test('the backup of a cluster skips an isolated copy, and the namespaces that match a pattern', async () => {
  const { metadata, copy, options } = await shop();
  await restore(open(), { ...options, isolated: true, mayReachOriginal: true });
  const preview = await cluster.namespace('pr');
  const from = join(root, 'with-rehearsal');
  await backup(open(), { to: from, excludeNamespace: ['pr-*'] });
  const namespacesOf = async (...excludeNamespace: string[]) => {
    const { objects } = await previewRestore(open(), { from, excludeNamespace });
    const names = objects.map(({ object }) => object.metadata.name);
    return [metadata.namespace, copy.namespace, preview].filter((one) => names.includes(one));
  };
  expect([await namespacesOf(), await namespacesOf('sh*')]).toEqual([[metadata.namespace], []]);
});

test('the advice to lift the isolation or resume a schedule names what it would reach', async () => {
  const { metadata, copy, original } = await shop();
  const { stdout, stderr } = await command([
    'restore',
    original.from,
    original.set,
    `--new-namespace=${copy.namespace}`,
    '--isolated',
    '--may-reach-original',
    '--min-ready=1s',
  ]);
  expect(stderr).toContain('--min-ready has no effect');
  expect(stderr).toMatch(/suspended, because .*s3:\/\/bucket\/shop; to resume it anyway/);
  const [beforeLift, afterLift] = stdout.split(
    /--kubeconfig \S+ delete networkpolicy|delete networkpolicy .* --kubeconfig/,
  );
  expect(beforeLift).toContain(`db.${metadata.namespace}.svc`);
  expect(beforeLift).toContain('s3://bucket/shop');
  expect(beforeLift).toContain('Helm chart to the copy can end the isolation');
  expect(afterLift).toMatch(
    new RegExp(`deployments.*delete pods.*delete namespace ${copy.namespace}`, 's'),
  );
  expect(afterLift).toMatch(new RegExp(`not waited for the pods.*get pods -n ${copy.namespace}`));
  expect(stdout).not.toMatch(/hunter2|without --isolated/);
});

test('a restore does not warn of a volume that the backup lacks unless its workload is restored', async () => {
  const { metadata, original, warnings } = await shop(UPLOADS);
  const { namespace } = metadata;
  await cluster.create(deployments, {
    metadata: { namespace, name: 'other' },
    spec: {
      replicas: 0,
      selector: { matchLabels: { app: 'other' } },
      template: {
        metadata: { labels: { app: 'other' } },
        spec: { containers: [{ name: 'c', image: 'i' }] },
      },
    },
  });
  await backup(open(), { to: original.from, set: original.set });
  await previewRestore({ ...open(), namespace }, { ...original, set: 'deploy/other' });
  expect(warnings).toEqual([]);
  await previewRestore({ ...open(), namespace }, { ...original, set: 'deploy/web' });
  expect(warnings).toEqual([expect.stringContaining('nfs volume uploads')]);
});

test("backup list --this-cluster does not show another cluster's backup as the last complete one", async () => {
  const to = join(root, 'two-clusters');
  await backup(open(elsewhere), { to });
  const list = async (testCluster: typeof cluster) =>
    (await command(['backup', 'list', to, '--max-age=1h', '--this-cluster'], testCluster)).stdout;
  const [own, other] = await Promise.all([list(elsewhere), list(cluster)]);
  expect(own).toContain('LAST COMPLETE');
  expect(other).toContain('everything');
  expect(other).not.toContain('LAST COMPLETE');
});

test('an isolated restore is refused for a namespace that is in use, and for pods with hostNetwork', async () => {
  const { metadata, options, original } = await shop({ ...UPLOADS, hostNetwork: true });
  const isolate = (more: object) => restore(open(), { ...original, isolated: true, ...more });
  await expect(isolate({})).rejects.toThrow('needs one of its own');
  await expect(isolate({ newNamespace: metadata.namespace })).rejects.toThrow('also cut off');
  await expect(isolate(options)).rejects.toThrow("use the host's network");
});

test.for([{ newName: 'Fine_2' }, { newNamespace: 'Prod' }])(
  'a dry run of a restore refuses the invalid name in %o',
  async (name) => {
    await expect(previewRestore(open(), { from: root, ...name })).rejects.toThrow(
      'not a valid name',
    );
  },
);
