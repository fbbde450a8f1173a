// `ordinal backup` of a set with half a gigabyte of rows, while it runs, against `tar | zstd` of
// the same files; then once more, when little has changed.
import { spawnSync } from 'node:child_process';
import { closeSync, mkdirSync, openSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { statefulSets } from '../dist/index.js';
import { median, row } from './measures.mjs';
import { podOf, withServer } from './pod-server.mjs';
import { setOf } from './stateful-set.mjs';

const ROUNDS = 3;
const MEBIBYTES = 512;
const namespace = 'default';
const name = 'rows';
const command = fileURLToPath(new URL('../bin/ordinal.js', import.meta.url));

await withServer(measure);
process.exit();

async function measure({ client, data }) {
  const source = join(data, 'bench-source');
  const target = join(data, 'bench-backups');
  writeRows(source);
  await createSet(client, source);
  const kubeconfig = join(data, 'kubeconfig');
  const words = ['backup', target, name, '--kubeconfig', kubeconfig];
  const backup = () => timed(process.execPath, command, ...words);
  const archive = 'tar -cC "$1" . | zstd -q -1 >"$2" && sync -f "$2" && rm "$2"';
  const times = { first: [], again: [], beside: [] };
  for (let round = 0; round < ROUNDS; round++) {
    times.beside.push(timed('sh', '-c', archive, 'sh', source, join(data, 'bench.tar.zst')));
    times.first.push(backup());
    times.again.push(backup());
    rmSync(target, { recursive: true });
  }
  const [first, again, beside] = [times.first, times.again, times.beside].map(median);
  const text = (ms) => `${(ms / 1000).toFixed(1)} s = ${(ms / beside).toFixed(2)} × tar | zstd`;
  row(`backup of a set with ${MEBIBYTES} MiB`, `${text(first)} (${(beside / 1000).toFixed(1)} s)`);
  row('the same again, unchanged', text(again));
}

function timed(program, ...args) {
  const startMs = performance.now();
  const { status } = spawnSync(program, args, { stdio: ['ignore', 'ignore', 'inherit'] });
  if (status !== 0) throw new Error(`${program} ${args.join(' ')}: exit code ${status}`);
  return performance.now() - startMs;
}

/** As databases have them: a third is left when they are compressed. */
function writeRows(folder) {
  mkdirSync(folder);
  let seed = 7;
  for (let file = 0; file < 8; file++) {
    const descriptor = openSync(join(folder, `table-${file}`), 'w');
    for (let part = 0; part < MEBIBYTES / 8; part++) {
      let text = '';
      while (text.length < 2 ** 20) {
        seed = (seed * 48_271) % 2_147_483_647;
        text += `${part}-${text.length} customer ${seed} ${(seed % 1_000_003).toString(36)} order ok\n`;
      }
      writeSync(descriptor, text);
    }
    closeSync(descriptor);
  }
}

async function createSet(client, source) {
  const { spec } = podOf(name, []);
  spec.restartPolicy = 'Always';
  const [main] = spec.containers;
  main.command = ['sh', '-c', 'cp /source/* /data && sync && touch /tmp/full && sleep 10000'];
  main.volumeMounts = [
    { name: 'data', mountPath: '/data' },
    { name: 'source', mountPath: '/source' },
  ];
  main.readinessProbe = { exec: { command: ['test', '-e', '/tmp/full'] }, periodSeconds: 1 };
  spec.volumes = [{ name: 'source', hostPath: { path: source } }];
  await client.resource(statefulSets).create(setOf(name, spec, { storage: '1Gi' }));
  for (;;) {
    const { status } = await client.resource(statefulSets).get({ namespace, name });
    if (status?.readyReplicas === 1) return;
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
}
