// `ordinal audit` on 5,000 volumes with their pods, against `kubectl get` of the same kinds.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import {
  openCluster,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  statefulSets,
} from '../dist/index.js';
import { median, row } from './support/measures.mjs';
import { withServer } from './support/played-cluster.mjs';
import { setOf } from './support/stateful-set.mjs';

const SETS = 1000;
const REPLICAS = 5;
const ROUNDS = 3;
const KINDS = 'pvc,pv,sc,pods,cm,pdb,sts,deploy,ds,cronjobs';
const command = fileURLToPath(new URL('../bin/ordinal.js', import.meta.url));
const namespace = 'default';
const containers = [
  { name: 'main', image: 'app', volumeMounts: [{ name: 'data', mountPath: '/data' }] },
];

async function createMember(client, pod) {
  const name = `data-${pod}`;
  const size = { storage: '1Gi' };
  const common = { accessModes: ['ReadWriteOnce'], storageClassName: 'by-hand' };
  const create = (resource, metadata, spec) =>
    client.resource(resource).create({ apiVersion: 'v1', kind: resource.kind, metadata, spec });
  await create(
    persistentVolumes,
    { name },
    { ...common, capacity: size, hostPath: { path: '/data' } },
  );
  const claim = await create(
    persistentVolumeClaims,
    { namespace, name },
    { ...common, resources: { requests: size }, volumeName: name },
  );
  await client
    .resource(persistentVolumeClaims)
    .updateStatus({ ...claim, status: { phase: 'Bound', capacity: size } });
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: name } }];
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'StatefulSet', name: pod, uid: pod, controller: true },
  ];
  await create(pods, { namespace, name: pod, ownerReferences }, { containers, volumes });
}

async function createSet(client, name) {
  await client
    .resource(statefulSets)
    .create(setOf(name, { containers }, { replicas: REPLICAS, storage: '1Gi' }));
  await Promise.all(
    Array.from({ length: REPLICAS }, (_, n) => createMember(client, `${name}-${n}`)),
  );
}

function timed(expected, program, ...args) {
  const startMs = performance.now();
  const { stdout, stderr } = spawnSync(program, args, { encoding: 'utf8', maxBuffer: 2 ** 30 });
  if (!stdout.includes(expected))
    throw new Error(`${program} did not print ${expected}: ${stderr}${stdout.slice(-500)}`);
  return performance.now() - startMs;
}

async function measure({ kubeconfig }) {
  const { client } = openCluster({ kubeconfig });
  for (let first = 0; first < SETS; first += 10) {
    await Promise.all(Array.from({ length: 10 }, (_, n) => createSet(client, `db${first + n}`)));
  }
  const cluster = `--kubeconfig=${kubeconfig}`;
  const rounds = Array.from({ length: ROUNDS }, () => ({
    kubectl: timed(`data-db${SETS - 1}-0`, 'kubectl', cluster, 'get', KINDS, '-A'),
    ms: timed(`Examined ${SETS * REPLICAS} volumes`, process.execPath, command, 'audit', cluster),
  }));
  const ratio = median(rounds.map(({ ms, kubectl }) => ms / kubectl)).toFixed(1);
  const time = median(rounds.map(({ ms }) => ms)).toFixed(0);
  row(`audit, ${SETS * REPLICAS} volumes`, `${time} ms = ${ratio} × kubectl get (target: 2)`);
}

if (spawnSync('kubectl', ['version', '--client']).status === 0) {
  await withServer({ command }, 'serviceaccount', measure);
} else row('audit', 'skipped: it needs kubectl');
process.exit();
