// What bench/support/restic-cases.mjs measures with: MinIO, counters of traffic, and the two
// programs.
import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { openCluster, pods } from '../../dist/index.js';

export const [home] = process.argv.slice(2);
const CONTROL_PLANE = '172.30.0.1';
const BUCKET = `s3:http://${CONTROL_PLANE}:9000/bucket`;
const KEYS = {
  AWS_ACCESS_KEY_ID: 'tester',
  AWS_SECRET_ACCESS_KEY: 'testertester',
  RESTIC_PASSWORD: 'made-up',
};
const kubeconfig = join(home, 'cluster/admin.conf');
const { client } = openCluster({ kubeconfig });
const env = { ...KEYS, PATH: process.env.PATH, HOME: home, KUBECONFIG: kubeconfig };
const run = promisify(execFile);

export const kubectl = async (namespace, ...words) =>
  (await run('kubectl', ['-n', namespace, ...words], { env })).stdout;
export const apply = (namespace, ...items) =>
  execFileSync('kubectl', ['apply', '-n', namespace, '-f', '-'], {
    env,
    input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  });

export const SECURE_POD = {
  runAsNonRoot: true,
  runAsUser: 1000,
  runAsGroup: 1000,
  fsGroup: 1000,
  fsGroupChangePolicy: 'OnRootMismatch',
  seccompProfile: { type: 'RuntimeDefault' },
};
export const SECURE = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } };

export async function startMinio() {
  mkdirSync(join(home, 'minio/bucket'), { recursive: true });
  const own = { MINIO_ROOT_USER: 'tester', MINIO_ROOT_PASSWORD: 'testertester' };
  const minio = spawn('minio', ['server', '--address', `${CONTROL_PLANE}:9000`, 'minio'], {
    cwd: home,
    env: { ...env, ...own, MINIO_UPDATE: 'off', MINIO_BROWSER: 'off' },
    stdio: 'ignore',
  });
  const health = `http://${CONTROL_PLANE}:9000/minio/health/cluster`;
  await run('curl', ['-fs', '--retry', '60', '--retry-delay', '1', '--retry-all-errors', health]);
  execFileSync('iptables', ['-I', 'INPUT', '-p', 'tcp', '--dport', '9000']);
  execFileSync('iptables', ['-I', 'OUTPUT', '-p', 'tcp', '--sport', '9000']);
  return () => minio.kill();
}

/** With the headers of TCP and IP. */
export function bucketTraffic() {
  const bytesOf = (chain) =>
    Number(execFileSync('iptables', ['-nvxL', chain, '1']).toString().trim().split(/\s+/)[1]);
  return { uploaded: bytesOf('INPUT'), downloaded: bytesOf('OUTPUT') };
}

export const storedBytes = (prefix) =>
  Number.parseInt(
    execFileSync('find', [join(home, 'minio/bucket', prefix), '-type', 'f', '-printf', '%s\n'])
      .toString()
      .split('\n')
      .reduce((sum, size) => sum + Number(size), 0),
  );

let apiBytes = 0;
const relay = createServer({ noDelay: true }, (near) => {
  const far = connect({ port: 6443, host: CONTROL_PLANE, noDelay: true });
  for (const [from, to] of [
    [near, far],
    [far, near],
  ]) {
    from
      .on('data', ({ length }) => (apiBytes += length))
      .on('error', () => to.destroy())
      .pipe(to);
  }
});
await once(relay.listen(0, '127.0.0.1').unref(), 'listening');
const counted = join(home, 'counted.conf');
const relayed = `https://127.0.0.1:${relay.address().port}`;
writeFileSync(counted, readFileSync(kubeconfig, 'utf8').replace(/https:\/\/[\d.]+:6443/, relayed));

/** The seconds and the traffic of a step, beside what it returns. */
export async function measured(step) {
  const before = bucketTraffic();
  const api = apiBytes;
  const startMs = performance.now();
  const result = await step();
  const seconds = (performance.now() - startMs) / 1000;
  const after = bucketTraffic();
  const [uploaded, downloaded] = ['uploaded', 'downloaded'].map((key) => after[key] - before[key]);
  return { ...result, seconds, uploaded, downloaded, apiBytes: apiBytes - api };
}

/** Of a process and its children, without the pages of their programs that they share. */
function treeMiB(pid) {
  try {
    const own = Number(/^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))[1]);
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
    return children.reduce((sum, child) => sum + treeMiB(child), own / 1024);
  } catch {
    return 0;
  }
}

/** Each run has an empty cache, as in a Job. `isOver` lets it be killed midway. */
export async function withPeak([program, ...words], { isOver, variables } = {}) {
  const own = { ...env, KUBECONFIG: counted, RESTIC_CACHE_DIR: mkdtempSync(join(home, 'cache-')) };
  const running = run(program, words, { env: { ...own, ...variables }, maxBuffer: 2 ** 30 });
  let peakMiB = 0;
  let isKilled = false;
  const timer = setInterval(() => {
    peakMiB = Math.max(peakMiB, treeMiB(running.child.pid));
    if (isOver?.()) isKilled = running.child.kill('SIGKILL');
  }, 200);
  await running
    .catch((error) => isKilled || Promise.reject(error))
    .finally(() => clearInterval(timer));
  return { peakMiB };
}

export const locationOf = (prefix) => `${BUCKET}/${prefix}`;
const THIS_BUILD = join(import.meta.dirname, '../../bin/ordinal.js');
export const ordinal = (words, { command = THIS_BUILD, ...options } = {}) =>
  withPeak([process.execPath, command, ...words], options);

/** Plain restic in a restricted pod, from the creation of the pod to its end. */
export async function resticPod(namespace, { claim, prefix, script }) {
  const variables = { ...KEYS, RESTIC_REPOSITORY: locationOf(prefix), RESTIC_CACHE_DIR: '/tmp/c' };
  const container = {
    name: 'restic',
    image: 'docker.io/restic/restic:0.18.1',
    command: ['sh', '-ec', script],
    workingDir: '/data',
    env: Object.entries(variables).map(([name, value]) => ({ name, value })),
    securityContext: SECURE,
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: claim } }];
  const spec = {
    restartPolicy: 'Never',
    securityContext: SECURE_POD,
    containers: [container],
    volumes,
  };
  const api = client.resource(pods);
  const metadata = { namespace, generateName: 'restic-' };
  const { name } = (await api.create({ apiVersion: 'v1', kind: 'Pod', metadata, spec })).metadata;
  const endOf = ([pod]) => pod?.status.containerStatuses?.[0]?.state.terminated;
  const own = await watchPods({ namespace, fieldSelector: `metadata.name=${name}` });
  const { exitCode } = await own.until(endOf).finally(own.stop);
  if (exitCode) throw new Error(await kubectl(namespace, 'logs', name));
  await api.delete({ namespace, name });
}

/** Polling would take processor time from what is measured. */
async function watchPods(selection) {
  const { items, metadata } = await client.resource(pods).list(selection);
  const all = new Map(items.map((pod) => [pod.metadata.name, pod]));
  let check = () => {};
  const fromList = { ...selection, resourceVersion: metadata.resourceVersion };
  const stream = await client.resource(pods).watch(fromList, {
    event({ type, object }) {
      if (type === 'ERROR') throw new Error(object.message);
      if (type === 'DELETED') all.delete(object.metadata.name);
      else all.set(object.metadata.name, object);
      check();
    },
    end() {},
  });
  const until = (look) =>
    new Promise((resolve) => {
      check = () => {
        const seen = look([...all.values()]);
        if (seen) resolve(seen);
      };
      check();
    });
  return { until, stop: () => stream.stop() };
}

/** Runs a step that replaces the pod db-0, and returns for how long no such pod served. */
export async function withDowntime(namespace, step) {
  const isReady = ({ type, status }) => type === 'Ready' && status === 'True';
  const serves = (all) =>
    all.some((pod) => !pod.metadata.deletionTimestamp && pod.status.conditions?.some(isReady));
  const members = await watchPods({ namespace, labelSelector: 'app=db' });
  await members.until(serves);
  const watch = async () => {
    await members.until((all) => !serves(all));
    const startMs = performance.now();
    await members.until(serves);
    return (performance.now() - startMs) / 1000;
  };
  const [downtime, result] = await Promise.all([watch(), step()]).finally(members.stop);
  return { ...result, downtime };
}
