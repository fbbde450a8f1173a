// `npm run bench`: figures of the embedded mode and of the engine on this machine. The machine is
// noisy, so each figure is a median, and stands beside the time of a bare Node.js start measured in
// the same minute, or is CPU time. With `--against REV` parts also measure that revision of git, in
// turns with this one.
import { spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  createClient,
  createHttpTransport,
  loadKubeconfig,
  persistentVolumeClaims,
  services,
  silentLogger,
  statefulSets,
  systemClock,
} from '../dist/index.js';
import { buildsToMeasure } from './support/against.mjs';
import { median, residentMiB, row } from './support/measures.mjs';
import { setOf } from './support/stateful-set.mjs';

const ROUNDS = 5;
/** The release with which the start of a cluster is compared, unless `--against` names another. */
const START_BASELINE = '99df2cd5';
const command = fileURLToPath(new URL('../bin/ordinal.js', import.meta.url));
const dataDirectory = mkdtempSync(join(tmpdir(), 'ordinal-bench-'));

function up() {
  const options = ['--data-dir', dataDirectory, '--port', '0', '--output', 'json'];
  const child = spawn(process.execPath, [command, 'up', ...options], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  return new Promise((resolve, reject) => {
    child.once('exit', (code) => reject(new Error(`ordinal up ended with code ${code}`)));
    child.stdout.once('data', (chunk) => {
      child.removeAllListeners('exit');
      resolve({ child, ...JSON.parse(String(chunk)) });
    });
  });
}

async function kill(server) {
  const ended = new Promise((resolve) => server.child.once('exit', resolve));
  process.kill(server.pid, 'SIGKILL');
  await ended;
}

function bareNodeMs() {
  const times = Array.from({ length: ROUNDS }, () => {
    const startMs = performance.now();
    spawnSync(process.execPath, ['-e', '0']);
    return performance.now() - startMs;
  });
  return median(times);
}

async function startUp() {
  await kill(await up()); // makes certificates and the store: the first start is not warm
  const bareMs = bareNodeMs();
  const times = [];
  const memory = [];
  for (let round = 0; round < ROUNDS; round++) {
    const server = await up();
    times.push(server.readyMs);
    await new Promise((resolve) => setTimeout(resolve, 1000)); // idle
    memory.push(residentMiB(server.pid));
    await kill(server);
  }
  const ratio = (median(times) / bareMs).toFixed(1);
  row('up to ready, warm', `${median(times)} ms = ${ratio} × a bare Node.js start`);
  row('resident memory of the server, idle', `${median(memory).toFixed(0)} MiB`);
}

function trivialSet(name) {
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const main = { name: 'main', image: 'host', command: ['sleep', '1000000'], volumeMounts };
  const spec = { terminationGracePeriodSeconds: 1, containers: [main] };
  return setOf(name, spec, { replicas: 3, storage: '1Mi' });
}

/** Milliseconds from the creation of a set of three, with a claim each, until all are Ready. */
async function applyToReadyMs(client, name) {
  const metadata = { name, namespace: 'default' };
  const spec = { clusterIP: 'None', selector: { app: name } };
  await client.resource(services).create({ apiVersion: 'v1', kind: 'Service', metadata, spec });
  let done;
  const ready = new Promise((resolve) => (done = resolve));
  const selection = { namespace: 'default', fieldSelector: `metadata.name=${name}` };
  const stream = await client.resource(statefulSets).watch(selection, {
    event: ({ object }) => object.status?.readyReplicas === 3 && done(),
    end() {},
  });
  const startMs = performance.now();
  await client.resource(statefulSets).create(trivialSet(name));
  await ready;
  const elapsedMs = performance.now() - startMs;
  stream.stop();
  await client.resource(statefulSets).delete(metadata);
  await client.resource(persistentVolumeClaims).deleteCollection({ namespace: 'default' });
  return elapsedMs;
}

async function convergence() {
  const server = await up();
  const connection = loadKubeconfig({ path: server.kubeconfig });
  const options = { userAgent: 'ordinal-bench', clock: systemClock, logger: silentLogger };
  const client = createClient(createHttpTransport({ ...connection, ...options }));
  const times = [];
  for (let round = 0; round < ROUNDS; round++) {
    times.push(await applyToReadyMs(client, `bench-${round}`));
  }
  const ratio = (median(times) / bareNodeMs()).toFixed(1);
  const text = `${median(times).toFixed(0)} ms = ${ratio} × a bare Node.js start`;
  row('3 replicas with claims, create to all Ready', text);
}

const [, other] = buildsToMeasure();
/** For parts that read it with buildsToMeasure. */
const against = other ? ['--against', other.folder] : [];

/** Runs a program of this folder, which prints its own rows. */
function runProgram(name, { flags = [], words = [] } = {}) {
  const file = fileURLToPath(new URL(name, import.meta.url));
  spawnSync(process.execPath, ['--expose-gc', ...flags, file, ...words], { stdio: 'inherit' });
}

try {
  runProgram('planning.mjs', { flags: ['--max-semi-space-size=256'] });
  runProgram('resting-sets.mjs');
  runProgram('start.mjs', { words: against });
  if (!other) runProgram('start.mjs', { words: ['--only-start', '--against', START_BASELINE] });
  runProgram('commands.mjs', { words: against });
  runProgram('envtest.mjs');
  runProgram('checkpoint.mjs');
  runProgram('check.mjs');
  runProgram('check-writes.mjs');
  runProgram('lint.mjs');
  runProgram('lint-repository.mjs');
  runProgram('audit.mjs');
  runProgram('many-pods.mjs');
  runProgram('library.mjs');
  runProgram('sets.mjs', { words: against });
  runProgram('growth.mjs');
  runProgram('requests.mjs', { words: against });
  runProgram('load.mjs');
  runProgram('egress.mjs');
  runProgram('services.mjs');
  runProgram('ingresses.mjs');
  runProgram('images.mjs');
  runProgram('snapshots.mjs');
  runProgram('backup.mjs', { words: against });
  runProgram('backup.mjs', { words: ['--mebibytes', '5120', '--rounds', '1', ...against] });
  runProgram('restic.mjs');
  runProgram('restic.mjs', { words: ['--namespaces'] });
  runProgram('move.mjs');
  runProgram('move-release.mjs');
  runProgram('expand.mjs');
  runProgram('move-application.mjs');
  runProgram('move-memory.mjs');
  runProgram('memory.mjs');
  runProgram('ui.mjs');
  row('bare Node.js start', `${bareNodeMs().toFixed(0)} ms`);
  await startUp();
  await convergence();
} finally {
  spawnSync(process.execPath, [command, 'down', '--data-dir', dataDirectory, '--wipe']);
  rmSync(dataDirectory, { recursive: true, force: true });
}
process.exit();
