// Volumes of claims as a pod sees them: their size, their growth, their data after a crash.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { probeSandbox } from '../../../src/cluster/node/runtime/sandbox/probe-sandbox.ts';
import { pod, shell, WAIT_FOR_TERM } from '../support/manifests.ts';
import { describeWithPods, ordinal, TestServer } from '../support/server.ts';
import { until } from '../support/until.ts';

const { volumeSizes } = (await probeSandbox()).runtime;

const SNAPSHOT_GROUP = 'snapshot.storage.k8s.io';

const claim = (name: string, storage: string, more: object = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } }, ...more },
});

const user = (name: string, claimName: string) =>
  pod(name, shell(WAIT_FOR_TERM, { volumeMounts: [{ name: 'data', mountPath: '/data' }] }), {
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
  });

describeWithPods('volumes', () => {
  const server = new TestServer('--detach');
  const inPod = async (name: string, script: string) =>
    (await server.kubectl('exec', name, '--', 'sh', '-c', script)).trim();
  const start = async (name: string, claimName: string) => {
    await server.apply(user(name, claimName));
    await server.kubectl('wait', '--for=condition=Ready', `pod/${name}`, '--timeout=30s');
  };
  const sizeIn = (name: string) => inPod(name, 'df -h --output=size /data | tail -1');
  const eventsOf = (name: string) =>
    server.kubectl('get', 'events', '--field-selector', `involvedObject.name=${name}`);

  beforeAll(async () => {
    await server.start();
  });
  afterAll(async () => {
    await server.dispose();
  });

  test.runIf(volumeSizes)(
    'df shows the size of the PVC, and writing more fails with "No space left on device"',
    async () => {
      await server.apply(claim('sized', '40Mi'));
      await start('writer', 'sized');
      expect(await sizeIn('writer')).toBe('40M');
      const write = 'echo kept >/data/file; head -c 50M /dev/zero >/data/big; rm /data/big';
      expect(await inPod('writer', `(${write}) 2>&1`)).toContain('No space left on device');
      expect((await server.kubectl('get', 'pvc', 'sized')).split('\n')[1]).toContain(' 40Mi ');
    },
  );

  test.runIf(volumeSizes)(
    'SS-874: a volume is expanded and keeps its data, even if the server is killed meanwhile',
    async () => {
      const grown = JSON.stringify(claim('sized', '80Mi'));
      await server.kubectl('patch', 'pvc', 'sized', '-p', grown);
      const path = '{.status.capacity.storage} {.status.conditions[*].type}';
      const seen = await server.untilField('pvc sized', path, {
        is: /^80Mi $|FileSystemResizePending$/,
      });
      await server.kill();
      await server.start();
      expect(await inPod('writer', 'cat /data/file')).toBe('kept');
      if (seen !== '80Mi ') {
        // This kernel does not let us grow it under the pod.
        await server.kubectl('delete', 'pod', 'writer');
        await start('writer', 'sized');
        await server.untilField('pvc sized', path, { is: '80Mi ' });
      }
      expect(await eventsOf('sized')).toContain('FileSystemResizeSuccessful');
      expect(await sizeIn('writer')).toBe('80M');
      expect(await inPod('writer', 'cat /data/file')).toBe('kept');
    },
  );

  test.runIf(volumeSizes)('OS-408: a volume of an OrdinalSet grows before it is full', async () => {
    const volumeMounts = [{ name: 'data', mountPath: '/data' }];
    const write = 'head -c 30M /dev/zero >/data/rows';
    await server.apply({
      apiVersion: 'apps.ordinal.dev/v1alpha1',
      kind: 'OrdinalSet',
      metadata: { name: 'filled' },
      spec: {
        replicas: 1,
        selector: { matchLabels: { app: 'filled' } },
        volumeGrowth: { threshold: '70%', increase: '100%', limit: '1Gi' },
        template: {
          metadata: { labels: { app: 'filled' } },
          spec: {
            initContainers: [{ ...shell(write, { volumeMounts }), name: 'write' }],
            containers: [shell(WAIT_FOR_TERM, { volumeMounts })],
          },
        },
        volumeClaimTemplates: [claim('data', '40Mi')],
      },
    });
    const asked = '{.spec.resources.requests.storage}';
    await server.untilField('pvc data-filled-0', asked, { is: '80Mi' });
    await server.kubectl('delete', 'ordinalset/filled');
    await server.kubectl('delete', 'pvc/data-filled-0');
  });

  test.runIf(!volumeSizes)(
    'a PVC reports if its size is not enforced on this machine',
    async () => {
      await server.apply(claim('sized', '40Mi'));
      await start('writer', 'sized');
      expect(await eventsOf('sized')).toContain('SizeNotEnforced');
    },
  );

  test.runIf(volumeSizes)(
    'a raw block volume is a device that grows and keeps its data',
    async () => {
      const raw = { volumeMode: 'Block' };
      const device = (name: string, claimName: string, script: string) =>
        pod(name, shell(script, { volumeDevices: [{ name: 'data', devicePath: '/dev/xvda' }] }), {
          securityContext: { runAsUser: 1000, runAsGroup: 1000 },
          volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
        });
      await server.apply(claim('raw', '16Mi', raw));
      // Two blocks of which the second is never ahead, and never two behind.
      const write = 'printf %512d $i | dd of=/dev/xvda conv=notrunc bs=512 status=none seek';
      const count = `i=1000; while :; do i=$((i + 1)); ${write}=0; ${write}=9; done`;
      await server.apply(device('counter', 'raw', count));
      await server.kubectl('wait', '--for=condition=Ready', 'pod/counter', '--timeout=30s');
      const size = 'blockdev --getsize64 /dev/xvda';
      expect(await inPod('counter', size)).toBe(String(16 * 2 ** 20));
      await server.kubectl('patch', 'pvc', 'raw', '-p', JSON.stringify(claim('raw', '24Mi', raw)));
      await server.untilField('pvc raw', '{.status.capacity.storage}', { is: '24Mi' });
      expect(await inPod('counter', size)).toBe(String(24 * 2 ** 20));
      await server.apply({
        apiVersion: 'snapshot.storage.k8s.io/v1',
        kind: 'VolumeSnapshot',
        metadata: { name: 'raw' },
        spec: { source: { persistentVolumeClaimName: 'raw' } },
      });
      await server.untilField('volumesnapshot raw', '{.status.readyToUse}', { is: 'true' });
      await server.kill();
      await server.start();
      const dataSource = { apiGroup: SNAPSHOT_GROUP, kind: 'VolumeSnapshot', name: 'raw' };
      await server.apply(claim('raw-again', '32Mi', { ...raw, dataSource }));
      await server.apply(device('raw-reader', 'raw-again', WAIT_FOR_TERM));
      await server.kubectl('wait', '--for=condition=Ready', 'pod/raw-reader', '--timeout=30s');
      const read =
        'for n in 0 9; do dd if=/dev/xvda bs=512 count=1 status=none skip=$n; echo; done';
      const counts = async (name: string) => (await inPod(name, read)).split('\n').map(Number);
      const [first = 0, second = 0] = await counts('raw-reader');
      expect(second).toBeGreaterThan(1000);
      expect([0, 1]).toContain(first - second);
      expect(await inPod('raw-reader', size)).toBe(String(32 * 2 ** 20));
      await server.kubectl('delete', 'pod', 'counter');
      await server.apply(device('counter', 'raw', WAIT_FOR_TERM));
      await server.kubectl('wait', '--for=condition=Ready', 'pod/counter', '--timeout=30s');
      expect((await counts('counter'))[0]).toBeGreaterThan(first);
      await server.kubectl('delete', 'pod/counter', 'pod/raw-reader', 'volumesnapshot/raw');
    },
  );

  test.runIf(!volumeSizes)(
    'a PVC reports if this machine does not support raw block volumes',
    async () => {
      await server.apply(claim('raw', '16Mi', { volumeMode: 'Block' }));
      await server.apply(user('raw', 'raw'));
      await until('the event', async () => /ProvisioningFailed.* root/.test(await eventsOf('raw')));
      await server.kubectl('delete', 'pod/raw', 'pvc/raw');
    },
  );

  test('a snapshot is point-in-time consistent, survives a crash, and can be restored and cloned', async () => {
    // Two files that are never more than a line apart.
    const script = 'while :; do echo x >>/data/first; echo x >>/data/second; done';
    await server.kubectl('exec', 'writer', '--', 'sh', '-c', `(${script}) >/dev/null 2>&1 &`);
    await server.apply({
      apiVersion: 'snapshot.storage.k8s.io/v1',
      kind: 'VolumeSnapshot',
      metadata: { name: 'moment' },
      spec: { source: { persistentVolumeClaimName: 'sized' } },
    });
    const seen = '{.metadata.finalizers[0]}';
    await server.untilField('volumesnapshot moment', seen, { is: /protection/ });
    await server.kill();
    await server.start();
    await server.untilField('volumesnapshot moment', '{.status.readyToUse}', { is: 'true' });
    const dataSource = { apiGroup: SNAPSHOT_GROUP, kind: 'VolumeSnapshot', name: 'moment' };
    await server.apply(claim('restored', '90Mi', { dataSource }));
    await start('reader', 'restored');
    const clone = { kind: 'PersistentVolumeClaim', name: 'sized' };
    await server.apply(claim('cloned', '90Mi', { dataSource: clone }));
    await start('twin', 'cloned');
    for (const name of ['reader', 'twin']) {
      const lines = await inPod(name, 'wc -l </data/first; wc -l </data/second');
      const [first = 0, second = 0] = lines.split('\n').map(Number);
      expect(second).toBeGreaterThan(0);
      expect([0, 1]).toContain(first - second);
      if (volumeSizes) expect(await sizeIn(name)).toBe('90M');
    }
    const before = Number(await inPod('writer', 'wc -l </data/first'));
    await until('the writer continues', async () => {
      return Number(await inPod('writer', 'wc -l </data/first')) > before;
    });
  });

  test('deleting a snapshot deletes its data, and volumes restored from it keep theirs', async () => {
    await server.kubectl('delete', 'volumesnapshot', 'moment');
    expect(await server.kubectl('get', 'volumesnapshotcontents', '--output', 'name')).toBe('');
    expect(readdirSync(join(server.dataDir, 'volumes/snapshots'))).toEqual([]);
    expect(Number(await inPod('reader', 'wc -l </data/first'))).toBeGreaterThan(0);
  });

  test('a group snapshot captures all its volumes at the same point in time', async () => {
    const names = ['first', 'second'];
    const labels = { group: 'pair' };
    for (const name of names) {
      await server.apply({ ...claim(name, '40Mi'), metadata: { name, labels } });
    }
    const script = `
i=1000
while :; do
  i=$((i + 1))
  echo $i 1<>/first/count
  echo $i 1<>/second/count
done`;
    const volumeMounts = names.map((name) => ({ name, mountPath: `/${name}` }));
    const volumesOf = (prefix: string) => ({
      volumes: names.map((name) => ({
        name,
        persistentVolumeClaim: { claimName: `${prefix}${name}` },
      })),
    });
    await server.apply(pod('pair', shell(script, { volumeMounts }), volumesOf('')));
    await server.kubectl('wait', '--for=condition=Ready', 'pod/pair', '--timeout=30s');
    await server.apply({
      apiVersion: 'groupsnapshot.storage.k8s.io/v1',
      kind: 'VolumeGroupSnapshot',
      metadata: { name: 'pair' },
      spec: { source: { selector: { matchLabels: labels } } },
    });
    await server.untilField('volumegroupsnapshot pair', '{.status.readyToUse}', { is: 'true' });
    const path =
      '{range .items[*]}{.spec.source.persistentVolumeClaimName} {.metadata.name}{"\\n"}{end}';
    const snapshots = await server.field('volumesnapshots', path);
    for (const [, source, snapshot] of snapshots.matchAll(/^(first|second) (.*)$/gm)) {
      const dataSource = { apiGroup: SNAPSHOT_GROUP, kind: 'VolumeSnapshot', name: snapshot };
      await server.apply(claim(`old-${source}`, '40Mi', { dataSource }));
    }
    const reader = shell(WAIT_FOR_TERM, { volumeMounts });
    await server.apply(pod('old-pair', reader, volumesOf('old-')));
    await server.kubectl('wait', '--for=condition=Ready', 'pod/old-pair', '--timeout=30s');
    const counts = await inPod('old-pair', 'cat /first/count /second/count');
    const [first = 0, second = 0] = counts.split('\n').map(Number);
    expect(second).toBeGreaterThan(1000);
    expect([0, 1]).toContain(first - second);
    await server.kubectl('delete', 'pod', 'pair', 'old-pair', '--grace-period=0', '--force');
    await server.kubectl('delete', 'volumegroupsnapshot', 'pair');
    expect(await server.kubectl('get', 'volumesnapshots', '--output', 'name')).toBe('');
    expect(readdirSync(join(server.dataDir, 'volumes/snapshots'))).toEqual([]);
  });

  test('the usage of PVCs is reported as by a kubelet', async () => {
    const path = '/api/v1/nodes/ordinal-0/proxy/metrics';
    const capacity = /^kubelet_volume_stats_capacity_bytes\{.*claim="sized"\} (\d+)$/m;
    const bytes = Number(capacity.exec(await server.kubectl('get', '--raw', path))?.[1]);
    if (volumeSizes) expect(bytes).toBe(80 * 2 ** 20);
    else expect(bytes).toBeGreaterThan(0);
    const { stdout } = await ordinal(['df'], { env: server.environment });
    const usage = volumeSizes ? '.* [0-9]+% +writer +([0-9]+%|-)' : '+- .* shared +writer +-';
    expect(stdout).toMatch(new RegExp(`^default +sized +[0-9.]+[MGT]i ${usage}$`, 'm'));
  });

  test('a pod that writes more than its limits is evicted', async () => {
    const mounts = { volumeMounts: [{ name: 'scratch', mountPath: '/scratch' }] };
    const script = `head -c 3M /dev/zero >/scratch/big; ${WAIT_FOR_TERM}`;
    const volumes = [{ name: 'scratch', emptyDir: { sizeLimit: '2Mi' } }];
    await server.apply(pod('greedy', shell(script, mounts), { volumes }));
    await server.untilField('pod greedy', '{.status.phase} {.status.reason}', {
      is: 'Failed Evicted',
    });
    expect(await server.field('pod greedy', '{.status.message}')).toBe(
      'Usage of EmptyDir volume "scratch" exceeds the limit "2Mi". ',
    );
  });
});
