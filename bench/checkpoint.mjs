// The start from a checkpoint with 50 CRDs and 200 MB of volumes, in turns with a plain start. Run
// by bench.mjs; alone: `node bench/checkpoint.mjs`.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { customResourceDefinitions, openCluster, statefulSets } from '../dist/index.js';
import { waitFor } from '../dist/testing.js';
import { median, row } from './support/measures.mjs';
import { setOf } from './support/stateful-set.mjs';

const ROUNDS = 5;
const DEFINITIONS = 50;
const FIELDS = 100;
const MEMBERS = 2;
const MEMBER_MB = 100;
const command = fileURLToPath(new URL('../bin/ordinal.js', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'ordinal-bench-'));
const file = join(folder, 'checkpoint');

const ordinal = (...words) =>
  execFileSync(process.execPath, [command, ...words, '--data-dir', join(folder, 'data')], {
    encoding: 'utf8',
    stdio: 'pipe',
  });

/**
 * Calls `use` with a client; returns the times until `up` ended, the API answered and `use` was
 * done.
 */
async function withCluster(words, use = async (_client) => {}) {
  const startMs = performance.now();
  const { kubeconfig } = JSON.parse(
    ordinal('up', '--detach', '--port=0', '--output=json', ...words),
  );
  const upMs = performance.now() - startMs;
  const { client } = openCluster({ kubeconfig });
  try {
    await client.resource(statefulSets).list({ namespace: 'default' });
    const answerMs = performance.now() - startMs;
    await use(client);
    return { upMs, answerMs, doneMs: performance.now() - startMs };
  } finally {
    await client.transport.close();
    ordinal('down', '--now', '--wipe');
  }
}

function definition(number) {
  const fields = Array.from({ length: FIELDS }, (_, index) => [
    `field${index}`,
    { type: 'string', description: `Field ${index} of the kind.` },
  ]);
  const spec = { type: 'object', properties: Object.fromEntries(fields) };
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec } } };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `kind${number}s.example.com` },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: `kind${number}s`, kind: `Kind${number}` },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  };
}

const untilReady = (client) =>
  waitFor(
    { client },
    { resource: statefulSets, name: 'db', until: (set) => set?.status?.readyReplicas === MEMBERS },
  );

async function prepare(client) {
  for (let number = 0; number < DEFINITIONS; number++)
    await client.resource(customResourceDefinitions).create(definition(number));
  const common = { image: 'host', volumeMounts: [{ name: 'data', mountPath: '/data' }] };
  const fill = `[ -e /data/file ] || head -c ${MEMBER_MB}000000 /dev/urandom >/data/file`;
  const spec = {
    initContainers: [{ ...common, name: 'fill', command: ['sh', '-c', fill] }],
    containers: [{ ...common, name: 'main', command: ['sleep', 'infinity'] }],
  };
  await client
    .resource(statefulSets)
    .create(setOf('db', spec, { replicas: MEMBERS, storage: '1Gi' }));
  await untilReady(client);
  const startMs = performance.now();
  ordinal('save', file);
  row(
    'ordinal save',
    `${(performance.now() - startMs).toFixed(0)} ms for ${(statSync(file).size / 1e6).toFixed(0)} MB`,
  );
}

// Timers of the library do not keep the process alive.
setInterval(() => {}, 2 ** 30);
try {
  await withCluster([], prepare);
  const plain = [];
  const copies = [];
  for (let round = 0; round < ROUNDS; round++) {
    plain.push(await withCluster([]));
    copies.push(await withCluster(['--from', file], untilReady));
  }
  for (const [title, step, plainStep, what] of [
    ['ordinal up --detach --from', 'upMs', 'upMs', 'a plain up'],
    ['  and a first request', 'answerMs', 'answerMs', 'a plain up and a first request'],
    ['  and its pods', 'doneMs', 'answerMs', 'a plain up and a first request'],
  ]) {
    const ms = median(copies.map((one) => one[step]));
    const ratio = ms / median(plain.map((one) => one[plainStep]));
    row(title, `${ms.toFixed(0)} ms = ${ratio.toFixed(2)} × ${what}`);
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
process.exit();
