// `ordinal backup` and `restore` of a running set with data in eight files, in turns with restic
// on the same files. restic takes no snapshot and starts no pod; it always encrypts.
// Usage: node bench/backup.mjs [--rounds 3] [--mebibytes 512] [--encrypt]
import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  closeSync,
  mkdirSync,
  openSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { execInPod, loadKubeconfig, namespaces, statefulSets } from '../dist/index.js';
import { median, row } from './measures.mjs';
import { podOf, withServer } from './pod-server.mjs';
import { setOf } from './stateful-set.mjs';

const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    mebibytes: { type: 'string', default: '512' },
    encrypt: { type: 'boolean' },
  },
});
const MEBIBYTES = Number(options.mebibytes);
const STEPS = {
  first: `first backup of ${MEBIBYTES} MiB`,
  same: 'backup, nothing changed',
  line: 'backup, one line appended to one file',
  restore: 'restore',
};
/** A backup trusts the change time of a file only if it is a few seconds old, as at night. */
const SETTLE_MS = 3000;
const namespace = 'default';
const name = 'rows';
const command = fileURLToPath(new URL('../bin/ordinal.js', import.meta.url));

const hasRestic = spawnSync('restic', ['version']).status === 0;
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

await withServer(measure);
process.exit();

async function measure({ client, data }) {
  const source = join(data, 'bench-source');
  writeRows(source);
  await createSet(client, source);
  const tools = [await ordinalIn(client, data), ...(hasRestic ? [resticIn(data, source)] : [])];
  const times = tools.map(() => ({ first: [], same: [], line: [], restore: [] }));
  for (let round = 0; round < Number(options.rounds); round++) {
    await pause(SETTLE_MS);
    for (const step of Object.keys(STEPS)) {
      for (const [index, tool] of tools.entries()) {
        if (step === 'first') tool.init?.();
        if (step === 'line') await tool.append();
        // Neither tool pays for the other's dirty pages.
        spawnSync('sync', ['-f', data]);
        times[index][step].push(step === 'restore' ? tool.restore() : tool.backup());
      }
    }
    for (const tool of tools) await tool.clear();
  }
  const seconds = (ms) => `${(ms / 1000).toFixed(2)} s`;
  for (const [step, title] of Object.entries(STEPS)) {
    const [ours, restic] = times.map((all) => median(all[step]));
    const ratio = restic ? ` = ${(ours / restic).toFixed(2)} × restic (${seconds(restic)})` : '';
    row(title, seconds(ours) + ratio);
  }
}

async function ordinalIn(client, data) {
  const [target, kubeconfig, key] = ['bench-backups', 'kubeconfig', 'key'].map((file) =>
    join(data, file),
  );
  const identity = await generateIdentity();
  writeFileSync(key, identity);
  const recipient = options.encrypt ? ['--recipient', await identityToRecipient(identity)] : [];
  const run = (verb, ...words) =>
    timed(process.execPath, command, verb, target, name, '--kubeconfig', kubeconfig, ...words);
  return {
    backup: () => run('backup', ...recipient),
    restore: () =>
      run('restore', '--new-namespace', 'copy', ...(options.encrypt ? ['--identity', key] : [])),
    async append() {
      const append = {
        namespace,
        pod: `${name}-0`,
        command: ['sh', '-c', 'echo row >>/data/table-3'],
      };
      const { exitCode } = await execInPod(loadKubeconfig({ path: kubeconfig }), append);
      if (exitCode !== 0) throw new Error(`appending a line: exit code ${exitCode}`);
    },
    async clear() {
      rmSync(target, { recursive: true });
      const api = client.resource(namespaces);
      await api.delete({ name: 'copy' });
      while (await api.get({ name: 'copy' }).catch(() => undefined)) await pause(200);
    },
  };
}

function resticIn(data, source) {
  const folder = join(data, 'bench-restic');
  const common = ['--quiet', '--password-command', 'echo bench', '--repo', join(folder, 'repo')];
  const run = (...words) =>
    timed('restic', ...common, '--cache-dir', join(folder, 'cache'), ...words);
  return {
    init: () => run('init'),
    backup: () => run('backup', source),
    restore: () => run('restore', 'latest', '--target', join(folder, 'restored')),
    append: () => appendFileSync(join(source, 'table-3'), 'row\n'),
    clear: () => rmSync(folder, { recursive: true }),
  };
}

function timed(program, ...args) {
  const startMs = performance.now();
  // The variable slows the start of Node.js, and most users do not have it.
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: undefined };
  const { status, stderr } = spawnSync(program, args, { env, encoding: 'utf8' });
  if (status !== 0) throw new Error(`${program} ${args.join(' ')}: exit code ${status}\n${stderr}`);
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
  // The restored copy finds its data, and writes nothing.
  const fill = '[ -e /data/table-7 ] || { cp /source/* /data && sync -f /data; }';
  main.command = ['sh', '-c', `${fill} && touch /tmp/full && sleep 10000`];
  main.volumeMounts = [
    { name: 'data', mountPath: '/data' },
    { name: 'source', mountPath: '/source' },
  ];
  main.readinessProbe = { exec: { command: ['test', '-e', '/tmp/full'] }, periodSeconds: 1 };
  spec.volumes = [{ name: 'source', hostPath: { path: source } }];
  await client
    .resource(statefulSets)
    .create(setOf(name, spec, { storage: `${Math.max(2 * MEBIBYTES, 1024)}Mi` }));
  for (;;) {
    const { status } = await client.resource(statefulSets).get({ namespace, name });
    if (status?.readyReplicas === 1) return;
    await pause(200);
  }
}
