// A snapshot of a volume with 1 GB of data, until it is ready, against a copy of the same file by
// `cp`, which is on the disk then, too.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { persistentVolumeClaims, pods } from '../dist/index.js';
import { median, row } from './support/measures.mjs';
import { podOf, withServer } from './support/pod-server.mjs';

const ROUNDS = 3;
const namespace = 'default';
const name = 'full';
const SNAPSHOTS = `/apis/snapshot.storage.k8s.io/v1/namespaces/${namespace}/volumesnapshots`;

await withServer(measure);
process.exit();

async function measure({ client, data }) {
  await fill(client);
  const volumes = join(data, 'volumes');
  const [disk] = readdirSync(volumes).filter((file) => file.endsWith('.disk'));
  const source = join(volumes, disk ?? readdirSync(volumes).find((file) => file !== 'snapshots'));
  const times = { snapshot: [], frozen: [], copy: [] };
  for (let round = 0; round < ROUNDS; round++) {
    times.copy.push(copyMs(source, join(data, 'copy')));
    const taken = await snapshotMs(client, `round-${round}`);
    times.snapshot.push(taken.elapsedMs);
    times.frozen.push(taken.frozenMs);
  }
  const [snapshot, frozen, copy] = [times.snapshot, times.frozen, times.copy].map(median);
  const seconds = (ms) => `${(ms / 1000).toFixed(2)} s`;
  const text = `${seconds(snapshot)} = ${(snapshot / copy).toFixed(2)} × cp and sync`;
  row('snapshot of 1 GB until it is ready', `${text} (${seconds(copy)})`);
  row('writers stood still meanwhile', seconds(frozen));
}

async function fill(client) {
  const storage = '1200Mi';
  await client.resource(persistentVolumeClaims).create({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
  });
  const pod = podOf(name, []);
  const [main] = pod.spec.containers;
  main.command = ['sh', '-c', 'head -c 1G /dev/urandom >/data/file && sync && sleep 10000'];
  main.volumeMounts = [{ name, mountPath: '/data' }];
  main.readinessProbe = { exec: { command: ['sh', '-c', '! pidof head'] }, periodSeconds: 1 };
  pod.spec.volumes = [{ name, persistentVolumeClaim: { claimName: name } }];
  await client.resource(pods).create(pod);
  await until(async () => {
    const { status } = await client.resource(pods).get({ namespace, name });
    return status.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True');
  });
}

function copyMs(from, to) {
  const startMs = performance.now();
  spawnSync('sh', ['-c', 'cp -a --reflink=auto "$1" "$2" && sync -f "$2"', 'sh', from, to]);
  const elapsedMs = performance.now() - startMs;
  if (!existsSync(to)) throw new Error(`${from} is not copied`);
  rmSync(to, { recursive: true });
  return elapsedMs;
}

async function snapshotMs({ transport }, snapshot) {
  const startMs = performance.now();
  const body = {
    apiVersion: 'snapshot.storage.k8s.io/v1',
    kind: 'VolumeSnapshot',
    metadata: { name: snapshot },
    spec: { source: { persistentVolumeClaimName: name } },
  };
  await transport.request({ method: 'POST', path: SNAPSHOTS, body });
  const path = `${SNAPSHOTS}/${snapshot}`;
  await until(async () => (await transport.request({ method: 'GET', path })).status?.readyToUse);
  const elapsedMs = performance.now() - startMs;
  let frozenMs;
  await until(async () => {
    const events = `/api/v1/namespaces/${namespace}/events`;
    const { items } = await transport.request({ method: 'GET', path: events });
    const told = items.find(
      ({ reason, involvedObject }) =>
        reason === 'SnapshotCreated' && involvedObject.name === snapshot,
    );
    frozenMs = /waited for (\d+) ms/.exec(told?.message)?.[1];
    return frozenMs !== undefined;
  });
  await transport.request({ method: 'DELETE', path });
  return { elapsedMs, frozenMs: Number(frozenMs) };
}

async function until(look) {
  while (!(await look())) await new Promise((resolve) => setTimeout(resolve, 20));
}
