// Compares egress with a direct connection over loopback: throughput, short connections, and
// what the process that carries them takes. Runs in a network namespace of its own, so nothing
// leaves the machine.
import { spawn, spawnSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { pods } from '../dist/index.js';
import { row } from './support/measures.mjs';
import { podOf, withServer } from './support/pod-server.mjs';

const at = (path) => fileURLToPath(new URL(path, import.meta.url));
const ROUNDS = 3;
const IDLE_MS = 5000;

const namespaceOf = (pid) => spawnSync('readlink', [`/proc/${pid}/ns/net`]).stdout.toString();
if (process.env.ORDINAL_BENCH_PARENT !== undefined) {
  if (namespaceOf('self') === process.env.ORDINAL_BENCH_PARENT) throw new Error('not apart');
  await withServer(measure);
  process.exit();
} else {
  const user = process.getuid() === 0 ? [] : ['--user', '--map-root-user'];
  const script = 'ip link set lo up && exec "$@"';
  const command = [...user, '--net', 'sh', '-c', script, 'sh', process.execPath, at('egress.mjs')];
  const env = { ...process.env, ORDINAL_BENCH_PARENT: namespaceOf('self') };
  process.exit(spawnSync('unshare', command, { stdio: 'inherit', env }).status ?? 1);
}

/** Does what the first word of a connection says; `onDone` gets the client's figures. */
function startServer(onDone) {
  const chunk = Buffer.alloc(1024 * 1024);
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', (first) => void obey(first));
    const obey = async (first) => {
      const [line] = first.toString('latin1').split('\n', 1);
      const [word, ...rest] = line.split(' ');
      if (word === 'done') return onDone(JSON.parse(rest.join(' ')));
      if (word === 'get') {
        for (let count = 0; count < Number(rest[0]); count++) {
          if (!socket.write(chunk)) await new Promise((resolve) => socket.once('drain', resolve));
        }
        return socket.end();
      }
      if (word !== 'put') return socket.end('hi\n');
      let left = Number(rest[0]) * chunk.length - (first.length - line.length - 1);
      socket.on('data', (data) => (left -= data.length) <= 0 && socket.end('ok\n'));
    };
  });
  return new Promise((resolve) => {
    server.listen(0, '127.0.0.1', () => {
      const { port } = server.address();
      const echo = createSocket('udp4');
      echo.on('message', (message, from) => echo.send(message, from.port, from.address));
      echo.bind(port, '127.0.0.1', () => resolve(port));
    });
  });
}

async function measure({ client, data }) {
  let onDone;
  const port = await startServer((figures) => onDone(figures));
  const program = readFileSync(at('support/egress-client.mjs'), 'utf8');
  const argv = ['--input-type=module', '--eval', program, '--'];
  const direct = () => {
    spawn(process.execPath, [...argv, '127.0.0.1', `${port}`], { stdio: 'inherit' });
  };
  const fromPod = (round) =>
    client
      .resource(pods)
      .create(podOf(`bench-${round}`, [...argv, 'host.ordinal.internal', `${port}`]));
  const results = { direct: [], pod: [] };
  const memory = [];
  for (let round = 0; round < ROUNDS; round++) {
    for (const [name, start] of [
      ['direct', direct],
      ['pod', fromPod],
    ]) {
      const done = new Promise((resolve) => (onDone = resolve));
      await start(round);
      results[name].push(await done);
    }
    memory.push(await residentMiB(processOf(data)));
  }
  print(results);
  const pid = processOf(data);
  row(
    'resident memory after each round',
    memory.map((each) => each.toFixed(0)).join(', ') + ' MiB',
  );
  const before = cpuMs(pid);
  await new Promise((resolve) => setTimeout(resolve, IDLE_MS));
  row(`its CPU time in ${IDLE_MS / 1000} s without traffic`, `${cpuMs(pid) - before} ms`);
}

function print({ direct, pod }) {
  const median = (all, key) => {
    const values = all.map((figures) => figures[key]).toSorted((a, b) => a - b);
    return values[Math.floor(values.length / 2)];
  };
  const compare = (name, key, show) => {
    const theirs = median(pod, key);
    const ours = median(direct, key);
    row(name, `${show(theirs)}, direct ${show(ours)}`);
  };
  const megabytes = (value) => `${(value / 1e6).toFixed(0)} MB/s`;
  compare('from a pod: download', 'download', megabytes);
  compare('from a pod: upload', 'upload', megabytes);
  compare('one short connection after the other', 'latencyMs', (ms) => `${ms.toFixed(2)} ms`);
  compare('short connections, 16 at once', 'connections', (value) => `${value.toFixed(0)}/s`);
  compare('UDP: sockets that were answered', 'flows', (value) => `${(value * 100).toFixed(1)} %`);
}

function processOf(data) {
  const name = readdirSync(join(data, 'runtime')).find((file) =>
    file.startsWith('network-process.'),
  );
  return Number(name.split('.')[1]);
}

async function residentMiB(pid) {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  return Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]) / 1024;
}

/** Clock ticks are 10 ms. */
function cpuMs(pid) {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ');
  return (Number(fields[11]) + Number(fields[12])) * 10;
}
