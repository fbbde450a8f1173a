// Connections of a pod through a Service against direct ones to the pod behind it: by the kernel,
// and by the network process, which carries them where the machine has no `nft`.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pods, services } from '../dist/index.js';
import { row } from './support/measures.mjs';
import { podOf, withServer } from './support/pod-server.mjs';

const namespace = 'default';

const SERVER = `const chunk = Buffer.alloc(1024 * 1024);
require('node:net').createServer((socket) => {
  socket.on('error', () => {}).once('data', async (word) => {
    const count = Number(String(word).split(' ')[1] ?? 0);
    for (let sent = 0; sent < count; sent++) {
      if (!socket.write(chunk)) await new Promise((resolve) => socket.once('drain', resolve));
    }
    socket.end('hi');
  });
}).listen(8080);`;

await withServer(measure);
process.exit();

async function measure({ client, data }) {
  const api = client.resource(pods);
  await api.create(podOf('server', ['--eval', SERVER]));
  const server = await until(api, 'server', ({ status }) => status?.podIP && status);
  const spec = { selector: { name: 'server' }, ports: [{ port: 80, targetPort: 8080 }] };
  const service = await client
    .resource(services)
    .create({ apiVersion: 'v1', kind: 'Service', metadata: { name: 'server', namespace }, spec });
  const program = readFileSync(new URL('support/services-client.mjs', import.meta.url), 'utf8');
  const targets = ['direct', `${server.podIP}:8080`, 'service', `${service.spec.clusterIP}:80`];
  for (const [name, by] of [
    ['kernel', 'by the kernel'],
    ['process', 'by the network process'],
  ]) {
    if (name === 'process') forgetRules(data);
    await api.create(podOf(name, ['--input-type=module', '--eval', program, '--', ...targets]));
    const ended = await until(api, name, endOf);
    print(by, JSON.parse(ended.message));
  }
}

/** Those of this cluster's own network; without them connections take the other way. */
function forgetRules(data) {
  const [, pid] = readFileSync(join(data, 'runtime/holder'), 'utf8').split(' ');
  const user = process.getuid() === 0 ? [] : ['--user', '--preserve-credentials'];
  const enter = ['--target', pid, ...user, '--net'];
  spawnSync('nsenter', [...enter, 'nft', 'delete', 'table', 'ip', 'ordinal'], { stdio: 'inherit' });
}

function endOf({ status }) {
  return status?.containerStatuses?.[0]?.state?.terminated;
}

async function until(api, name, look) {
  for (;;) {
    const found = look(await api.get({ namespace, name }));
    if (found) return found;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

function print(by, { direct, service }) {
  const times = (one, other) => `(${(one / other).toFixed(2)} times)`;
  const us = service.latency;
  const direct_us = direct.latency;
  row(
    `a connection through a Service, ${by}`,
    `${us.toFixed(0)} µs, direct ${direct_us.toFixed(0)} µs ${times(us, direct_us)}`,
  );
  const speed = service.throughput;
  const directSpeed = direct.throughput;
  row(
    `throughput through a Service, ${by}`,
    `${speed.toFixed(0)} MB/s, direct ${directSpeed.toFixed(0)} MB/s ${times(speed, directSpeed)}`,
  );
}
