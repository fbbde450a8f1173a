// No accepted edit of a MongoDB is ignored. Its members are those of the model of replica sets.
import { duplexPair } from 'node:stream';
import { TLSSocket } from 'node:tls';
import { ordinalSets, peerCertificates, pods, secrets, volumeSnapshots } from 'ordinalset';
import { startOperator, type StartedOperator } from 'ordinalset/testing';
import { afterAll, beforeAll } from 'vitest';
import { forecastObjects } from '../../operators/mongodb/foresee.ts';
import { readReport } from '../../operators/mongodb/member-report.ts';
import { mongodbs } from '../../operators/mongodb/mongodb-kind.ts';
import { mongodbOperatorWith } from '../../operators/mongodb/mongodb-operator.ts';
import { stageOf, usesTls } from '../../operators/mongodb/pod-stage.ts';
import { startModelWorld } from '../databases/mongodb/model-world.ts';
import { Database } from '../databases/mongodb/world.ts';
import { claimsHave, has, playVolumes, podsAre, podsHave } from './played-cluster.ts';
import { testEveryField, type Row, type Subject } from './rows.ts';
import { createCertificate, serves } from './user-certificate.ts';

let world: Awaited<ReturnType<typeof startModelWorld>>;
let operator: StartedOperator;
const { key, certificate: cert } = peerCertificates({ names: ['db'], nowMs: Date.now() });

/** The model speaks no TLS, so it gets a proxy if its pod asks for that. */
async function connect(namespace: string, name: string, signal: AbortSignal) {
  const pod = await world.plane.client.resource(pods).get({ namespace, name });
  const member = await world.connect(namespace, name, signal);
  if (!usesTls(stageOf(pod).tlsMode)) return member;
  const [near, far] = duplexPair();
  const proxy = new TLSSocket(far, { isServer: true, key, cert });
  for (const stream of [member, proxy])
    stream.on('error', () => near.destroy()).on('close', () => near.destroy());
  proxy.pipe(member).pipe(proxy);
  return near;
}

beforeAll(async () => {
  world = await startModelWorld();
  await playVolumes(world.plane.client);
  const definition = mongodbOperatorWith({
    connect: (_, { namespace, pod, signal }) => connect(namespace, pod, signal as AbortSignal),
    busyIntervalMs: 200,
    idleIntervalMs: 1000,
    reportTimeoutMs: 60_000,
  });
  operator = await startOperator(world.plane, definition);
});
afterAll(async () => {
  try {
    await operator.stop();
  } finally {
    await world.stop();
  }
});

/** True if the answer of the first member has this text. */
const answers =
  (ask: Parameters<Database['at']>[1], text: RegExp) =>
  async ({ namespace }: Subject) => {
    const answer = await new Database(world, namespace, 'db').at('db-0', ask).catch(String);
    return text.test(JSON.stringify(answer));
  };

const configHas = (text: RegExp) => answers(async (run) => (await readReport(run)).config, text);
const usersHave = (text: RegExp) => answers((run) => run({ usersInfo: { forAllDBs: true } }), text);

const snapshotsAre = (isWanted: (count: number) => boolean) => async (db: Subject) =>
  isWanted((await db.list(volumeSnapshots)).length);

const members: Row[] = [
  { fields: ['members'], edit: { members: 2 }, follows: configHas(/db-1\./) },
  { fields: ['hidden'], edit: { hidden: 1 }, follows: configHas(/db-100\./) },
  { fields: ['delayed'], edit: { delayed: 1 }, follows: configHas(/db-200\./) },
  {
    fields: ['delaySeconds'],
    from: { delayed: 1 },
    edit: { delaySeconds: 77 },
    follows: configHas(/"secondaryDelaySecs":77/),
  },
  {
    fields: ['arbiters'],
    from: { members: 2 },
    edit: { arbiters: 1 },
    follows: configHas(/db-300\./),
  },
  { fields: ['stopped'], edit: { stopped: true }, follows: podsAre('') },
  { fields: ['clusterDomain'], edit: { clusterDomain: 'other' }, isRefused: /can't be changed/ },
  {
    fields: ['users.name'],
    edit: { users: [{ name: 'app', roles: ['root'] }] },
    follows: usersHave(/"user":"app"/),
  },
  {
    fields: ['users.roles'],
    edit: { users: [{ name: 'admin', roles: ['readWrite'] }] },
    follows: usersHave(/"role":"readWrite"/),
  },
  {
    fields: ['users.database'],
    from: { users: [{ name: 'app', database: 'old', roles: ['readWrite'] }] },
    edit: { users: [{ name: 'app', database: 'new', roles: ['readWrite'] }] },
    follows: usersHave(/^(?!.*"db":"old").*"db":"new"/),
  },
];

const podRows: Row[] = [
  { fields: ['version'], edit: { version: '8.0.9' }, follows: podsHave('mongo:8.0.9') },
  {
    fields: ['version'],
    from: { image: 'own' },
    edit: { version: '8.0.9' },
    planAndWhySay: /spec.image, which spec.version does not change/,
  },
  { fields: ['image'], edit: { image: 'own' }, follows: podsHave('"image":"own"') },
  { fields: ['args'], edit: { args: ['--quiet'] }, follows: podsHave('--quiet') },
  {
    fields: ['template'],
    edit: { template: { metadata: { labels: { team: 'shop' } } } },
    follows: podsHave('"team":"shop"'),
  },
  {
    fields: ['featureCompatibilityVersion'],
    edit: { featureCompatibilityVersion: '7.0' },
    follows: answers((run) => run({ getParameter: 1, featureCompatibilityVersion: 1 }), /"7\.0"/),
  },
  {
    fields: ['clientTLS'],
    from: { tls: {} },
    edit: { clientTLS: 'Optional' },
    follows: podsHave('--tlsMode=preferTLS'),
  },
  {
    fields: ['tls.secretName'],
    before: createCertificate,
    edit: { tls: { secretName: 'mine' } },
    follows: async (db) =>
      (await podsHave('--tlsMode=requireTLS')(db)) && serves('db-member-tls')(db),
  },
  {
    fields: ['tls.caOverlapSeconds'],
    from: { tls: {} },
    async before(db) {
      await createCertificate(db);
      await db.change({ tls: { secretName: 'mine' } });
      await db.reports('CertificatesReady', 'ChangingCA');
    },
    edit: { tls: { caOverlapSeconds: 0 } },
    follows: serves('db-member-tls'),
  },
];

const storage: Row[] = [
  {
    fields: ['storage'],
    from: { storageClassName: 'played' },
    edit: { storage: '11Gi' },
    follows: claimsHave('"capacity":{"storage":"11Gi"'),
  },
  { fields: ['storage'], edit: { storage: '1Gi' }, isRefused: /can only grow/ },
  {
    fields: ['storageLimit'],
    edit: { storageLimit: '77Gi' },
    follows: has(ordinalSets, 'db', '"volumeGrowth":{"limit":"77Gi"'),
  },
  {
    fields: ['storageClassName'],
    from: { storageClassName: 'played' },
    edit: { storageClassName: 'other' },
    isRefused: /can't be changed/,
  },
  {
    fields: ['storageClassName'],
    edit: { storageClassName: 'other' },
    planAndWhySay: /only to new PVCs, and not to PVC data-db-0/,
  },
  {
    fields: ['restoreFrom'],
    edit: { restoreFrom: 'old' },
    planAndWhySay: /restoreFrom (has no effect|is ignored)/,
  },
  {
    fields: ['backup.request', 'backup.volumeSnapshotClassName'],
    edit: { backup: { request: 'now', volumeSnapshotClassName: 'cold' } },
    follows: has(volumeSnapshots, 'db-now', '"volumeSnapshotClassName":"cold"'),
  },
  {
    fields: ['backup.schedule'],
    edit: { backup: { schedule: '@every 1s' } },
    follows: snapshotsAre((count) => count > 0),
  },
  {
    fields: ['backup.keep'],
    from: { backup: { schedule: '0 0 1 1 *' } },
    async before({ client, namespace }) {
      const labels = {
        ...(await client.resource(secrets).get({ namespace, name: 'db-keyfile' })).metadata.labels,
        'ordinal.dev/scheduled': 'true',
      };
      for (const name of ['db-1', 'db-2']) {
        const type = { apiVersion: 'snapshot.storage.k8s.io/v1', kind: 'VolumeSnapshot' };
        const api = client.resource(volumeSnapshots);
        const created = await api.create({
          ...type,
          metadata: { namespace, name, labels },
          spec: { source: {} },
        });
        await api.updateStatus({ ...created, status: { readyToUse: true } });
      }
    },
    edit: { backup: { keep: 1 } },
    follows: snapshotsAre((count) => count === 1),
  },
];

testEveryField({
  definition: mongodbs.definition,
  resource: mongodbs,
  plane: () => world.plane,
  create: ({ client, namespace }, spec) =>
    client
      .resource(mongodbs)
      .create(mongodbs.object({ namespace, name: 'db' }, { members: 1, ...spec })),
  foresee: (wanted, live) =>
    wanted.kind === 'MongoDB' ? forecastObjects(wanted as never, live as never) : undefined,
  rows: [...members, ...podRows, ...storage],
});
