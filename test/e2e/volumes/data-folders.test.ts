// Pods that would write to another folder than their own, because all nodes are one machine.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import type { Container } from '../../../src/core/api/generated/types.ts';
import { IDLE, pod, shell } from '../support/manifests.ts';
import { describeWithPods, makeDataDirectory, ordinal, TestServer } from '../support/server.ts';

const folder = makeDataDirectory();
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function serverForTest(): TestServer {
  const server = new TestServer('--detach');
  onTestFinished(() => server.dispose());
  return server;
}

const SIZE = { storage: '20Mi' };
const claim = (name: string, spec: object = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: SIZE }, ...spec },
});
const MOUNT = { volumeMounts: [{ name: 'data', mountPath: '/data' }] };
const onClaim = (name: string, containers: Container | Container[]) =>
  pod(name, containers, {
    terminationGracePeriodSeconds: 0,
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }],
  });
const untilReady = (server: TestServer, name: string) =>
  server.kubectl('wait', '--for=condition=Ready', `pod/${name}`, '--timeout=90s');

describeWithPods('local volumes of two nodes with one path', () => {
  const path = join(folder, 'disk');
  const disk = (name: string, node: string) => {
    const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }];
    const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
    const spec = { accessModes: ['ReadWriteOnce'], capacity: SIZE, local: { path }, nodeAffinity };
    return { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec };
  };
  const writer = (name: string) =>
    onClaim(name, shell(`echo ${name} >>/data/writers; ${IDLE}`, MOUNT));
  const writersIn = (place: string) => readFileSync(join(place, 'writers'), 'utf8');

  test('the one that has its data there keeps it, and extraMounts lets the other start', async () => {
    mkdirSync(path);
    const server = await serverForTest().start('--nodes', '2');
    await server.apply(disk('a', 'ordinal-0'));
    await server.apply(disk('b', 'ordinal-1'));
    const start = async (name: string) => {
      await server.apply(claim(name, { storageClassName: '', volumeName: name }));
      await server.apply(writer(name));
    };
    const why = async () =>
      (await ordinal(['why', 'pod/a', '--kubeconfig', server.ready.kubeconfig])).stdout;
    await start('b');
    await untilReady(server, 'b');
    await start('a');
    await expect.poll(why).toMatch(/a on ordinal-0 would overwrite the data of b.*extraMounts/s);

    // The older volume does not take the folder while no pod uses it.
    await server.kubectl('delete', 'pod', 'a', 'b');
    await server.down('--now');
    await server.start('--nodes', '2');
    await server.apply(writer('a'));
    await expect.poll(why).toContain('extraMounts');
    expect(writersIn(path)).toBe('b\n');

    const [own, config] = [join(folder, 'own'), join(folder, 'cluster.json')];
    mkdirSync(own);
    const nodes = [{ extraMounts: [{ hostPath: own, containerPath: path }] }, {}];
    writeFileSync(config, JSON.stringify({ nodes }));
    await server.down('--now');
    await server.start('--config', config);
    await server.apply(writer('b'));
    await expect.poll(() => [writersIn(own), writersIn(path)]).toEqual(['a\n', 'b\nb\n']);
  });
});

describeWithPods('the working directory of host programs', () => {
  const missing = { ...MOUNT, image: 'localhost/shop:1', imagePullPolicy: 'Never' };
  const container = (name: string, rest: Partial<Container>) => ({
    ...shell(`pwd; ${IDLE}`, rest),
    name,
  });
  const DB = onClaim('db', [
    container('fallback', missing),
    container('chosen', { ...missing, workingDir: '/usr' }),
    container('unmounted', { ...missing, volumeMounts: [] }),
    container('host', MOUNT),
  ]);

  test('is the only PVC after a fallback, but not for the data of an earlier release', async () => {
    const server = await serverForTest().start();
    const directoryOf = async (name = 'fallback') => {
      const exec = () => server.kubectl('exec', 'db', '-c', name, '--', 'pwd');
      await expect.poll(exec, { timeout: 60_000 }).toMatch(/^\//);
      const directory = await exec();
      await expect.poll(() => server.kubectl('logs', 'db', '-c', name)).toBe(directory);
      return directory.trim();
    };
    const command = async (...args: string[]) => {
      const { code, stderr } = await server.command(...args);
      expect(code, stderr).toBe(0);
    };
    await server.apply(claim('db'));
    await server.apply(DB);
    const all = await Promise.all(DB.spec.containers.map(({ name }) => directoryOf(name)));
    expect(all).toEqual(['/data', '/usr', '/', '/']);
    const [current, earlier] = [join(folder, 'current'), join(folder, 'earlier')];
    await command('save', current);

    // An earlier release has left this record empty.
    await server.down('--now');
    writeFileSync(join(server.dataDir, 'own-working-directories'), '');
    await server.start();
    expect(await directoryOf()).toBe('/');
    await command('save', earlier);

    await command('reset', '--to', current);
    expect(await directoryOf()).toBe('/data');
    await server.down('--now', '--wipe');
    await server.start('--from', earlier);
    expect(await directoryOf()).toBe('/');
  });
});
