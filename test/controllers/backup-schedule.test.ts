// What `ordinal integration backup` prints for a bucket. No node runs here, so the tests run each
// container's command as the kubelet would: with its account, its variables and its mounted keys.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import type { Container, PodSpec } from '../../src/core/api/generated/types.ts';
import { cronJobs } from '../../src/core/api/other-resources.ts';
import {
  persistentVolumeClaims,
  persistentVolumes,
  secrets,
  serviceAccounts,
  statefulSets,
  storageClasses,
} from '../../src/core/api/resources.ts';
import { snapshotDefinitions } from '../../src/core/api/snapshot/snapshot-definitions.ts';
import { volumeSnapshotContents } from '../../src/core/api/snapshot/snapshot-resources.ts';
import { type Warning, warningLine } from '../../src/core/base/pure/warning.ts';
import { applyManifests } from '../../src/core/client/apply-manifests.ts';
import { objectsOf } from '../../src/core/client/manifest-objects.ts';
import { operationContextOf } from '../../src/core/volume-copy/operation-context.ts';
import { openCluster } from '../../src/index.ts';
import { deleteRetainedCopies } from '../../src/tools/backup/create/snapshots/retained-copies.ts';
import { sha256 } from '../../src/tools/backup/format/backup-format.ts';
import { startS3Server } from '../../src/tools/backup/testing/s3-server.ts';
import { ordinal } from '../e2e/support/server.ts';
import { claimOf, createVolume, useCluster } from './control-plane.ts';

const cluster = useCluster({});
beforeAll(() => applyManifests(cluster.client, snapshotDefinitions));

async function applySchedule(namespace: string, ...options: string[]): Promise<void> {
  const words = ['integration', 'backup', 's3://bucket/shop', 'sts/db', '--image=ordinal'];
  const { stdout } = await ordinal([...words, '-n', namespace, ...options]);
  await applyManifests(cluster.client, objectsOf(stdout, 'the schedule'));
}

async function kubeconfigOf(namespace: string, name: string): Promise<string> {
  const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', metadata: {} };
  const reply = await cluster.client
    .resource(serviceAccounts)
    .createSubresource({ namespace, name, subresource: 'token' }, { ...request, spec: {} });
  const { token } = (reply as unknown as { status: { token: string } }).status;
  return cluster.kubeconfig.replace(/( +client-.*\n)+( +token:).*/, `$2 ${token}`);
}

async function secretData(namespace: string, name = ''): Promise<[string, string][]> {
  const { data = {} } = await cluster.client.resource(secrets).get({ namespace, name });
  return Object.entries(data).map(([key, value]) => [key, atob(value)]);
}

async function runContainer(namespace: string, pod: PodSpec, container: Container) {
  const root = mkdtempSync(join(tmpdir(), 'ordinal-schedule-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const env: Record<string, string> = { HOME: root, KUBECONFIG: join(root, 'kubeconfig') };
  // Only the Secret may provide credentials.
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) env[name] = '';
  writeFileSync(join(root, 'kubeconfig'), await kubeconfigOf(namespace, pod.serviceAccountName!));
  for (const { secretRef } of container.envFrom ?? []) {
    Object.assign(env, Object.fromEntries(await secretData(namespace, secretRef?.name)));
  }
  let args = container.args ?? [];
  for (const { name, mountPath } of container.volumeMounts ?? []) {
    const { secretName } = pod.volumes?.find((volume) => volume.name === name)?.secret ?? {};
    mkdirSync(join(root, mountPath));
    for (const [key, value] of await secretData(namespace, secretName)) {
      writeFileSync(join(root, mountPath, key), value);
    }
    args = args.map((word) => word.replace(`=${mountPath}/`, `=${root}${mountPath}/`));
  }
  const { code, stdout, stderr } = await ordinal(args, { env });
  return `${code} ${stdout}${stderr}`;
}

/** The exit code and the output of each container. */
async function runCronJob(namespace: string, name: string): Promise<string[]> {
  const { spec } = await cluster.client.resource(cronJobs).get({ namespace, name });
  const pod = spec!.jobTemplate.spec!.template.spec!;
  const results: string[] = [];
  for (const container of [...(pod.initContainers ?? []), ...pod.containers]) {
    results.push(await runContainer(namespace, pod, container));
  }
  return results;
}

/** Creates a set without members and the Secrets of its schedule, and returns the bucket. */
async function prepare(namespace: string) {
  const bucket = await startS3Server('bucket');
  onTestFinished(() => bucket.stop());
  const identity = await generateIdentity();
  const keys = { identity, recipients: await identityToRecipient(identity) };
  for (const [name, stringData] of Object.entries({ s3: bucket.environment, age: keys })) {
    await cluster.create(secrets, { metadata: { namespace, name }, stringData });
  }
  const labels = { app: 'db' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'db' }] } };
  const spec = { replicas: 0, selector: { matchLabels: labels }, template };
  await cluster.create(statefulSets, { metadata: { namespace, name: 'db' }, spec });
  return bucket;
}

test('the Jobs take the credentials of the bucket and the keys from Secrets', async () => {
  const namespace = await cluster.namespace('nightly');
  const bucket = await prepare(namespace);
  await applySchedule(namespace, '--s3-secret=s3', '--key-secret=age');

  const [backup, verify] = await runCronJob(namespace, 'db-backup');
  expect(backup).toMatch(/^0 \S+\.db: 1 objects/);
  expect(bucket.uploads).toContainEqual(expect.stringMatching(/^shop\/.*\/objects\.yaml\.age$/));
  // To get this far, it has decrypted the backup and taken the scratch namespace.
  expect(verify).toMatch(/^1 .*has no members to start/s);
  expect(await runCronJob(namespace, 'db-backup-age')).toEqual([
    expect.stringMatching(/^1 NAME.* complete .*has no verified backup/s),
  ]);

  for (const [key, object] of bucket.objects)
    if (key.includes('objects.yaml')) object.content = Buffer.of(1);
  const { spec } = await cluster.client.resource(cronJobs).get({ namespace, name: 'db-backup' });
  const pod = spec!.jobTemplate.spec!.template.spec!;
  expect(await runContainer(namespace, pod, pod.containers[0]!)).toContain('ORD_BACKUP_DAMAGED');
  expect((await runCronJob(namespace, 'db-backup-age')).join()).toMatch(/ complete +failed/);
});

test('the backup age check fails while the bucket refuses deletions, unless the retention policy expects that', async () => {
  const namespace = await cluster.namespace('locked');
  const bucket = await prepare(namespace);
  bucket.refuse = ({ method }) =>
    method === 'DELETE' ? [403, '<Code>AccessDenied</Code>'] : undefined;
  const apply = (...more: string[]) =>
    applySchedule(namespace, '--s3-secret=s3', '--no-verify', '--keep=1', '--max-age=2d', ...more);
  const run = async (name: string) => (await runCronJob(namespace, name)).join();
  await apply();
  await run('db-backup');
  for (const [key, object] of new Map(bucket.objects)) {
    for (const day of ['20200101T', '20200110T', '20200111T'])
      bucket.objects.set(key.replace(/\d{8}T/, day), object);
  }
  expect(await run('db-backup')).toMatch(/^0 .*could not be deleted/s);
  expect(await run('db-backup-age')).toMatch(/^1 .*retention has not deleted 20200101T\S+;/s);
  await apply('--keep-within=30d');
  expect(await run('db-backup-age')).toMatch(/^0 /);
});

test("the backup age check counts neither another cluster's backups nor those dated in the future", async () => {
  const namespace = await cluster.namespace('shared');
  const { objects } = await prepare(namespace);
  await applySchedule(namespace, '--s3-secret=s3', '--no-verify');
  await runCronJob(namespace, 'db-backup');
  const check = async () => (await runCronJob(namespace, 'db-backup-age')).join();
  expect(await check()).toMatch(/^0 NAME.* CLUSTER\n.* [0-9a-f]{8}\n/);
  const own = new Map(objects);
  objects.clear();
  for (const [key, object] of own) objects.set(key.replace(/\d{8}T/, '29990101T'), object);
  expect(await check()).toMatch(/^1 .*time in the future.*has no good backup/s);

  const fileOf = (file: string) => [...own].find(([key]) => key.endsWith(file))![1];
  const info = fileOf('backup.yaml');
  const sums = fileOf('SHA256SUMS');
  const digest = sha256(info.content);
  info.content = Buffer.from(
    `${info.content.toString().replace(/^identity:\n( .*\n)+/m, '')}identity: {system: other}\n`,
  );
  sums.content = Buffer.from(sums.content.toString().replace(digest, sha256(info.content)));
  objects.clear();
  for (const [key, object] of own) objects.set(key, object);
  expect(await check()).toMatch(/^1 .* complete .* other\n.*has no good backup/s);
});

test('partial backups fail the Job and expire, and the last complete one stays', async () => {
  const namespace = await cluster.namespace('partial');
  const { objects } = await prepare(namespace);
  await applySchedule(namespace, '--s3-secret=s3', '--keep=1', '--keep-within=1s');
  const { spec } = await cluster.client.resource(cronJobs).get({ namespace, name: 'db-backup' });
  const pod = spec!.jobTemplate.spec!.template.spec!;
  const night = async (day: string) => {
    const before = new Set(objects.keys());
    const result = await runContainer(namespace, pod, pod.initContainers![0]!);
    for (const [key, object] of [...objects].filter(([name]) => !before.has(name))) {
      objects.delete(key);
      objects.set(key.replace(/\d{8}T/, `202001${day}T`), object);
    }
    return result[0];
  };
  const codes = [await night('01')];
  const volumeMounts = [{ name: 'data', mountPath: '/var/lib/postgresql/data' }];
  const onNode = {
    containers: [{ name: 'c', image: 'postgres:17', volumeMounts }],
    volumes: [{ name: 'data', hostPath: { path: '/pg' } }],
  };
  const body = { spec: { template: { spec: onNode } } };
  await cluster.client
    .resource(statefulSets)
    .patch({ namespace, name: 'db' }, { type: 'merge', body });
  for (const day of ['02', '03', '04', '05']) codes.push(await night(day));
  expect(codes).toEqual(['0', '3', '3', '3', '3']);
  const days = [...objects.keys()].flatMap(
    (key) => /202001(\d\d)T.*SHA256SUMS/.exec(key)?.[1] ?? [],
  );
  // --keep-within is measured from the second newest.
  expect(days.toSorted()).toEqual(['01', '04', '05']);
});

test('a target that no Job can write to is refused', async () => {
  const { stderr } = await ordinal(['integration', 'backup', 'gs://b', 'ns/shop', '--image=i']);
  expect(stderr).toContain('a Job cannot write to gs://b');
});

test('the Jobs report retained temporary volumes and snapshots, and delete them with --delete-retained', async () => {
  const namespace = await cluster.namespace('retained');
  const metadata = { name: 'kept' };
  await cluster.create(storageClasses, { metadata, provisioner: 'a.b', reclaimPolicy: 'Retain' });
  const wanted = claimOf(namespace, 'data-db-0', { storageClassName: 'kept' });
  const claim = await cluster.create(persistentVolumeClaims, wanted);
  const source = { namespace, name: 'ordinal-backup-b2c4d-0-0' };
  await createVolume(cluster, 'disk', {
    claimRef: source,
    persistentVolumeReclaimPolicy: 'Retain',
  });
  await cluster.create(volumeSnapshotContents, {
    metadata: { name: 'snapshot' },
    spec: {
      deletionPolicy: 'Retain',
      driver: 'a.b',
      source: { volumeHandle: 'disk' },
      volumeSnapshotRef: source,
    },
  });
  const plan = { groups: [], classes: new Map([[claim, { retains: true }]]) };
  const cleanUp = async (...options: string[]) => {
    await applySchedule(namespace, ...options);
    const { client } = openCluster({ kubeconfig: await kubeconfigOf(namespace, 'db-backup') });
    const warnings: string[] = [];
    const backup = { claims: [claim], plan, volumes: ['disk'], contents: ['snapshot'] };
    await deleteRetainedCopies(
      client,
      backup,
      operationContextOf({ warn: (...warning: Warning) => warnings.push(warningLine(...warning)) }),
    );
    return warnings;
  };
  expect(await cleanUp()).toEqual([
    expect.stringMatching(/PersistentVolumes .*: disk; .*forbidden/),
    expect.stringMatching(/VolumeSnapshotContents .*: snapshot; .*forbidden/),
  ]);
  expect(await cleanUp('--delete-retained')).toEqual([]);
  const volume = await cluster.get(persistentVolumes, { name: 'disk' });
  expect(volume?.spec?.persistentVolumeReclaimPolicy).toBe('Delete');
  expect(await cluster.get(volumeSnapshotContents, { name: 'snapshot' })).toBeUndefined();
});

test('the generated CronJobs always get --keep-within=48h in addition to the given retention options', async () => {
  const words = ['integration', 'backup', 's3://bucket/shop', 'sts/db', '--image=ordinal'];
  const { stdout } = await ordinal([...words, '--keep=3']);
  const policy = ['--keep-within=48h', '--keep=3'];
  expect(stdout.match(/--keep\S*/g)).toEqual([...policy, ...policy, ...policy]);
});

test('each Job opts out of service meshes, has a deadline before the next run, and supports OpenShift', async () => {
  const words =
    'integration backup restic:azure:c:/ -A --image=i --restic-secret=r --openshift --timeout=2m';
  const { stdout } = await ordinal(words.split(' '));
  const hours = [...stdout.matchAll(/activeDeadlineSeconds: (\d+)/g)].map(
    ([, n]) => Number(n) / 3600,
  );
  expect(hours).toEqual([22.1, 0.85, 20.4, 20.4, 20.4]);
  for (const mark of [/sidecar.istio.io\/inject/g, /azure.workload.identity\/use/g])
    expect(stdout.match(mark)).toHaveLength(5);
  expect(stdout.match(/--timeout=2m/g)).toHaveLength(2);
  expect(stdout).toContain('pod-security.kubernetes.io/enforce: baseline');
  expect(stdout).not.toMatch(/runAsUser|fsGroup:/);
});
