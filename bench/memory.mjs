// What the server needs at most: `node bench/memory.mjs [updates] [pods] [informers]`, default all.
// Memory is that of the process at its highest, and when the work is done; beside it the space that
// the store takes on disk.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { connect } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { parse } from 'yaml';
import { row } from './support/measures.mjs';
import { openConnection } from './support/raw-client.mjs';

const CLIENTS = 32;
const UPDATES = 1_500;
const PODS = 80_000;
const OBJECTS = 20_000;
const DEFAULT = '/api/v1/namespaces/default';
const command = fileURLToPath(new URL('../bin/ordinal.js', import.meta.url));

/** Runs `work` against a server of its own, started with these flags of Node.js. */
async function withServer(flags, work) {
  const data = mkdtempSync(join(tmpdir(), 'ordinal-memory-'));
  const options = ['--data-dir', data, '--nodes', '0', '--port', '0', '--output', 'json'];
  const child = spawn(process.execPath, [...flags, command, 'up', ...options], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  try {
    const { server, kubeconfig, pid } = JSON.parse(String((await once(child.stdout, 'data'))[0]));
    const { clusters, users } = parse(readFileSync(kubeconfig, 'utf8'));
    const ca = Buffer.from(clusters[0].cluster['certificate-authority-data'], 'base64');
    await work({ server, ca, token: users[0].user.token, pid, data });
  } finally {
    spawnSync(process.execPath, [command, 'down', '--data-dir', data, '--wipe']);
    rmSync(data, { recursive: true, force: true });
  }
}

function needs({ pid, data }) {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  const mib = (field) => Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)?.[1]) / 1024;
  const store = join(data, 'store');
  const blocks = readdirSync(store).map((name) => statSync(join(store, name)).blocks);
  const diskMiB = blocks.reduce((sum, count) => sum + count, 0) / 2048;
  const memory = `${mib('VmRSS').toFixed(0)} MiB resident, at most ${mib('VmHWM').toFixed(0)}`;
  return `${memory}; ${diskMiB.toFixed(0)} MiB on disk`;
}

async function ask(connection, method, path, object) {
  const body = object && JSON.stringify(object);
  const status = await connection.send({ method, path: `${DEFAULT}/${path}`, body });
  if (status >= 300) throw new Error(`${method} ${path}: ${status}`);
}

async function updates(name, ...flags) {
  await withServer(flags, async (target) => {
    const connection = await openConnection(target);
    const map = (text) => ({ metadata: { name: 'large' }, data: { text } });
    await ask(connection, 'POST', 'configmaps', map(''));
    for (let number = 0; number < UPDATES; number++) {
      await ask(connection, 'PUT', 'configmaps/large', map(`${number}`.padEnd(1_000_000, 'x')));
    }
    connection.close();
    row(name, needs(target));
  });
}

const podOf = (index) => ({
  metadata: { name: `pod-${index}`, annotations: { filler: 'x'.repeat(1450) } },
  spec: { containers: [{ name: 'main', image: 'app:1' }] },
});

/** Does `work` for so many numbers, with many clients at once. */
async function manyTimes(target, count, work) {
  let next = 0;
  const client = async () => {
    const connection = await openConnection(target);
    while (next < count) await work(connection, next++);
    connection.close();
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
}

async function pods() {
  await withServer([], async (target) => {
    await manyTimes(target, PODS, async (connection, index) => {
      await ask(connection, 'POST', 'pods', podOf(index));
      await ask(connection, 'DELETE', `pods/pod-${index}`);
    });
    row(`${PODS} creations and deletions of 2 KiB pods`, needs(target));
  });
}

/** Longest time that a small request took while `work` was under way. */
async function longestWaitMs({ server, ca, token }, work) {
  const prober = new Worker(new URL('support/prober.mjs', import.meta.url), {
    workerData: { server, ca: ca.toString(), token },
  });
  await once(prober, 'message');
  await work();
  prober.postMessage('end');
  const [longestMs] = await once(prober, 'message');
  return longestMs;
}

/** Informers that start: each lists all pods, or watches them from the beginning. */
async function startInformers({ server, ca, token }, { count, path, reads }) {
  const sessions = Array.from({ length: count }, () =>
    connect(server, { ca, settings: { initialWindowSize: 4 << 20 } }),
  );
  const done = sessions.map(async (session) => {
    const stream = session.request({
      ':path': `${DEFAULT}/pods${path}`,
      authorization: `Bearer ${token}`,
    });
    stream.on('error', () => {});
    await once(stream, 'response');
    if (!reads) return;
    let last = Buffer.alloc(0);
    for await (const chunk of stream) {
      last = Buffer.concat([last, chunk]).subarray(-1000);
      if (last.includes('initial-events-end')) break;
    }
  });
  await Promise.all(done);
  return () => sessions.forEach((session) => session.destroy());
}

const FROM_START =
  '?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true';

async function informers(name, options) {
  await withServer([], async (target) => {
    await manyTimes(target, OBJECTS, (connection, index) =>
      ask(connection, 'POST', 'pods', podOf(index)),
    );
    let stop;
    const waitMs = await longestWaitMs(target, async () => {
      stop = await startInformers(target, options);
      if (!options.reads) await new Promise((resolve) => setTimeout(resolve, 5000));
    });
    row(name, `${needs(target)}; others wait ${waitMs.toFixed(0)} ms at most`);
    stop();
  });
}

const asked = process.argv.slice(2);
const isAsked = (name) => asked.length === 0 || asked.includes(name);
if (isAsked('updates')) {
  await updates(`${UPDATES} updates of a 1 MB ConfigMap`);
  await updates('the same with a heap of 300 MB', '--max-old-space-size=300');
}
if (isAsked('pods')) await pods();
if (isAsked('informers')) {
  const what = `of ${OBJECTS} pods`;
  await informers(`20 lists ${what}`, { count: 20, path: '?resourceVersion=0', reads: true });
  await informers(`20 watches ${what}`, { count: 20, path: FROM_START, reads: true });
  await informers(`60 watches ${what} that nobody reads`, { count: 60, path: FROM_START });
}
process.exit();
