// The controllers of the benchmark of wear, each with a control plane and simulated members.
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import {
  configMaps,
  isConditionTrue,
  ordinalSets,
  pods,
  type Client,
  type KubernetesObject,
  type Pod,
  type ResourceDefinition,
} from 'ordinalset';
import { startControlPlane, type ControlPlane } from 'ordinalset/testing';
import { WebSocketServer, type WebSocket } from 'ws';
import { cassandras } from '../../operators/cassandra/cassandra-kind.ts';
import { newLedger } from '../../operators/cassandra/ledger.ts';
import { OWNER_LABEL } from '../../operators/cassandra/names.ts';
import { mongodbs } from '../../operators/mongodb/mongodb-kind.ts';
import { ordinalSetDefinition } from '../../src/core/api/ordinal/ordinalset-definition.ts';
import { applyManifests } from '../../src/core/client/apply-manifests.ts';
import { startModelWorld } from '../databases/mongodb/model-world.ts';

export interface Subject {
  readonly plane: ControlPlane;
  readonly resource: ResourceDefinition;
  /** Answers the exec and port-forward requests of an operator, as a kubelet would. */
  readonly podServer?: string;
  /** Only a MongoDB varies its `members`, which take long to join. */
  create(metadata: { namespace: string; name: string }, members: number): Promise<unknown>;
  stop(): Promise<void>;
}

type Serve = (socket: WebSocket, target: { namespace: string; pod: string }) => Promise<void>;

async function servePods(serve: Serve): Promise<string> {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  server.on('connection', (socket, { url = '' }) => {
    const [, namespace = '', pod = ''] = /namespaces\/(.+?)\/pods\/(.+?)\//.exec(url) ?? [];
    socket.on('error', () => {});
    serve(socket, { namespace, pod }).catch(() => socket.terminate());
  });
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const frame = (channel: number, data: string | Buffer) =>
  Buffer.concat([Buffer.of(channel), Buffer.from(data)]);

/** Reports each pod as ready as soon as it exists. */
async function playNode(client: Client): Promise<void> {
  const api = client.resource(pods);
  const conditions = [
    { type: 'Ready', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' },
  ];
  const start = ({ metadata: { namespace = '', name = '' }, status }: Pod) => {
    if (isConditionTrue(status?.conditions, 'Ready')) return;
    const body = { status: { phase: 'Running', conditions } };
    api.patch({ namespace, name, subresource: 'status' }, { type: 'merge', body }).catch(() => {});
  };
  await api.watch(
    {},
    { event: ({ type, object }) => type === 'ADDED' && start(object as unknown as Pod), end() {} },
  );
}

const WITHOUT_NODES = '*,-scheduler,-persistentvolume-binder';

async function ordinalset(): Promise<Subject> {
  const plane = await startControlPlane({ controllers: `${WITHOUT_NODES},-ordinalset` });
  await applyManifests(plane.client, [ordinalSetDefinition()]);
  await playNode(plane.client);
  const labels = { app: 'db' };
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const spec = {
    replicas: 3,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [{ name: 'db', image: 'db' }] } },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  };
  const type = { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet' };
  const api = plane.client.resource<KubernetesObject & { spec?: unknown }>(ordinalSets);
  return {
    plane,
    resource: ordinalSets,
    create: (metadata) => api.create({ ...type, metadata, spec }),
    stop: () => plane.stop(),
  };
}

async function mongodb(): Promise<Subject> {
  const world = await startModelWorld();
  const { plane } = world;
  await applyManifests(plane.client, [mongodbs.definition]);
  const podServer = await servePods(async (socket, { namespace, pod }) => {
    const closed = new AbortController();
    const member = await world.connect(namespace, pod, closed.signal);
    socket.on('close', () => closed.abort());
    socket.on('message', (data: Buffer) => member.write(data.subarray(1)));
    // A channel begins with the number of its port.
    socket.send(frame(0, Buffer.alloc(2)));
    member.on('data', (data: Buffer) => socket.send(frame(0, data)));
    member.on('close', () => socket.close());
  });
  const api = plane.client.resource(mongodbs);
  return {
    plane,
    podServer,
    resource: mongodbs,
    create: (metadata, members) => api.create(mongodbs.object(metadata, { members })),
    stop: () => world.stop(),
  };
}

async function cassandra(): Promise<Subject> {
  const plane = await startControlPlane({ controllers: WITHOUT_NODES });
  const { client } = plane;
  await applyManifests(client, [cassandras.definition]);
  await playNode(client);
  const podServer = await servePods(async (socket) => {
    socket.send(frame(1, 'host one\nfree 1000000\n'));
    socket.send(frame(3, '{"status":"Success"}'));
    socket.close();
  });
  // The ring has been founded, because the simulated node speaks no CQL.
  const ledger = {
    ...newLedger('db', []),
    members: { 'a-0': { hostId: 'one' } },
    stage: 'founded',
  };
  return {
    plane,
    podServer,
    resource: cassandras,
    async create({ namespace, name }) {
      const metadata = { namespace, name: `${name}-ring`, labels: { [OWNER_LABEL]: name } };
      const data = { ledger: JSON.stringify(ledger) };
      await client
        .resource(configMaps)
        .create({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
      const spec = { version: '5.0.9', racks: ['a'], nodes: 1, storage: '1Gi' };
      await client.resource(cassandras).create(cassandras.object({ namespace, name }, spec));
    },
    stop: () => plane.stop(),
  };
}

export const SUBJECTS = { ordinalset, mongodb, cassandra };
