// The fallback where namespaces are refused: pods as plain processes, by the same commands.
import { cpSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { canProvideResolver } from '../../../src/cluster/host/resolver/provide-resolver.ts';
import { skipWithout } from '../../../src/cluster/node/runtime/needs-tools.fixture.ts';
import { findNssWrapper } from '../../../src/cluster/node/runtime/process/resolver-variables.ts';
import { follow } from '../support/kubectl.ts';
import { pod, shell, WAIT_FOR_TERM } from '../support/manifests.ts';
import { describeWithKubectl, ordinal, ordinalWords, TestServer } from '../support/server.ts';
import { until } from '../support/until.ts';

function answering(text: string) {
  const program = `require('node:net')
    .createServer((socket) => socket.end('${text}')).listen(8080, process.env.POD_IP)`;
  const command = [process.execPath, '--eval', program];
  const env = [{ name: 'POD_IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } }];
  return pod('served', { name: 'main', image: 'host', command, env });
}

async function ask(address: string, port: number): Promise<string> {
  const answer: Buffer[] = await connect(port, address)
    .toArray()
    .catch(() => []);
  return Buffer.concat(answer).toString();
}

describeWithKubectl('pods as plain processes', () => {
  const server = new TestServer('--runtime', 'process');
  beforeAll(async () => {
    await server.start();
  });
  afterAll(async () => {
    await server.dispose();
  });

  test('a plain-process pod answers at the node port of its Service', async () => {
    await server.apply(answering('plain'));
    const expose = ['expose', 'pod', 'served', '--type', 'NodePort', '--port', '80'];
    await server.kubectl(...expose, '--target-port', '8080');
    const port = Number(await server.field('svc served', '{.spec.ports[0].nodePort}'));
    await until('the pod answers', async () => (await ask('127.0.0.1', port)) === 'plain');
    await server.kubectl('delete', 'pod,svc', 'served', '--timeout=20s');
  });

  test('a plain-process pod runs, logs, execs, survives the server and stops gracefully', async () => {
    expect(server.ready.runtime).toBe('process');
    await server.apply(pod('plain', shell(WAIT_FOR_TERM)));
    await server.kubectl('wait', '--for=condition=Ready', 'pod/plain', '--timeout=20s');
    const identity = '{.status.containerStatuses[0].containerID} {.status.podIP}';
    const before = await server.field('pod plain', identity);
    expect((await server.run(['exec', 'plain', '--', 'sh', '-c', 'exit 5'])).code).toBe(5);
    await server.kill();
    await server.start();
    expect(await server.field('pod plain', identity)).toBe(before);
    expect((await server.run(['exec', 'plain', '--', 'true'])).code).toBe(0);
    expect(await server.kubectl('logs', 'plain')).toBe('started\n');
    const logs = server.following('logs', '-f', 'plain');
    await until('the log is followed', () => logs.output() === 'started\n');
    await server.kubectl('delete', 'pod', 'plain', '--timeout=20s');
    await logs.ended;
    expect(logs.output()).toBe('started\nstopping\n');
  });

  test('a real Redis follows its primary by name to a new address', async (context) => {
    skipWithout(context, ['redis-server']);
    const hasNames = canProvideResolver() || findNssWrapper() !== undefined;
    context.skip(!hasNames && process.env['NOTHING_MISSING'] !== 'true');
    const script = `[ $HOSTNAME = kv-0 ] || set -- --replicaof kv-0.kv 6379
      exec redis-server --bind $POD_IP --protected-mode no --repl-diskless-sync-delay 0 "$@"`;
    const env = [{ name: 'POD_IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } }];
    const containers = [{ name: 'redis', image: 'host', command: ['sh', '-c', script], env }];
    const labels = { app: 'kv' };
    const metadata = { name: 'kv' };
    const template = { metadata: { labels }, spec: { containers } };
    const spec = { replicas: 2, serviceName: 'kv', selector: { matchLabels: labels }, template };
    await server.apply({
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { clusterIP: 'None', selector: labels },
    });
    await server.apply({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec });
    for (const round of ['first', 'second']) {
      const write = [
        'run',
        '--data-dir',
        server.dataDir,
        '--',
        'redis-cli',
        '-h',
        'kv-0.kv',
        'set',
        'round',
        round,
      ];
      const read = ['exec', 'kv-1', '--', 'redis-cli', '-h', 'kv-1.kv', 'get', 'round'];
      const answers = (words: string[], text: string) => async () =>
        (await ordinal(words, { env: server.environment })).stdout === `${text}\n`;
      await until('the primary takes a write', answers(write, 'OK'), { seconds: 60 });
      await until('the replica has it', answers(read, round), { seconds: 60 });
      await server.kubectl('delete', 'pod', 'kv-0');
    }
    await server.kubectl('delete', 'sts,svc', 'kv');
  });

  test('a container works in its only PVC, or else in its own root, but in / in an earlier cluster', async () => {
    const run = async (words: string[], stdin = '') =>
      (await ordinal(words, { env: server.environment, stdin })).stdout;
    const apply = (more = '') =>
      run(
        ['apply', '-f', '-', '--wait'],
        `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers:
      - {name: main, image: none, command: [sleep, '999'], volumeMounts: [{name: data, mountPath: /data}], ${more}}
      - {name: side, image: none, command: [sleep, '999']}
  volumeClaimTemplates:
  - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}`,
      );
    const folderOf = (container: string) =>
      run(['exec', 'db-0', '-c', container, '--', 'pwd', '-P']);
    const said = await apply();
    expect(said).toMatch(/^db-0 +127\.[\d.]+ +data-db-0$/m);
    const volume = await folderOf('main');
    expect(volume).toContain(join(server.dataDir, 'volumes'));
    expect(await folderOf('side')).toMatch(/rootfs\n$/);
    expect(await run(['why', 'sts/db'])).toContain('may not find its volume');

    await server.kill();
    rmSync(join(server.dataDir, 'own-working-directories'));
    await server.start();
    expect(await apply(/set (workingDir: \S+)/.exec(said)![1])).not.toContain('may not find');
    expect([await folderOf('main'), await folderOf('side')]).toEqual([volume, '/\n']);
  });

  test('delete names the workload that holds a PVC, with a command that ends the wait', async () => {
    const env = server.environment;
    const waiting = follow(
      [...ordinalWords, 'delete', 'pvc', 'data-db-0', '--allow-data-loss'],
      env,
    );
    const advice = () => /^ +.*ordinal\S* (delete .*)\n/m.exec(waiting.output())?.[1];
    const words = await until('delete prints its advice', advice, { show: () => waiting.output() });
    await waiting.stop();
    const stderr = waiting.output();
    expect(stderr).toContain('statefulset/db still uses it');
    // In a terminal, the user confirms the loss instead.
    const deletion = await ordinal([...words.split(' '), '--allow-data-loss'], { env });
    expect(deletion.code, stderr + deletion.stderr).toBe(0);
    await server.kubectl('wait', '--for=delete', 'pvc/data-db-0', '--timeout=90s');
  });
});

describeWithKubectl('several clusters of plain processes', () => {
  const NODE_PORT = 31_888;
  const create = () => new TestServer('--runtime', 'process');
  const servers = [create(), create(), create(), create()] as const;
  const nodeAddress = (server: TestServer) =>
    server.field('node ordinal-0', '{.status.addresses[0].address}');
  const expectOwnPod = async (server: TestServer) => {
    const askPod = async () => {
      const address = await server.field('pod served', '{.status.podIP}');
      return address && (await ask(address, 8080));
    };
    await expect.poll(askPod).toBe(server.dataDir);
    await expect.poll(async () => ask(await nodeAddress(server), NODE_PORT)).toBe(server.dataDir);
  };

  beforeAll(async () => {
    await Promise.all(servers.map((server) => server.start()));
    for (const server of servers) {
      await server.apply(answering(server.dataDir));
      const ports = ['--tcp=80:8080', `--node-port=${NODE_PORT}`];
      await server.kubectl('create', 'service', 'nodeport', 'served', ...ports);
      await server.kubectl('label', 'pod', 'served', 'app=served');
    }
  });
  afterAll(() => Promise.all(servers.map((server) => server.dispose())));

  test('each of two clusters reaches only its own pod, directly and through its node', async () => {
    for (const server of servers) await expectOwnPod(server);
  });

  test('another cluster cannot take the network of pods that keep running while their server is down', async () => {
    const [first, second] = servers;
    const before = await nodeAddress(first);
    await Promise.all([first.kill(), second.kill()]);
    // The second cluster now asks for the network of the first.
    const record = 'runtime/loopback.json';
    cpSync(join(first.dataDir, record), join(second.dataDir, record));
    await second.start();
    await first.start();
    await expectOwnPod(first);
    await expectOwnPod(second);
    expect(await nodeAddress(first)).toBe(before);
    const restarts = '{.status.containerStatuses[0].restartCount}';
    expect(await second.field('pod served', restarts)).toBe('0');
  });
});
