// A storage driver in a pod, installed as its chart would: it mounts volumes for other pods.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { nodeMount, nodeVolume, pod, shell, WAIT_FOR_TERM } from '../support/manifests.ts';
import { describeWithPods, TestServer } from '../support/server.ts';
import { until } from '../support/until.ts';

const DRIVER = 'disk.example.com';
const KUBELET = '/var/lib/kubelet';

const directory = (name: string, path: string) => ({
  name,
  hostPath: { path, type: 'DirectoryOrCreate' },
});

/** What charts of drivers have for each node. */
const driverPod = (folder: string) => {
  const container = {
    name: 'driver',
    image: 'host',
    command: [nodeMount.mountPath, '/program/driver.mjs', DRIVER],
    env: [{ name: 'NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
    securityContext: { privileged: true },
    volumeMounts: [
      nodeMount,
      { name: 'program', mountPath: '/program' },
      { name: 'data', mountPath: '/csi-data' },
      { name: 'socket', mountPath: '/csi' },
      { name: 'registration', mountPath: '/registration' },
      { name: 'pods', mountPath: `${KUBELET}/pods`, mountPropagation: 'Bidirectional' },
    ],
  };
  const volumes = [
    nodeVolume,
    directory('program', folder),
    directory('data', join(folder, 'data')),
    directory('socket', `${KUBELET}/plugins/${DRIVER}`),
    { name: 'registration', hostPath: { path: `${KUBELET}/plugins_registry`, type: 'Directory' } },
    directory('pods', `${KUBELET}/pods`),
  ];
  return pod('driver', container, { volumes });
};

const size = { storage: '1Gi' };
const accessModes = ['ReadWriteOnce'];
const VOLUME = {
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'outside' },
  spec: {
    accessModes,
    capacity: size,
    storageClassName: 'outside',
    csi: { driver: DRIVER, volumeHandle: 'vol-1' },
  },
};
const CLAIM = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data' },
  spec: { accessModes, resources: { requests: size }, storageClassName: 'outside' },
};
const user = pod(
  'user',
  shell(WAIT_FOR_TERM, { volumeMounts: [{ name: 'data', mountPath: '/data' }] }),
  { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] },
);

describeWithPods('a storage driver', () => {
  const server = new TestServer('--detach');
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-driver-'));
  const ready = (name: string) =>
    server.kubectl('wait', '--for=condition=Ready', `pod/${name}`, '--timeout=60s');
  const attachments = async () =>
    (await server.kubectl('get', 'volumeattachments', '--output', 'name')).trim();
  const attach = async () => {
    await until('the attachment', async () => (await attachments()) !== '');
    const status = JSON.stringify({ status: { attached: true } });
    const how = ['--subresource=status', '--type=merge', '--patch', status];
    await server.kubectl('patch', await attachments(), ...how);
  };

  beforeAll(async () => {
    await build({
      entryPoints: [fileURLToPath(new URL('csi-driver.ts', import.meta.url))],
      outfile: join(folder, 'driver.mjs'),
      bundle: true,
      platform: 'node',
      format: 'esm',
    });
    await server.start();
    await server.apply(driverPod(folder));
    await server.untilField('csinodes', '{.items[*].spec.drivers[*].name}', { is: DRIVER });
  });
  afterAll(async () => {
    await server.dispose();
    rmSync(folder, { recursive: true, force: true });
  });

  test('a pod starts once its CSI volume is attached, and the next pod sees the same data', async () => {
    for (const object of [VOLUME, CLAIM, user]) await server.apply(object);
    await attach();
    await ready('user');
    expect(await server.kubectl('get', 'events')).not.toContain('forbidden');
    await server.kubectl('exec', 'user', '--', 'sh', '-c', 'echo kept >/data/file');
    expect(readFileSync(join(folder, 'data/vol-1/file'), 'utf8')).toBe('kept\n');
    await server.kubectl('delete', 'pod', 'user');
    await until('the detachment', async () => (await attachments()) === '');
    await server.apply(user);
    await attach();
    await ready('user');
    expect(await server.kubectl('exec', 'user', '--', 'cat', '/data/file')).toBe('kept\n');
  });

  test('a CSI volume stays mounted when the server is killed, and the next server unmounts it', async () => {
    await server.kill();
    await server.start();
    expect(await server.kubectl('exec', 'user', '--', 'cat', '/data/file')).toBe('kept\n');
    await server.kubectl('delete', 'pod', 'user');
    await until('the detachment', async () => (await attachments()) === '');
    const mounts = ['exec', 'driver', '--', 'grep', '-c', 'kubernetes.io~csi', '/proc/mounts'];
    expect((await server.run(mounts)).stdout).toBe('0\n');
    const calls = (await server.kubectl('logs', 'driver')).match(/^Node(?!Get)\w+/gm);
    const once = [
      'NodeStageVolume',
      'NodePublishVolume',
      'NodeUnpublishVolume',
      'NodeUnstageVolume',
    ];
    expect(calls).toEqual([...once, ...once]);
    expect(readFileSync(join(folder, 'data/vol-1/file'), 'utf8')).toBe('kept\n');
  });
});
