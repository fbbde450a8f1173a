// Measures a command together with the servers and pods that work for it. All of them run in a PID
// namespace of their own, so other programs of the machine do not count.
import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** Runs this program again in new namespaces, whose network has only loopback, and exits. */
export function enterOwnNamespaces() {
  if (process.env.BENCH_NAMESPACES) return void execFileSync('ip', ['link', 'set', 'lo', 'up']);
  const unshare = ['--net', '--pid', '--fork', '--mount-proc', '--kill-child', 'tini', '--'];
  // NODE_EXTRA_CA_CERTS slows the start of Node.js, and most users do not have it.
  const env = { ...process.env, BENCH_NAMESPACES: '1', NODE_EXTRA_CA_CERTS: undefined };
  const { status } = spawnSync('unshare', [...unshare, ...process.argv], { env, stdio: 'inherit' });
  process.exit(status ?? 1);
}

/** The CPU seconds of all other processes, also of those that have exited. */
function allCpuSeconds() {
  let ticks = 0;
  for (const pid of readdirSync('/proc').filter(Number)) {
    try {
      const times = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1).split(' ');
      for (const time of times.slice(Number(pid) === process.pid ? 13 : 11, 15))
        ticks += Number(time);
    } catch {
      // It has just exited, and its parent has its times.
    }
  }
  return ticks / 100;
}

/** Waits until the controllers have finished what an earlier command has caused. */
export async function untilIdle() {
  for (let before = -1, now = allCpuSeconds(); now - before > 0.03; now = allCpuSeconds()) {
    before = now;
    await sleep(300);
  }
}

/** Throws unless the command exits with one of `codes`. Returns its output. */
export function run(argv, { codes = [0], ...options } = {}) {
  const [program, ...args] = argv;
  const { status, stdout, stderr } = spawnSync(program, args, { maxBuffer: 2 ** 30, ...options });
  if (codes.includes(status)) return String(stdout);
  throw new Error(`${argv.join(' ')}: exit code ${status}\n${String(stderr)}`);
}

function requestsSoFar({ env, kubeconfigs }) {
  const metrics = kubeconfigs.map((file) =>
    run(['kubectl', '--kubeconfig', file, 'get', '--raw', '/metrics'], { env }),
  );
  const counts = metrics.join('').matchAll(/^apiserver_request_total\{.* (\d+)$/gm);
  return [...counts].reduce((sum, [, count]) => sum + Number(count), 0);
}

/** For one run. `own` is the CPU time of the command alone, and `cpu` includes the cluster's. */
export async function measure(argv, { repeats = 1, kubeconfigs, ...options }) {
  const file = join(options.cwd, 'times');
  const loop = `for n in $(seq ${repeats}); do "$@" >/dev/null || exit; done`;
  const timed = ['time', '-o', file, '-f', '%e %U %S %M', 'sh', '-c', loop, 'sh', ...argv];
  const count = () => requestsSoFar({ kubeconfigs, ...options });
  // Counting sends requests too.
  const [first, second] = [count(), count()];
  await untilIdle();
  const before = allCpuSeconds();
  run(timed, options);
  const cpu = allCpuSeconds() - before;
  const line = readFileSync(file, 'utf8').trim().split('\n').at(-1);
  const [seconds, user, system, kibibytes] = line.split(' ').map(Number);
  return {
    seconds: seconds / repeats,
    cpu: cpu / repeats,
    own: (user + system) / repeats,
    mebibytes: kibibytes / 1024,
    requests: (count() - second - (second - first)) / repeats,
  };
}
