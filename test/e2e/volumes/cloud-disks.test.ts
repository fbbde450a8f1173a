// A cluster that is as harsh as production: cloud disks, a power loss and SIGKILL, with short
// timers.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { probeSandbox } from '../../../src/cluster/node/runtime/sandbox/probe-sandbox.ts';
import type { WrittenFiles } from '../../../src/core/api/ordinal/written-files.ts';
import { pod, shell } from '../support/manifests.ts';
import { describeWithPods, ordinal, TestServer } from '../support/server.ts';
import { until } from '../support/until.ts';

const { volumeSizes } = (await probeSandbox()).runtime;

const CLASS_AND_CLAIM = `
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: cloud }
provisioner: ordinal.dev/local
parameters: { type: cloud }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec:
  storageClassName: cloud
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 40Mi } }`;

/** Appends its name to a file of the volume for as long as it runs. */
function writer(name: string, node: string) {
  const script = `trap 'exit 0' TERM; while :; do echo ${name} >>/data/writers; sleep 0.05; done`;
  const volumeMounts = [
    { name: 'data', mountPath: '/data' },
    { name: 'scratch', mountPath: '/scratch' },
    { name: 'memory', mountPath: '/memory' },
  ];
  const volumes = [
    { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
    { name: 'scratch', emptyDir: {} },
    { name: 'memory', emptyDir: { medium: 'Memory' } },
  ];
  const nodeSelector = { 'kubernetes.io/hostname': node };
  return pod(name, shell(script, { volumeMounts }), { volumes, nodeSelector });
}

describeWithPods('a cloud disk', () => {
  const timers = ['--node-monitor-grace-period=10s', '--max-container-restart-period=1s'];
  const server = new TestServer('--detach', '--nodes=2', ...timers);
  const run = async (...args: readonly string[]) => {
    const { code, stdout, stderr } = await ordinal(args, { env: server.environment });
    return { code, text: stdout + stderr.replace(/^\w+ faults in context ordinal .*\n/, '') };
  };
  const sh = (name: string, script: string) =>
    server.kubectl('exec', name, '--', 'sh', '-c', script);
  const runs = (name: string, restarts = 0) =>
    server.untilField(
      `pod ${name}`,
      '{.status.containerStatuses[0].restartCount} {.status.containerStatuses[0].ready}',
      { is: `${restarts} true` },
    );
  const waitsForDisk = (name: string) =>
    server.untilField(`events --field-selector involvedObject.name=${name}`, '{..message}', {
      is: /Multi-Attach error for volume "pvc-/,
    });
  // A power loss can leave zeros where the last lines were.
  const writersSeenBy = (name: string) =>
    sh(
      name,
      `until grep -qx ${name} /data/writers; do sleep 0.05; done
      tr -d '\\0' </data/writers | uniq`,
    );

  beforeAll(async () => {
    await server.start();
    await server.apply(CLASS_AND_CLAIM);
    await server.apply(writer('a', 'ordinal-0'));
    await runs('a');
  });
  afterAll(() => server.dispose());

  test('SS-876: has a lost+found, and belongs to root', async () => {
    expect(await sh('a', 'stat -c "%u %a" /data /data/lost+found')).toBe('0 755\n0 700\n');
  });

  test("volumes of the classes that other local clusters use are writable by any user, unlike Ordinal's own", async () => {
    const classes = ['local', 'standard', 'local-path', 'k3d'];
    await server.apply({
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'k3d' },
      provisioner: 'rancher.io/local-path',
      volumeBindingMode: 'WaitForFirstConsumer',
    });
    const resources = { requests: { storage: '8Mi' } };
    const volumes = classes.map((name) => {
      const spec = { storageClassName: name, accessModes: ['ReadWriteOnce'], resources };
      return { name, ephemeral: { volumeClaimTemplate: { spec } } };
    });
    const volumeMounts = classes.map((name) => ({ name, mountPath: `/${name}` }));
    const idle = shell('trap exit TERM; sleep 999 & wait', { volumeMounts });
    await server.apply(pod('modes', idle, { volumes }));
    await runs('modes');
    expect(await sh('modes', `cd /; stat -c %a ${classes.join(' ')}`)).toBe('755\n777\n777\n777\n');
    await server.kubectl('delete', 'pod', 'modes');
  });

  test('SS-876: cannot be ReadWriteMany', async () => {
    const resources = { requests: { storage: '40Mi' } };
    const spec = { storageClassName: 'cloud', accessModes: ['ReadWriteMany'], resources };
    await server.apply({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'many' },
      spec,
    });
    await server.untilField('events --field-selector involvedObject.name=many', '{..message}', {
      is: /cloud disks, which do not support ReadWriteMany/,
    });
  });

  test('the node lists the files that a pod has written, with their storage', async () => {
    await sh('a', 'echo 1 >/tmp/own; echo 22 >/scratch/x; ln -s /etc /scratch/link');
    const path = '/api/v1/nodes/ordinal-0/proxy/writtenFiles/default';
    const { containers } = JSON.parse(
      await server.kubectl('get', '--raw', `${path}/a`),
    ) as WrittenFiles;
    expect(containers).toMatchObject([
      {
        name: 'main',
        truncated: false,
        files: [
          { path: '/data/writers', storage: 'claim', volume: 'data' },
          { path: '/scratch/x', storage: 'emptyDir', volume: 'scratch', size: 3 },
          { path: '/tmp/own', storage: 'container', size: 2 },
        ],
      },
    ]);
    expect((await server.run(['get', '--raw', `${path}/none`])).stderr).toMatch(/NotFound/);
  });

  test('--kill restarts the containers in place, once each time', async () => {
    for (const restarts of [1, 2]) {
      expect(await run('break', 'pod/a', '--kill')).toEqual({
        code: 0,
        text: 'pod/a was killed\n',
      });
      await runs('a', restarts);
    }
    const exitCode = '{.status.containerStatuses[0].lastState.terminated.exitCode}';
    expect(await server.field('pod a', exitCode)).toBe('137');
    expect((await run('break')).text).toBe('no faults are injected\n');
  });

  test('SS-876: follows its pod to another node, once the first node has released it', async () => {
    await server.apply(writer('b', 'ordinal-1'));
    await waitsForDisk('b');
    // The event can come before the kubelet's first status.
    await server.untilField('pod b', '{..waiting.reason}', { is: 'ContainerCreating' });
    expect((await run('why', 'pod/b')).text).toMatch(
      /attached to node ordinal-0, where pod a has it \(Multi-Attach[^]*its own PVC/,
    );
    await server.kubectl('delete', 'pod', 'a');
    await runs('b');
    expect(await writersSeenBy('b')).toBe('a\nb\n');
  });

  test('a power loss drops what was not flushed, or is refused for a directory', async () => {
    await sh('b', 'echo flushed >/data/file; sync -f /data');
    // Linux writes the data of a new file back only after 30 seconds.
    await sh('b', 'echo unflushed >/data/file2; touch /scratch/kept /memory/lost');
    const { code, text } = await run('break', 'node/ordinal-1', '--power-loss');
    if (!volumeSizes) {
      expect([code, text]).toEqual([1, expect.stringMatching(/PVC default\/data is a directory/)]);
      await runs('b');
      return;
    }
    expect(text).toMatch(/^node\/ordinal-1 is without power; to heal it/);
    await run('heal');
    await runs('b', 1);
    expect(await sh('b', 'cat /data/file*')).toBe('flushed\n');
    expect(await sh('b', 'ls /scratch/kept; touch /memory/new; ls /memory')).toBe(
      '/scratch/kept\nnew\n',
    );
  });

  test('SS-948: stays attached to a partitioned node until that node gets the out-of-service taint', async () => {
    await run('break', 'node/ordinal-1', '--cut');
    await server.kubectl('delete', 'pod', 'b', '--force');
    await server.apply(writer('c', 'ordinal-0'));
    await waitsForDisk('c');
    await server.kill();
    await server.start();
    expect(await server.field('volumeattachments', '{..nodeName}')).toMatch(/^ordinal-1/);
    const taint = 'node.kubernetes.io/out-of-service=nodeshutdown:NoExecute';
    await server.kubectl('taint', 'node', 'ordinal-1', taint);
    await runs('c');
    await until('the new pod has written for a while', async () => {
      return Number(await sh('c', 'grep -cx c /data/writers || :')) >= 10;
    });
    expect(await writersSeenBy('c'), 'the old pod has stopped writing').toBe('a\nb\nc\n');
    await run('heal');
    await server.untilField('node ordinal-1', '{.status.volumesInUse}', { is: '' });
    expect(await writersSeenBy('c')).toBe('a\nb\nc\n');
  });
});
