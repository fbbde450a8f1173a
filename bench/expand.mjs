// The requests of `ordinal expand` for sets of three sizes, and how long each set is absent between
// the end of its deletion and its creation.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { request as secureRequest } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { openCluster } from 'ordinalset';
import { row } from './support/measures.mjs';
import { claimsOf, createPendingSet, createStorage, SETS } from './support/pending-set.mjs';
import { CONTROLLERS, withServer } from './support/played-cluster.mjs';

const MEMBERS = [3, 30, 300];
const ABSENT_MS_MAX = 1000;
const command = fileURLToPath(new URL('../bin/ordinal.js', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'ordinal-bench-expand-'));

await withServer({ command }, CONTROLLERS, async ({ kubeconfig }) => {
  const { client, connection } = openCluster({ kubeconfig });
  const counter = await countRequests(connection);
  await createStorage(client);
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

async function measure(client, replicas, counter) {
  const name = `of-${replicas}`;
  await createPendingSet(client, name, replicas);
  const moments = {};
  const watch = await client.transport.watch(
    { method: 'GET', path: SETS, query: { watch: 'true', fieldSelector: `metadata.name=${name}` } },
    { event: ({ type }) => (moments[type] = performance.now()), end() {} },
  );
  counter.requests = 0;
  const words = ['expand', `sts/${name}`, '64Mi', '--kubeconfig', counter.kubeconfig];
  await promisify(execFile)(process.execPath, [command, ...words]);
  watch.stop();
  const owned = (await claimsOf(client, name)).filter(
    ({ metadata }) => metadata.ownerReferences && !metadata.deletionTimestamp,
  );
  if (owned.length < replicas) throw new Error(`${name} owns only ${owned.length} PVCs`);
  return { requests: counter.requests, absentMs: moments.ADDED - moments.DELETED };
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
