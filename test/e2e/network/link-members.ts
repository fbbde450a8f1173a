// Members of one set in two clusters, for the tests of links: each says its name to who connects.
import { runCommand } from '../support/kubectl.ts';
import { ordinalWords, type TestServer } from '../support/server.ts';

/** 80 is in the Service and 81 is not; 7 echoes, by TCP and UDP. */
const MEMBER = `
const { createServer } = require('node:net');
for (const port of [80, 81]) {
  createServer((socket) => socket.on('error', () => {}).end(process.env.NAME)).listen(port);
}
createServer({ allowHalfOpen: true }, (socket) => socket.on('error', () => {}).pipe(socket)).listen(7);
const udp = require('node:dgram').createSocket('udp4');
udp.on('message', (data, from) => udp.send(data, from.port, from.address)).bind(7);
process.on('SIGTERM', () => process.exit());`;

const ASK = `
const ask = (target) => new Promise((resolve) => {
  const [host, port = 80, seconds = 40] = target.split(':');
  let text = '';
  require('node:net').connect({ host, port, timeout: seconds * 1000 })
    .on('timeout', () => resolve('silence'))
    .on('error', ({ code }) => resolve(code))
    .on('data', (data) => (text += data))
    .on('end', () => resolve(text));
});
Promise.all(process.argv.slice(1).map(ask)).then((all) => {
  process.stdout.write(JSON.stringify(all), () => process.exit());
});`;

const metadata = (name: string) => ({ name, namespace: 'shop' });

export const exportOf = (name: string) => ({
  apiVersion: 'multicluster.x-k8s.io/v1alpha1',
  kind: 'ServiceExport',
  metadata: metadata(name),
});

export const serviceOf = (name: string, spec: object) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: metadata(name),
  spec: { selector: { app: 'web' }, ports: [{ name: 'http', port: 80 }], ...spec },
});

export function setOf(name: string, { start, replicas }: { start: number; replicas: number }) {
  const container = {
    name: 'member',
    image: 'host',
    command: [process.execPath, '--eval', MEMBER],
    env: [{ name: 'NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }],
    readinessProbe: { tcpSocket: { port: 7 }, periodSeconds: 1 },
  };
  const labels = { app: name };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: metadata(name),
    spec: {
      serviceName: 'nginx',
      replicas,
      ordinals: { start },
      podManagementPolicy: 'Parallel',
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [container] } },
    },
  };
}

export const listOf = (...items: object[]) => ({ apiVersion: 'v1', kind: 'List', items });

/** The namespace, the exported headless Service, and the member of this ordinal. */
export async function startMember(server: TestServer, ordinal: number): Promise<void> {
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } };
  const service = serviceOf('nginx', { clusterIP: 'None' });
  const set = setOf('web', { start: ordinal, replicas: 1 });
  await server.apply(listOf(namespace, service, exportOf('nginx'), set));
  await server.untilField('-n shop sts/web', '{.status.readyReplicas}', { is: '1', seconds: 90 });
}

export function runIn(server: TestServer, pod: string, ...program: string[]): Promise<string> {
  return server.kubectl('exec', '-n', 'shop', pod, '--', process.execPath, '--eval', ...program);
}

/** What a pod hears from each `HOST[:PORT[:SECONDS]]`, or the code of its error. */
export async function askFrom(server: TestServer, pod: string, targets: readonly string[]) {
  return JSON.parse(await runIn(server, pod, ASK, ...targets)) as string[];
}

/** `ordinal link` for the cluster of a server, on its machine. */
export function linkOf(server: TestServer, ...words: string[]) {
  const argv = [...server.prefix, ...ordinalWords, 'link', ...words];
  return runCommand(argv, { env: server.environment });
}
