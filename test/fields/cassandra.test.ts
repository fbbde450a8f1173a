// No accepted edit of a Cassandra is ignored. Its nodes are simulated, and are up at once.
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import {
  configMaps,
  createOperator,
  ordinalSets,
  persistentVolumeClaims,
  secrets,
  silentLogger,
} from 'ordinalset';
import { startControlPlane, type ControlPlane } from 'ordinalset/testing';
import { afterAll, beforeAll } from 'vitest';
import { WebSocketServer } from 'ws';
import { cassandras } from '../../operators/cassandra/cassandra-kind.ts';
import { cassandraOperator } from '../../operators/cassandra/cassandra-operator.ts';
import { forecastObjects } from '../../operators/cassandra/foresee.ts';
import { newLedger } from '../../operators/cassandra/ledger.ts';
import { OWNER_LABEL } from '../../operators/cassandra/names.ts';
import { applyManifests } from '../../src/core/client/apply-manifests.ts';
import {
  claimsHave,
  has,
  playPods,
  playVolumes,
  podsAre,
  podsHave,
  WITHOUT_NODES,
} from './played-cluster.ts';
import { testEveryField, type Row, type Subject } from './rows.ts';
import { createCertificate, serves } from './user-certificate.ts';

let plane: ControlPlane;
let stop: () => Promise<void>;
/** The calls of the node script, as `NAMESPACE POD COMMAND`. */
const commands: string[] = [];

const hostIdOf = (pod: string) => `00000000-0000-0000-0000-00000000000${pod.at(-1)}`;

/** Answers the operator's calls of the node script, as a kubelet would. */
async function startNodes(): Promise<WebSocketServer> {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  server.on('connection', (socket, { url = '' }) => {
    const [, namespace, pod = ''] = /namespaces\/(.+?)\/pods\/(.+?)\//.exec(url) ?? [];
    const command = new URLSearchParams(url.split('?')[1]).getAll('command');
    if (!command.includes('report')) commands.push([namespace, pod, ...command].join(' '));
    socket.on('error', () => {});
    socket.send(Buffer.from(`\x01host ${hostIdOf(pod)}\nfree 1000000\n`));
    socket.send(Buffer.from('\x03{"status":"Success"}'));
    socket.close();
  });
  await once(server, 'listening');
  return server;
}

beforeAll(async () => {
  plane = await startControlPlane({ controllers: WITHOUT_NODES });
  const { client } = plane;
  await applyManifests(client, [cassandras.definition]);
  const [nodes] = await Promise.all([startNodes(), playPods(client), playVolumes(client)]);
  const connection = { server: `http://127.0.0.1:${(nodes.address() as AddressInfo).port}` };
  const operator = createOperator({
    ...cassandraOperator,
    client,
    connection,
    logger: silentLogger,
  });
  await operator.start();
  stop = () => operator.stop().finally(() => nodes.close());
});
afterAll(async () => {
  try {
    await stop();
  } finally {
    await plane.stop();
  }
});

/** The ring has been founded, because the simulated nodes speak no CQL. */
async function create({ client, namespace }: Subject, fields: { nodes?: number }) {
  const spec = {
    version: '5.0.9',
    nodes: 1,
    storage: '1Gi',
    storageClassName: 'played',
    minReadySeconds: 0,
    ...fields,
  };
  const nodes = Array.from({ length: spec.nodes }, (_, ordinal) => `a-${ordinal}`);
  const members = Object.fromEntries(nodes.map((node) => [node, { hostId: hostIdOf(node) }]));
  // The last repair was long ago, but `repairSchedule` is empty unless a row sets it.
  const ledger = { ...newLedger('db', []), members, stage: 'founded', repairBegunMs: 0 };
  const metadata = { namespace, name: 'db-ring', labels: { [OWNER_LABEL]: 'db' } };
  const data = { ledger: JSON.stringify(ledger) };
  await client.resource(configMaps).create({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
  const object = cassandras.object({ namespace, name: 'db' }, { repairSchedule: '', ...spec });
  await client.resource(cassandras).create(object);
}

const hasRun =
  (command: string) =>
  async ({ namespace }: Subject) =>
    commands.some((other) => other.startsWith(`${namespace} `) && other.includes(command));

const podRows: Row[] = [
  { fields: ['version'], edit: { version: '5.0.10' }, follows: podsHave('cassandra:5.0.10') },
  {
    fields: ['version'],
    from: { image: 'own' },
    edit: { version: '5.0.10' },
    planAndWhySay: /spec.image, which spec.version does not change/,
  },
  { fields: ['image'], edit: { image: 'own' }, follows: podsHave('"image":"own"') },
  {
    fields: ['resources'],
    edit: { resources: { limits: { memory: '3Gi' } } },
    follows: podsHave('"memory":"3Gi"'),
  },
  {
    fields: ['config'],
    edit: { config: { concurrent_reads: 77 } },
    follows: podsHave('concurrent_reads'),
  },
  { fields: ['jvmOptions'], edit: { jvmOptions: ['-Xss1m'] }, follows: podsHave('-Xss1m') },
  {
    fields: ['template'],
    edit: { template: { metadata: { labels: { team: 'shop' } } } },
    follows: podsHave('"team":"shop"'),
  },
  { fields: ['zones'], edit: { zones: { a: 'north' } }, follows: podsHave('zone":"north"') },
  {
    fields: ['minReadySeconds'],
    edit: { minReadySeconds: 2_000_000_000 },
    follows: async (db) => !(await db.get(ordinalSets, 'db-a'))?.status?.availableReplicas,
  },
];

const certificates: Row[] = [
  {
    fields: ['clientTLS'],
    edit: { clientTLS: 'Optional' },
    follows: async (db) => JSON.stringify(await db.list(ordinalSets)).match(/optional\W+true/),
  },
  {
    fields: ['clusterDomain'],
    edit: { clusterDomain: 'example.org' },
    async follows(db) {
      const text = atob((await db.get(secrets, 'db-tls'))?.data?.['tls.crt'] ?? '');
      return new X509Certificate(text).subjectAltName?.includes('svc.example.org');
    },
  },
  {
    fields: ['tls.secretName'],
    from: { tls: { caOverlapSeconds: 0 } },
    before: createCertificate,
    edit: { tls: { secretName: 'mine' } },
    follows: async (db) => (await podsHave('db-client-tls')(db)) && serves('db-client-tls')(db),
  },
  {
    fields: ['tls.caOverlapSeconds'],
    async before(db) {
      await createCertificate(db);
      await db.change({ tls: { secretName: 'mine' } });
      await db.reports('CertificatesReady', 'ChangingCA');
    },
    edit: { tls: { caOverlapSeconds: 0 } },
    follows: serves('db-client-tls'),
  },
];

const ring: Row[] = [
  { fields: ['nodes'], edit: { nodes: 2 }, follows: podsAre('db-a-0 db-a-1') },
  { fields: ['stopped'], edit: { stopped: true }, follows: podsAre('') },
  { fields: ['racks'], edit: { racks: ['a', 'b'] }, isRefused: /racks can't be changed/ },
  { fields: ['datacenter'], edit: { datacenter: 'dc2' }, isRefused: /datacenter can't be changed/ },
  {
    fields: ['storage'],
    edit: { storage: '2Gi' },
    follows: claimsHave('"capacity":{"storage":"2Gi"'),
  },
  { fields: ['storage'], edit: { storage: '1Mi' }, isRefused: /can only grow/ },
  {
    fields: ['storageClassName'],
    edit: { storageClassName: 'other' },
    planAndWhySay: /only to new PVCs, and not to PVC data-db-a-0(?!;)/,
  },
  {
    fields: ['whenDeleted'],
    edit: { whenDeleted: 'Delete' },
    follows: async (db) =>
      (await claimsHave('ownerReferences')(db)) &&
      has(secrets, 'db-superuser', 'ownerReferences')(db),
  },
  {
    fields: ['repairSchedule'],
    from: { nodes: 2 },
    edit: { repairSchedule: '0 2 * * 0' },
    follows: hasRun('repair --full'),
  },
  { fields: ['snapshots'], edit: { snapshots: ['before'] }, follows: hasRun('snapshot -t before') },
  {
    fields: ['replace'],
    from: { nodes: 2 },
    before: (db) =>
      db.patch(persistentVolumeClaims, 'data-db-a-1', { metadata: { labels: { data: 'old' } } }),
    edit: { replace: [hostIdOf('db-a-1')] },
    follows: async (db) => !(await has(persistentVolumeClaims, 'data-db-a-1', '"data":"old"')(db)),
  },
];

testEveryField({
  definition: cassandras.definition,
  resource: cassandras,
  plane: () => plane,
  create,
  foresee: (wanted, live) =>
    wanted.kind === 'Cassandra' ? forecastObjects(wanted as never, live as never) : undefined,
  rows: [...podRows, ...certificates, ...ring],
});
