// `ordinal check` with ten scenarios on three members, against the time that real Kubernetes needs
// to install the same chart and restart it once. It needs helm and test/real/cluster.sh.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { row } from './support/measures.mjs';

const TARGET_RATIO = 12;
/** The target is for the other ten. */
const NEWER = 'power-loss,empty-disk,pause';
const COMMAND_MS_MAX = 1_200_000;
const TITLE = 'check, 10 scenarios on 3 Redis members';

const pathOf = (relative) => fileURLToPath(new URL(`../${relative}`, import.meta.url));
const clusterScript = pathOf('test/real/cluster.sh');
const chart = pathOf('test/check/bugs/redis');
const values = ['--set', 'replicas=3'];
const scratch = mkdtempSync(join(tmpdir(), 'ordinal-bench-check-'));
const real = join(scratch, 'real');
const env = {
  ...process.env,
  KUBECONFIG: join(real, 'kubeconfig'),
  XDG_DATA_HOME: join(scratch, 'data'),
};

function run(command, ...args) {
  const options = { env, encoding: 'utf8', stdio: 'pipe', timeout: COMMAND_MS_MAX };
  return execFileSync(command, args, options).trim();
}

const ordinal = (...args) => run(process.execPath, pathOf('bin/ordinal.js'), ...args);

function secondsOf(work) {
  const startMs = performance.now();
  work();
  return (performance.now() - startMs) / 1000;
}

/** Returns whether the real cluster has started. */
function startRealCluster() {
  try {
    run('helm', 'version');
    run(clusterScript, 'up', real, '--nodes', '3');
    return true;
  } catch (error) {
    const cause = error.stderr?.trim().split('\n').at(-1) || error.message;
    row(TITLE, `skipped: it needs helm and the real cluster (${cause})`);
    return false;
  }
}

function measureRealCluster() {
  const rollout = (verb) => run('kubectl', 'rollout', verb, 'statefulset/db');
  try {
    run(clusterScript, 'image', real, 'redis');
    return secondsOf(() => {
      run('helm', 'install', 'db', chart, ...values);
      rollout('status');
      rollout('restart');
      rollout('status');
    });
  } finally {
    run(clusterScript, 'down', real);
  }
}

/** A scenario that is skipped or fails would make the time meaningless. */
function secondsOfCheck(...args) {
  return secondsOf(() => {
    const { scenarios } = JSON.parse(ordinal('check', ...args, '--output=json'));
    const other = scenarios.find(({ result }) => result !== 'passed');
    if (other)
      throw new Error(`the scenario ${other.name} was ${other.result}: ${other.skipReason}`);
  });
}

const relative = (seconds, base, what) =>
  `${seconds.toFixed(0)} s = ${(seconds / base).toFixed(2)} × ${what}`;

try {
  if (startRealCluster()) {
    const realSeconds = measureRealCluster();
    for (const image of ['redis', 'etcd'])
      ordinal('image', 'load', run(pathOf('test/real/images.sh'), image));
    const redis = ['--chart', chart, ...values, `--skip=${NEWER}`];
    const without = secondsOfCheck(...redis, '--workload=none');
    row('real Kubernetes, install and restart 3 Redis members', `${realSeconds.toFixed(0)} s`);
    row(TITLE, `${relative(without, realSeconds, 'real Kubernetes')} (target: ${TARGET_RATIO})`);
    row('  with a workload', relative(secondsOfCheck(...redis), without, 'without one'));
    // The newer scenarios need members that replicate.
    const etcd = ['--chart', pathOf('test/check/bugs/etcd')];
    const ten = secondsOfCheck(...etcd, `--skip=${NEWER}`);
    row('check, 13 scenarios on 3 etcd members', relative(secondsOfCheck(...etcd), ten, 'ten'));
  }
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
