// Each command that reads or changes objects or data, at a usual size and at ten times that, beside
// kubectl, restic or tar. It needs root, those programs, zstd, GNU time, tini, MinIO and Chromium.
// Usage: node bench/commands.mjs [--rounds 3] [--seed 1] [--groups small,sets,…] [--sizes 1,10]
//   [--only PATTERN] [--against REV]
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { buildsToMeasure } from './support/against.mjs';
import { DATA_GROUPS } from './support/data-commands.mjs';
import { median } from './support/measures.mjs';
import { enterOwnNamespaces, measure, run } from './support/meter.mjs';
import { OBJECT_GROUPS } from './support/object-commands.mjs';

const GROUPS = { ...OBJECT_GROUPS, ...DATA_GROUPS };
const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    seed: { type: 'string', default: '1' },
    groups: { type: 'string', default: Object.keys(GROUPS).join() },
    sizes: { type: 'string', default: '1,10' },
    only: { type: 'string', default: '' },
    against: { type: 'string' },
  },
});
enterOwnNamespaces();
const builds = buildsToMeasure();
const sizes = options.sizes.split(',').map(Number);
const PORTS = ['--port=0', '--http-port=0', '--https-port=0', '--registry-port=0'];
/** The first run of a command fills its cache of compiled code, which all rounds share. */
const cache = mkdtempSync(join(tmpdir(), 'ordinal-bench-cache-'));
process.on('exit', () => rmSync(cache, { recursive: true }));

console.log('CPU seconds include servers and pods, and `own` are those of the command alone.');
for (const name of options.groups.split(',')) {
  /** By the name of the case, the size and the build: the results of all rounds. */
  const results = new Map();
  for (let round = 0; round < Number(options.rounds); round++) {
    for (const size of GROUPS[name].isFixed ? [1] : sizes) {
      for (const build of round % 2 ? builds.toReversed() : builds)
        await runGroup(GROUPS[name], { build, size, results });
    }
  }
  console.log(`\n${GROUPS[name].title}`);
  for (const [title, all] of results) console.log(`  ${title.padEnd(28)}${summaryOf(all)}`);
}

async function runGroup(group, { build, size, results }) {
  const cwd = mkdtempSync(join(tmpdir(), 'ordinal-bench-'));
  const env = { PATH: process.env.PATH, HOME: cwd, KUBECONFIG: join(cwd, 'kubeconfig') };
  const kubeconfigs = [];
  const clusters = [];
  /** Words, or a line for the shell. `ordinal` is the build that is measured. */
  const argvOf = (line) => {
    const shell = ['sh', '-c', line];
    const [program, ...args] = /[|<>&']/.test(line) ? shell : line.split(' ');
    return [program === 'ordinal' ? join(cwd, 'bin/ordinal') : program, ...args];
  };
  env.XDG_CACHE_HOME = cache;
  mkdirSync(join(cwd, 'bin'));
  run(['ln', '-s', build.command, join(cwd, 'bin/ordinal')]);
  env.PATH = `${join(cwd, 'bin')}:${env.PATH}`;
  let seed = Number(options.seed);
  const stage = {
    size,
    cwd,
    env,
    build,
    random: (bound) => (seed = (seed * 48_271) % 2_147_483_647) % bound,
    run: (line, more) => run(argvOf(line), { cwd, env, ...more }),
    /** Returns the path of the cluster's kubeconfig. */
    up(name, ...flags) {
      const words = ['--detach', '--output=json', `--name=${name}`, ...PORTS, ...flags];
      clusters.push(name);
      kubeconfigs.push(JSON.parse(stage.run(`ordinal up ${words.join(' ')}`)).kubeconfig);
      return kubeconfigs.at(-1);
    },
    /** A case that `--only` leaves out still runs if later ones depend on its effect. */
    async time(title, line, { peer, changes, ...more } = {}) {
      if (!new RegExp(options.only).test(title)) {
        if (changes) stage.run(line, more);
        return;
      }
      const timed = (one) => measure(argvOf(one), { cwd, env, kubeconfigs, ...more });
      if (more.repeats) stage.run(line, more);
      const result = { size, build, ours: await timed(line) };
      if (peer && build === builds[0]) result.peer = { name: peer[0], ...(await timed(peer[1])) };
      results.set(title, [...(results.get(title) ?? []), result]);
    },
  };
  try {
    await group.run(stage);
  } finally {
    for (const name of clusters) stage.run(`ordinal down --now --wipe --name=${name}`);
    rmSync(cwd, { recursive: true, force: true });
  }
}

/** Medians of the rounds. Memory, requests and ratios are those of the largest size. */
function summaryOf(all) {
  const used = [...new Set(all.map(({ size }) => size))];
  const of = (size, build) => all.filter((one) => one.size === size && one.build === build);
  const middle = (results, figure) => median(results.map(({ ours }) => ours[figure]));
  const last = of(used.at(-1), builds[0]);
  const cpus = used.map((size) => middle(of(size, builds[0]), 'cpu'));
  const parts = [
    `${cpus.map((cpu) => cpu.toFixed(2)).join(' → ')} s`,
    ...(cpus.length > 1 ? [`grows ${(cpus.at(-1) / cpus[0]).toFixed(1)} ×`] : []),
    `own ${middle(last, 'own').toFixed(2)} s`,
    `${middle(last, 'mebibytes').toFixed(0)} MiB`,
    // `reset` restarts the server, which then counts from zero.
    ...(middle(last, 'requests') < 0 ? [] : [`${middle(last, 'requests').toFixed(0)} requests`]),
  ];
  const { peer } = last[0];
  if (peer) {
    const ratio = (figure) => median(last.map((one) => one.ours[figure] / one.peer[figure]));
    parts.push(`${ratio('cpu').toFixed(2)} × ${peer.name} (own ${ratio('own').toFixed(2)} ×)`);
  }
  // A group skips a build that lacks its command.
  if (builds[1] && !all.some(({ build }) => build === builds[1]))
    parts.push(`${builds[1].name} lacks this command`);
  else if (builds[1]) {
    const theirs = used.map((size) => middle(of(size, builds[1]), 'cpu').toFixed(2));
    const own = middle(of(used.at(-1), builds[1]), 'own').toFixed(2);
    parts.push(`${builds[1].name}: ${theirs.join(' → ')} s, own ${own} s`);
  }
  return parts.join(', ');
}
