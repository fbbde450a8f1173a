// Data directories are copied, also while their cluster runs. Each is a cluster of its own, and no
// command for one touches the other's server, pods or volumes.
import { mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runCommand } from '../support/kubectl.ts';
import { leftovers } from '../support/leftovers.ts';
import { pod, shell } from '../support/manifests.ts';
import { describeWithPods, isRunning, ordinal, TestServer } from '../support/server.ts';
import { until } from '../support/until.ts';

const claim = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data' },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '20Mi' } } },
};
const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
const volumeMounts = [{ name: 'data', mountPath: '/data' }];

describeWithPods('a copy of a data directory', () => {
  const server = new TestServer('--detach');
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-copied-'));
  const copy = join(folder, 'data');
  beforeAll(async () => {
    await server.start();
  });
  afterAll(async () => {
    await ordinal(['down', '--wipe', '--now', '--data-dir', copy]);
    rmSync(folder, { recursive: true, force: true });
    await server.dispose();
  });

  /** In the cluster of the copy. */
  const kubectl = async (...args: string[]) => {
    const env = { KUBECONFIG: join(copy, 'kubeconfig') };
    const { stdout, stderr } = await runCommand(['kubectl', ...args], { env });
    return stdout + stderr;
  };

  test('a copy that is put in place of its running original stops that server and its pods', async () => {
    const restored = new TestServer('--detach');
    await restored.start();
    const { dataDir, ready } = restored;
    await runCommand(['cp', '-a', dataDir, `${dataDir}-old`], {});
    await restored.apply(
      pod('lost', shell('exec sleep infinity'), { terminationGracePeriodSeconds: 0 }),
    );
    await restored.kubectl('wait', '--for=condition=Ready', 'pod/lost', '--timeout=30s');
    const former = leftovers(dataDir).map((line) => Number.parseInt(line, 10));
    renameSync(dataDir, `${dataDir}-lost`);
    renameSync(`${dataDir}-old`, dataDir);
    await restored.start();
    expect(restored.ready.pid).not.toBe(ready.pid);
    expect(await restored.kubectl('get', 'pods', '-o', 'name')).toBe('');
    expect(former).toContain(ready.pid);
    await until('the former server has ended, with all of its own', () => !former.some(isRunning));
    rmSync(`${dataDir}-lost`, { recursive: true, force: true });
    await restored.dispose();
  });

  test("a copy of a running cluster's data starts with its own pods and volumes", async () => {
    await server.apply(claim);
    const main = shell('exec sleep infinity', { volumeMounts });
    await server.apply(pod('writer', main, { volumes, terminationGracePeriodSeconds: 0 }));
    const wait = ['wait', '--for=condition=Ready', 'pod/writer', '--timeout=30s'];
    await server.kubectl(...wait);
    const id = '{.status.containerStatuses[0].containerID}';
    const before = await server.field('pod writer', id);

    const copied = await runCommand(['cp', '-a', server.dataDir, copy], {});
    expect(copied.stderr).toBe('');
    const up = await ordinal(['up', '--detach', '--data-dir', copy, '--port', '0']);
    expect(up).toMatchObject({ code: 0, stderr: '' });
    const restarts = '--for=jsonpath={.status.containerStatuses[0].restartCount}=1';
    expect(await kubectl('wait', restarts, 'pod/writer', '--timeout=30s')).toMatch(/met/);
    expect(await kubectl(...wait)).toMatch(/met/);
    expect(await kubectl('exec', 'writer', '--', 'touch', '/data/of-the-copy')).toBe('');
    expect(await server.kubectl('exec', 'writer', '--', 'ls', '/data')).toBe('');

    expect(await ordinal(['down', '--data-dir', copy])).toMatchObject({ code: 0 });
    expect(await server.field('pod writer', id)).toBe(before);
    expect(await server.kubectl('exec', 'writer', '--', 'echo', 'alive')).toBe('alive\n');
  });
});
