// Names and connections of pods while the server is down, and after the process that carries them
// was killed. On a machine of the test's own: see test-machine.ts.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { PodsOfMachine } from '../support/egress-pods.ts';
import { pod } from '../support/manifests.ts';
import { describeWithPods, isRunning } from '../support/server.ts';
import { until } from '../support/until.ts';

/** Notes each time that it had no name for so long, and each connection to the outside. */
const GAP_MS = 2000;
const WATCHER = `
const { Resolver } = require('node:dns').promises;
const { connect } = require('node:net');
const resolver = new Resolver({ timeout: 500, tries: 1 });
let namedMs = Date.now();
const look = async () => {
  const found = await resolver.resolve4('watcher.peers.default.svc.cluster.local').catch(() => []);
  if (Date.now() - namedMs > ${GAP_MS}) console.log('no name for a while');
  if (found.length) namedMs = Date.now();
  setTimeout(look, 20);
};
const talk = () => {
  const socket = connect(7, '198.51.100.7', () => console.log('connected'));
  const timer = setInterval(() => socket.write('x'), 20);
  socket.on('error', () => {}).on('close', () => {
    clearInterval(timer);
    console.log('closed');
    setTimeout(talk, 20);
  });
  socket.resume();
};
const begin = () => resolver.resolve4('watcher.peers.default.svc.cluster.local').then(
  () => { namedMs = Date.now(); look(); talk(); },
  () => setTimeout(begin, 20),
);
begin();`;

const SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'peers' },
  spec: { clusterIP: 'None', selector: { pod: 'watcher' }, ports: [{ port: 80 }] },
};

describeWithPods('while the server is down', () => {
  const pods = new PodsOfMachine();
  const { server } = pods;
  const log = async () => (await server.run(['logs', 'watcher'])).stdout;
  const networkProcess = () => {
    const names = readdirSync(join(server.dataDir, 'runtime'));
    return Number(names.find((name) => name.startsWith('network-process.'))?.split('.')[1]);
  };
  beforeAll(async () => {
    await pods.start();
    await server.apply(SERVICE);
    const command = [process.execPath, '--eval', WATCHER];
    const watcher = { name: 'main', image: 'host', command };
    const spec = { hostname: 'watcher', subdomain: 'peers', terminationGracePeriodSeconds: 0 };
    await server.apply(pod('watcher', watcher, spec));
    await until('it is connected', async () => (await log()) === 'connected\n');
  });
  afterAll(() => pods.stop());

  test('DNS and open connections of pods keep working while the server is down', async () => {
    const process = networkProcess();
    await server.kill();
    // Longer than what would be noted: the pod must have lived through it.
    await new Promise((resolve) => setTimeout(resolve, GAP_MS + 1000));
    await server.start();
    await server.kubectl('wait', '--for=condition=Ready', 'pod/watcher', '--timeout=20s');
    expect(await log()).toBe('connected\n');
    expect(networkProcess()).toBe(process);
  });

  test('a killed network helper process is replaced without restarting pods', async () => {
    const killed = networkProcess();
    process.kill(killed, 'SIGKILL');
    await until('the pod is connected again', async () => {
      return (await log()).endsWith('closed\nconnected\n');
    });
    expect(isRunning(killed)).toBe(false);
    expect(await server.field('pod watcher', '{.status.containerStatuses[0].restartCount}')).toBe(
      '0',
    );
    // The next server has to know it too.
    await server.kill();
    await server.start();
    expect(await pods.addressOf('web.test')).toBe('198.51.100.7');
  });
});
