// `ordinal move` of a member with a volume of 1 GiB that hardly changes: how long it is down,
// against a plain restart of its pod. The member itself notes its last and first moments.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { pods, statefulSets } from '../dist/index.js';
import { median, row } from './support/measures.mjs';
import { podOf, withServer } from './support/pod-server.mjs';
import { setOf } from './support/stateful-set.mjs';

const ROUNDS = 3;
const namespace = 'default';
const command = fileURLToPath(new URL('../bin/ordinal.js', import.meta.url));
const notes = mkdtempSync(join(tmpdir(), 'ordinal-bench-notes-'));

/** Of so many files it writes to the first, a page ten times a second. */
const member = (name, files) => `cd /data
[ -e full ] || { for n in $(seq ${files}); do head -c ${1024 / files}M /dev/urandom >$n; done; sync -f .; : >full; }
trap 'date +%s%3N >>/notes/${name}; exit 0' TERM
date +%s%3N >>/notes/${name}
while :; do
  dd if=/dev/urandom of=1 bs=8k count=1 seek=$(($(date +%s) % 2000)) conv=notrunc status=none
  sleep 0.1
done`;

await withServer((from) =>
  withServer(async (to) => {
    await measure('files', 64, { from, to });
    await measure('file', 1, { from, to });
  }),
);
rmSync(notes, { recursive: true });
process.exit();

async function measure(name, files, { from, to }) {
  await createSet(from.client, name, files);
  const [here, there] = [from, to].map(({ data }) => join(data, 'kubeconfig'));
  const words = [
    'move',
    name,
    '--kubeconfig',
    here,
    '--to',
    'ordinal',
    '--other-kubeconfig',
    there,
  ];
  let lives = 1;
  await noted(name, 1);
  const downMs = async () => {
    const [stop, start] = (await noted(name, 2 * lives++ + 1)).slice(-2);
    return start - stop;
  };
  const times = { restart: [], move: [] };
  for (let round = 0; round < ROUNDS; round++) {
    const isBack = round % 2 === 1;
    await (isBack ? to : from).client.resource(pods).delete({ namespace, name: `${name}-0` });
    times.restart.push(await downMs());
    const args = [command, ...words, ...(isBack ? ['--back'] : [])];
    const { status } = spawnSync(process.execPath, args, {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    if (status !== 0) throw new Error(`ordinal move: exit code ${status}`);
    times.move.push(await downMs());
  }
  await to.client.resource(statefulSets).delete({ namespace, name });
  const [restart, move] = [times.restart, times.move].map((all) => median(all) / 1000);
  const text = `${move.toFixed(2)} s = a restart (${restart.toFixed(2)} s) + ${(move - restart).toFixed(2)} s`;
  row(`member down in a move, 1 GiB in ${files} ${name}`, text);
}

async function noted(name, count) {
  for (;;) {
    const lines = readFileSync(join(notes, name), { encoding: 'utf8', flag: 'a+' }).split('\n');
    if (lines.length > count) return lines.slice(0, count).map(Number);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

async function createSet(client, name, files) {
  const { spec } = podOf(name, []);
  Object.assign(spec, { restartPolicy: 'Always', terminationGracePeriodSeconds: 30 });
  const [main] = spec.containers;
  main.command = ['sh', '-c', member(name, files)];
  main.volumeMounts = ['data', 'notes'].map((one) => ({ name: one, mountPath: `/${one}` }));
  spec.volumes = [{ name: 'notes', hostPath: { path: notes } }];
  await client.resource(statefulSets).create(setOf(name, spec, { storage: '2Gi' }));
}
