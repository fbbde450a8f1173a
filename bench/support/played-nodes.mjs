// Plays the nodes of a cluster that has none: places each pod, says that it runs and is ready (a
// Job's: that it has ended well), and removes it when it is to end. One write for each, so that
// little else is measured.
import { get } from 'node:https';
import { createInterface } from 'node:readline';
import { headersOf, openConnection, tlsOf } from './raw-client.mjs';

const CONNECTIONS = 16;
const JSON_TYPE = 'application/json';
const MERGE = 'application/merge-patch+json';

/** Events of all objects of a resource, from its first one on; resolves when it is open. */
export async function watch({ server, ...target }, path, onEvent) {
  const options = { ...tlsOf(target), headers: headersOf(target), agent: false };
  let response = undefined;
  let version = '0';
  let isStopped = false;
  const open = async () => {
    const url = `${server}${path}?watch=true&resourceVersion=${version}`;
    response = await new Promise((resolve, reject) =>
      get(url, options, resolve).on('error', reject),
    );
    createInterface({ input: response }).on('line', (line) => {
      const event = JSON.parse(line);
      if (event.type === 'ERROR') throw new Error(`watch of ${path}: ${event.object.message}`);
      version = event.object.metadata.resourceVersion;
      onEvent(event);
    });
    // Kubernetes ends the watch of a client that is slow to read.
    response.on('end', () => isStopped || open());
  };
  await open();
  return () => {
    isStopped = true;
    response.destroy();
  };
}

/** `run(request)` sends a request by a connection that is free; the server closes idle ones. */
async function openPool(target) {
  const free = await Promise.all(Array.from({ length: CONNECTIONS }, () => openConnection(target)));
  const waiting = [];
  const run = async ({ body, ...request }) => {
    const sent = { ...request, body: JSON.stringify(body) };
    let connection = free.pop() ?? (await new Promise((resolve) => waiting.push(resolve)));
    const status = await connection.send(sent).catch(async () => {
      connection = await openConnection(target);
      return connection.send(sent);
    });
    const next = waiting.shift();
    if (next) next(connection);
    else free.push(connection);
    const isLate = status === 404 || status === 409; // the pod, or this state of it, is gone
    if (status >= 300 && !isLate) throw new Error(`${request.method} ${request.path}: ${status}`);
  };
  return { run, close: () => free.forEach((connection) => connection.close()) };
}

function requestFor({ metadata, spec, status }, started) {
  const path = `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}`;
  if (metadata.deletionTimestamp) {
    if (metadata.deletionGracePeriodSeconds === 0) return undefined; // by our own request
    const body = { gracePeriodSeconds: 0, preconditions: { uid: metadata.uid } };
    return { method: 'DELETE', path, type: JSON_TYPE, body };
  }
  if (!spec.nodeName) {
    const { name, uid } = metadata;
    const body = { metadata: { name, uid }, target: { kind: 'Node', name: 'node' } };
    return { method: 'POST', path: `${path}/binding`, type: JSON_TYPE, body };
  }
  if (status?.phase !== 'Pending') return undefined;
  const lastTransitionTime = `${new Date().toISOString().slice(0, 19)}Z`;
  const conditions = ['Initialized', 'Ready', 'ContainersReady', 'PodScheduled'];
  const podIP = `10.9.${(started >> 8) & 255}.${started & 255}`;
  const running = {
    phase: metadata.ownerReferences?.[0].kind === 'Job' ? 'Succeeded' : 'Running',
    podIP,
    podIPs: [{ ip: podIP }],
    startTime: lastTransitionTime,
    conditions: conditions.map((type) => ({ type, status: 'True', lastTransitionTime })),
  };
  return { method: 'PATCH', path: `${path}/status`, type: MERGE, body: { status: running } };
}

/** Plays until `stop()`; `run(request)` is for others who have something to write. */
export async function playNodes(target) {
  const pool = await openPool(target);
  let started = 0;
  let isStopped = false;
  const play = ({ type, object }) => {
    const request = type === 'DELETED' ? undefined : requestFor(object, started++);
    if (!request) return;
    void pool.run(request).catch((error) => {
      if (!isStopped) throw error;
    });
  };
  const stopWatch = await watch(target, '/api/v1/pods', play);
  const stop = () => {
    isStopped = true;
    stopWatch();
    pool.close();
  };
  return { run: pool.run, stop };
}
