// `ordinal break` and `ordinal heal` from the command line: what a fault breaks, what keeps
// running, and that it survives a restart of the server.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { probeSandbox } from '../../../src/cluster/node/runtime/sandbox/probe-sandbox.ts';
import { pod, shell } from '../support/manifests.ts';
import { describeWithPods, ordinal, TestServer } from '../support/server.ts';
import { until } from '../support/until.ts';

const { volumeSizes } = (await probeSandbox()).runtime;

/** Counts on its volume, so that others see whether it runs, and has room. */
const COUNT = `trap 'exit 0' TERM
i=0
while :; do i=$((i + 1)); echo $i >/data/count; echo $i; sleep 0.05; done`;
const mounts = { volumeMounts: [{ name: 'data', mountPath: '/data' }] };
const ready = { readinessProbe: { exec: { command: ['true'] }, periodSeconds: 1 } };

describeWithPods('things broken on purpose', () => {
  const flags = ['--node-monitor-period=500ms', '--node-monitor-grace-period=14s'];
  const server = new TestServer('--detach', '--nodes=2', ...flags);
  const run = async (...args: readonly string[]) => {
    const { code, stdout, stderr } = await ordinal(args, { env: server.environment });
    return { code, text: stdout + stderr.replace(/^\w+ faults in context ordinal .*\n/, '') };
  };
  const isReady = (name: string, status: string) =>
    server.untilField(name, '{.status.conditions[?(@.type=="Ready")].status}', { is: status });
  const startedAt = () => server.field('pod b', '{.status.containerStatuses[0].containerID}');

  beforeAll(async () => {
    await server.start();
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '40Mi' } } };
    const metadata = { name: 'data' };
    await server.apply({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: claim });
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
    const spec = { volumes, nodeSelector: { 'kubernetes.io/hostname': 'ordinal-1' } };
    await server.apply(pod('b', shell(COUNT, { ...mounts, ...ready }), spec));
    await isReady('pod b', 'True');
  });
  afterAll(() => server.dispose());

  test('a node that is cut off is silent until it is healed; its pods keep running', async () => {
    const id = await startedAt();
    const following = server.following('logs', '--follow', 'b');
    await until('the log is followed', () => following.output().includes('\n'));
    expect(await run('break', 'no/ordinal-1', '--cut')).toMatchObject({ code: 0 });
    await following.ended;
    expect((await server.run(['exec', 'b', '--', 'true'])).stderr).toMatch(
      /the agent of node .* is not connected/,
    );
    await isReady('node ordinal-1', 'Unknown');
    await isReady('pod b', 'False');
    expect((await run('break')).text).toMatch(/node\/ordinal-1 +cut /);
    expect((await run('why', 'pod/b')).text).toMatch(
      /cut off \(an injected fault\)[^]*heal node\/ordinal-1/,
    );
    expect((await run('status', '--data-dir', server.dataDir)).text).toMatch(
      /broken +node\/ordinal-1/,
    );
    await server.kill();
    await server.start();
    expect((await run('break', '--output', 'json')).text).toMatch(/"breakage": "cut"/);
    expect(await server.field('node ordinal-1', '{.status.conditions[-1:].status}')).toBe(
      'Unknown',
    );
    expect((await run('mend', 'node', 'ordinal-1')).text).toBe('node/ordinal-1 is healed\n');
    await isReady('node ordinal-1', 'True');
    await isReady('pod b', 'True');
    expect(await startedAt()).toBe(id);
  });

  test('a node that is turned off stays off across a server restart, and restarts its pods once healed', async () => {
    const id = await startedAt();
    await run('break', 'node/ordinal-1', '--stop');
    await server.down();
    await server.start();
    expect((await run('break')).text).toMatch(/node\/ordinal-1 +stop /);
    expect((await run('mend')).text).toBe('node/ordinal-1 is healed\n');
    await until('the pod has restarted', async () => (await startedAt()) !== id);
    await isReady('pod b', 'True');
  });

  test('a frozen pod makes no progress, but still terminates when it is deleted', async () => {
    await server.apply(pod('f', shell(COUNT, ready), { volumes: [] }));
    await isReady('pod f', 'True');
    await run('break', 'pod/f', '--freeze');
    await isReady('pod f', 'False');
    await server.kill();
    await server.start();
    const before = await server.kubectl('logs', 'f', '--tail=1');
    expect((await run('break')).text).toMatch(/pod\/f +freeze /);
    expect(await server.kubectl('logs', 'f', '--tail=1')).toBe(before);
    await run('mend', 'pod/f');
    await isReady('pod f', 'True');
    await run('break', 'pod/f', '--freeze');
    await server.kubectl('delete', 'pod', 'f', '--timeout=30s');
    expect((await run('break')).text).toBe('no faults are injected\n');
  });

  test.skipIf(!volumeSizes)(
    'a volume broken with --full rejects writes, even after files are deleted',
    async () => {
      const write = [
        'exec',
        'b',
        '--',
        'sh',
        '-c',
        'rm -f /data/x; head -c 9999 /dev/zero >/data/x',
      ];
      expect(await server.run(write)).toMatchObject({ code: 0 });
      await run('break', 'pvc/data', '--full');
      expect((await server.run(write)).stderr).toMatch(/No space left on device/);
      await server.kubectl('patch', 'pvc', 'data', '-p', GROWN);
      await server.kubectl('delete', 'pod', 'b');
      expect((await run('break')).text).toMatch(/pvc\/data +full /);
      expect((await run('mend', '--namespace', 'default', 'pvc', 'data')).code).toBe(0);
      await run('break', 'pvc/data', '--full');
      await server.kubectl('delete', 'pvc', 'data', '--timeout=30s');
    },
  );

  test('a turned-off node that is deleted does not register again until the cluster restarts', async () => {
    await run('break', 'node/ordinal-1', '--stop');
    await server.kubectl('delete', 'node', 'ordinal-1');
    // The controller of faults has seen the deletion when it has handled a later request.
    await run('break', 'node/ordinal-0', '--stop');
    await run('heal', 'node/ordinal-0');
    expect(await server.kubectl('get', 'nodes', '-o', 'name')).not.toContain('ordinal-1');
    await server.down('--now');
    await server.start();
    await isReady('node ordinal-1', 'True');
  });

  test('a missing object or an impossible fault is reported', async () => {
    const refusals: readonly (readonly [string, RegExp])[] = [
      ['node/none --cut', /^ordinal: nodes "none" not found/],
      ['node/ordinal-0 --freeze', /inject into node\/ordinal-0: --cut or --stop/],
      ['node/ordinal-0', /inject into node\/ordinal-0: --cut or --stop/],
      ['sts/web --stop', /is not an object that this command supports/],
    ];
    for (const [words, complaint] of refusals) {
      const { code, text } = await run('break', ...words.split(' '));
      expect({ words, code }).toEqual({ words, code: 1 });
      expect(text).toMatch(complaint);
    }
  });
});

const GROWN = '{"spec":{"resources":{"requests":{"storage":"48Mi"}}}}';
