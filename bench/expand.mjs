// The requests of `ordinal expand` for sets of three sizes, and how long each set is absent between
// the end of its deletion and its creation.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { request as secureRequest } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { openCluster } from 'ordinalset';
import { row } from './support/measures.mjs';
import { CONTROLLERS, withServer } from './support/played-cluster.mjs';

const MEMBERS = [3, 30, 300];
const ABSENT_MS_MAX = 1000;
const command = fileURLToPath(new URL('../bin/ordinal.js', import.meta.url));
const SETS = '/apis/apps/v1/namespaces/default/statefulsets';
const folder = mkdtempSync(join(tmpdir(), 'ordinal-bench-expand-'));

await withServer({ command }, CONTROLLERS, async ({ kubeconfig }) => {
  const { client, connection } = openCluster({ kubeconfig });
  const counter = await countRequests(connection);
  await client.transport.request({
    method: 'POST',
    path: '/apis/storage.k8s.io/v1/storageclasses',
    body: {
      metadata: { name: 'at-once' },
      provisioner: 'ordinal.dev/local',
      allowVolumeExpansion: true,
    },
  });
  // Volumes need a node. It keeps the taint of a new one, so the pods stay pending.
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  const node = { metadata: { name: 'one', labels: { 'kubernetes.io/hostname': 'one' } }, status };
  await client.transport.request({ method: 'POST', path: '/api/v1/nodes', body: node });
  let perMember = Infinity;
  for (const replicas of MEMBERS) {
    const { requests, absentMs } = await measure(client, replicas, counter);
    row(
      `expand, ${replicas} members`,
      `${requests} requests, absent for ${Math.round(absentMs)} ms`,
    );
    if (requests / replicas > perMember || !(absentMs <= ABSENT_MS_MAX)) process.exitCode = 1;
    perMember = requests / replicas;
  }
});
rmSync(folder, { recursive: true });
process.exit();

async function measure({ transport }, replicas, counter) {
  const name = `of-${replicas}`;
  await transport.request({ method: 'POST', path: SETS, body: setOf(name, replicas) });
  const claims = {
    method: 'GET',
    path: '/api/v1/namespaces/default/persistentvolumeclaims',
    query: { labelSelector: `app=${name}` },
  };
  const isReady = async () =>
    (await transport.request(claims)).items.filter(({ status }) => status.phase === 'Bound')
      .length === replicas &&
    (await transport.request({ method: 'GET', path: `${SETS}/${name}` })).status.replicas ===
      replicas;
  for (let tries = 0; !(await isReady()); tries++) {
    if (tries === 600) throw new Error(`${name} did not get its pods and volumes`);
    await sleep(200);
  }
  const moments = {};
  const watch = await transport.watch(
    { method: 'GET', path: SETS, query: { watch: 'true', fieldSelector: `metadata.name=${name}` } },
    { event: ({ type }) => (moments[type] = performance.now()), end() {} },
  );
  counter.requests = 0;
  const words = ['expand', `sts/${name}`, '64Mi', '--kubeconfig', counter.kubeconfig];
  await promisify(execFile)(process.execPath, [command, ...words]);
  watch.stop();
  const { items } = await transport.request(claims);
  const owned = items.filter(
    ({ metadata }) => metadata.ownerReferences && !metadata.deletionTimestamp,
  );
  if (owned.length < replicas) throw new Error(`${name} owns only ${owned.length} PVCs`);
  return { requests: counter.requests, absentMs: moments.ADDED - moments.DELETED };
}

function setOf(name, replicas) {
  const labels = { app: name };
  const claim = {
    storageClassName: 'at-once',
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '32Mi' } },
  };
  const spec = {
    replicas,
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: labels },
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
    template: { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'host' }] } },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  };
  return { metadata: { name }, spec };
}

/** Serves the cluster through a proxy, which only the command uses. */
async function countRequests({ server, ca, token }) {
  const counter = { requests: 0, kubeconfig: join(folder, 'kubeconfig') };
  const proxy = createServer((request, response) => {
    counter.requests++;
    const { host: _own, ...headers } = { ...request.headers, authorization: `Bearer ${token}` };
    const onward = secureRequest(server + request.url, { method: request.method, headers, ca });
    request
      .pipe(onward)
      .on('response', (answer) =>
        answer.pipe(response.writeHead(answer.statusCode, answer.headers)),
      );
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const clusters = [{ name: 'c', cluster: { server: `http://127.0.0.1:${proxy.address().port}` } }];
  const contexts = [{ name: 'c', context: { cluster: 'c', user: 'c' } }];
  const config = { clusters, contexts, users: [{ name: 'c', user: {} }], 'current-context': 'c' };
  writeFileSync(
    counter.kubeconfig,
    JSON.stringify({ apiVersion: 'v1', kind: 'Config', ...config }),
  );
  return counter;
}
