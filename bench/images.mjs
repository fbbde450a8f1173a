// Images: unpacking against GNU tar on the same layers, memory while a large one is pulled, and the
// start of a container from an image against one from the machine's files.
import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  createClient,
  createHttpTransport,
  loadKubeconfig,
  pods,
  silentLogger,
  systemClock,
} from '../dist/index.js';
import { fileLayer, largeLayer, serveImage, writeLayout } from './support/image-registry.mjs';
import { median, row } from './support/measures.mjs';

const ROUNDS = 5;
const STARTS = 11;
const command = fileURLToPath(new URL('../bin/ordinal.js', import.meta.url));
const sources = fileURLToPath(new URL('../src', import.meta.url));
const scratch = mkdtempSync(join(tmpdir(), 'ordinal-bench-images-'));
const dataDirectory = join(scratch, 'data');

function run(program, ...args) {
  const { status, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`${program} ${args.join(' ')}: ${stderr}`);
  return stdout;
}

/** `ordinal image …`, beside which a server of this process can answer. */
async function image(verb, ...args) {
  const words = ['image', verb, '--data-dir', dataDirectory, ...args];
  const child = spawn(process.execPath, [command, ...words], { stdio: ['ignore', 'ignore', 2] });
  let peakKiB = 0;
  const look = setInterval(() => {
    try {
      const status = readFileSync(`/proc/${child.pid}/status`, 'utf8');
      peakKiB = Math.max(peakKiB, Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? 0));
    } catch {
      // It has just ended.
    }
  }, 20);
  const code = await new Promise((resolve) => child.once('exit', resolve));
  clearInterval(look);
  if (code !== 0) throw new Error(`ordinal image ${verb} ended with code ${code}`);
  return peakKiB / 1024;
}

async function timed(work) {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

/** One large file, and a thousand small ones: Node.js itself, and the sources of this project. */
function makeLayers() {
  const parts = [
    ['program', process.execPath],
    ['sources', sources],
  ];
  return parts.map(([name, path]) => {
    const file = join(scratch, `${name}.tar.gz`);
    run('tar', '-czf', file, '-C', '/', path.slice(1));
    return file;
  });
}

/** How long GNU tar takes for the same, with as much on the disk at the end. */
function tarMs(files) {
  const target = join(scratch, 'tar');
  return timed(() => {
    for (const [index, file] of files.entries()) {
      mkdirSync(join(target, `${index}`), { recursive: true });
      run('tar', '-xzf', file, '-C', join(target, `${index}`));
    }
    run('sync', '-f', target);
  }).finally(() => rmSync(target, { recursive: true }));
}

async function unpacking() {
  const files = makeLayers();
  const layers = await Promise.all(files.map(fileLayer));
  const layout = writeLayout(join(scratch, 'layout'), layers);
  const { name, stop } = await serveImage(layers);
  const ways = [
    ['unpacking an image with 2 layers', 'load', layout, 'bench:1'],
    ['pull of the same from loopback', 'pull', name, name],
  ];
  for (const [title, verb, source, reference] of ways) {
    const rounds = [];
    for (let round = 0; round < ROUNDS; round++) {
      const besideMs = await tarMs(files);
      // What any command takes to start is not what is compared.
      const idleMs = await timed(() => image('ls'));
      const ms = (await timed(() => image(verb, source))) - idleMs;
      await image('rm', reference);
      rounds.push({ ratio: ms / besideMs, besideMs, ms });
    }
    const ratio = median(rounds.map((round) => round.ratio));
    const { besideMs, ms } = rounds.find((round) => round.ratio === ratio);
    const text = `${ms.toFixed(0)} ms = ${ratio.toFixed(2)} × tar -xzf and sync`;
    row(title, `${text} (${besideMs.toFixed(0)} ms)`);
  }
  stop();
}

async function memory() {
  const peaks = [];
  for (const mebibytes of [10, 1024]) {
    const { name, stop } = await serveImage([await largeLayer(mebibytes)]);
    peaks.push(await image('pull', name));
    await image('rm', name);
    stop();
  }
  const [small, large] = peaks.map((peak) => `${peak.toFixed(0)} MiB`);
  row('peak memory while 1 GiB is pulled', `${large}, for 10 MiB ${small}`);
}

/** Milliseconds until a pod runs. */
async function startMs(client, name, imageName) {
  let done;
  const running = new Promise((resolve) => (done = resolve));
  const at = { namespace: 'default', name };
  const selection = { namespace: 'default', fieldSelector: `metadata.name=${name}` };
  const stream = await client.resource(pods).watch(selection, {
    event: ({ object }) => object.status?.phase === 'Running' && done(),
    end() {},
  });
  const container = { name: 'main', image: imageName, command: ['/bin/sleep', '1000'] };
  const spec = { terminationGracePeriodSeconds: 0, containers: [container] };
  const ms = await timed(async () => {
    await client.resource(pods).create({ apiVersion: 'v1', kind: 'Pod', metadata: at, spec });
    await running;
  });
  stream.stop();
  await client.resource(pods).delete(at);
  return ms;
}

/** A layer with nothing but `sleep` and its libraries. */
function sleepLayer() {
  const libraries = run('ldd', '/bin/sleep').matchAll(/(\/\S+) \(0x/g);
  const files = ['/bin/sleep', ...Array.from(libraries, ([, path]) => path)];
  const archive = join(scratch, 'sleep.tar.gz');
  run('tar', '-czhf', archive, '-C', '/', ...files.map((path) => path.slice(1)));
  return fileLayer(archive);
}

async function starts() {
  const { name, stop } = await serveImage([await sleepLayer()]);
  await image('pull', name);
  stop();
  run(process.execPath, command, 'up', '--detach', '--data-dir', dataDirectory, '--port', '0');
  const connection = loadKubeconfig({ path: join(dataDirectory, 'kubeconfig') });
  const options = { userAgent: 'ordinal-bench', clock: systemClock, logger: silentLogger };
  const client = createClient(createHttpTransport({ ...connection, ...options }));
  await startMs(client, 'first', 'host');
  const times = { image: [], host: [] };
  for (let round = 0; round < STARTS; round++) {
    times.image.push(await startMs(client, `image-${round}`, name));
    times.host.push(await startMs(client, `host-${round}`, 'host'));
  }
  const own = median(times.image);
  const host = median(times.host);
  const text = `${own.toFixed(0)} ms = ${(own / host).toFixed(2)} × one of the machine's files`;
  row('a pod of an image that is here, from creation to Running', text);
}

try {
  await unpacking();
  await memory();
  await starts();
} finally {
  spawnSync(process.execPath, [command, 'down', '--now', '--data-dir', dataDirectory, '--wipe']);
  rmSync(scratch, { recursive: true, force: true });
}
process.exit();
