// Problems of Services, and of the DNS names that members get from theirs.
import { endpointSlices } from 'ordinalset';
import { expect } from 'vitest';
import type { Stage } from '../scenario.ts';
import { headlessService, SLEEP } from '../test-set.ts';
import { IN_ORDER, probing, STS, type Problem } from './situation.ts';
import { askWhy } from './user.ts';

/** The programs of the machine have getent, and BusyBox has nslookup. */
function resolves({ namespace }: Stage, host: string): string {
  const name = `${host}.${namespace.name}.svc.cluster.local`;
  return `{ getent hosts ${name} || nslookup -type=a ${name}; }`;
}

const haveNames = (service: string) => (stage: Stage) => {
  const script = [0, 1].map((one) => resolves(stage, `db-${one}.${service}`)).join(' && ');
  return stage.namespace.until('the members have their names', async () => {
    return await stage.db.shell(0, script).then(
      () => true,
      () => false,
    );
  });
};

const LISTENING = { ...STS, container: { ports: [{ containerPort: 5432 }] } };

function createService({ namespace }: Stage, changes: object = {}) {
  const spec = { selector: { app: 'db' }, ports: [{ port: 5432 }], ...changes };
  return namespace.apply([{ apiVersion: 'v1', kind: 'Service', metadata: { name: 'db' }, spec }]);
}

const hasEndpoint = ({ namespace }: Stage) =>
  namespace.until('the Service leads to port 5432 of a ready pod', async () => {
    const slices = namespace.client.resource(endpointSlices);
    const { items } = await slices.list({ namespace: namespace.name });
    return items.some(
      ({ ports, endpoints }) =>
        ports?.[0]?.port === 5432 && endpoints?.some(({ conditions }) => conditions?.ready),
    );
  });

const KINDS = ['StatefulSet', 'OrdinalSet'] as const;

const names: readonly Problem[] = [
  ...KINDS.map((kind): Problem => ({
    name: `waiting-peers-${kind.toLowerCase()}`,
    reasons: ['PeersUnresolvable'],
    says: [/publishNotReadyAddresses/, /Parallel/],
    async cause(stage) {
      const peers = [0, 1].map((one) => resolves(stage, `db-${one}.db`));
      await stage.namespace.apply([headlessService('db')]);
      const container = probing(peers.join(' && '));
      await stage.db.apply({ kind, container, spec: { replicas: 2, ...IN_ORDER } });
      await stage.namespace.until('db-0 runs', () => stage.db.pod(0)?.status?.phase === 'Running');
      await stage.db.writeData([0]);
    },
    manifest: { spec: { podManagementPolicy: 'Parallel' } },
    declines: /after you fix/,
    solved: ({ db }) => db.running([0, 1]),
  })),
  {
    name: 'policy-without-dns',
    // The network of the real cluster enforces no policy.
    needsEmbeddedCluster: true,
    reasons: ['PolicyCutsOff'],
    says: [/NetworkPolicy closed cuts db-0 off from DNS/],
    async cause({ db, namespace }) {
      const host = 'kubernetes.default.svc.cluster.local.';
      const container = probing(
        `timeout 3 getent hosts ${host} || timeout 3 nslookup -type=a ${host}`,
      );
      await namespace.apply([headlessService('db')]);
      await db.start(1, { ...STS, container });
      const spec = { podSelector: {}, policyTypes: ['Egress'] };
      const kind = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy' };
      await namespace.apply([{ ...kind, metadata: { name: 'closed' }, spec }]);
    },
    edit: 's/^  policyTypes:/  egress: [{ports: [{port: 53, protocol: UDP}, {port: 53}]}]\\n&/',
    declines: /after you fix/,
    solved: ({ db }) => db.running([0]),
  },
  {
    name: 'missing-service',
    reasons: ['ServiceMissing'],
    cause: ({ db }) => db.start(2, STS),
    solved: haveNames('db'),
  },
  ...KINDS.map((kind): Problem => ({
    name: `wrong-service-name-${kind.toLowerCase()}`,
    reasons: ['ServiceMissing'],
    async cause({ db, namespace }) {
      await namespace.apply([headlessService('peers', 'db')]);
      await db.start(2, { kind });
    },
    manifest: { spec: { serviceName: 'peers' } },
    declines: /^or create/,
    solved: haveNames('peers'),
  })),
  {
    name: 'corrected-service-name',
    reasons: ['OldServiceName'],
    async cause({ db, namespace }) {
      await namespace.apply([headlessService('peers', 'db')]);
      await db.start(2, STS);
      await namespace.kubectl('delete', db.word, '--cascade=orphan');
      await db.apply({ spec: { serviceName: 'peers' } });
    },
    repeats: true,
    solved: haveNames('peers'),
  },
];

const connections: readonly Problem[] = [
  {
    name: 'service-selector',
    isQuick: true,
    reasons: ['SelectorMatchesNothing'],
    async cause(stage) {
      await stage.db.start(1, LISTENING);
      await createService(stage, { selector: { app: 'dbs' } });
    },
  },
  {
    name: 'service-port',
    reasons: ['NoSuchPort'],
    async cause(stage) {
      await stage.db.start(1, LISTENING);
      await createService(stage, { ports: [{ port: 5432, targetPort: 80 }] });
    },
  },
  {
    name: 'service-scaled-down',
    reasons: ['NoPodYet'],
    async cause(stage) {
      await (await stage.db.start(1, LISTENING)).apply({ spec: { replicas: 0 } });
      await stage.db.running([]);
      await createService(stage);
    },
  },
  {
    name: 'service-unready',
    reasons: ['NoPodReady'],
    async cause(stage: Stage) {
      const container = { ...LISTENING.container, ...probing('test ! -e /data/broken') };
      await (await stage.db.start(1, { ...STS, container })).shell(0, 'touch /data/broken');
      await createService(stage);
    },
    byHand: ({ db }) => db.shell(0, 'rm /data/broken'),
  },
  {
    name: 'service-policy',
    reasons: ['PolicyStops'],
    async cause(stage) {
      await stage.db.start(1, LISTENING);
      await createService(stage);
      const spec = { podSelector: {}, ingress: [{ ports: [{ port: 5433 }] }] };
      const policy = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy' };
      await stage.namespace.apply([{ ...policy, metadata: { name: 'db' }, spec }]);
    },
    edit: 's/port: 5433/port: 5432/',
  },
];

const mixedBackends: Problem = {
  name: 'service-other-workloads',
  about: 'service/db',
  reasons: [],
  says: [/warning: .* also go to job\/import/],
  async cause(stage) {
    const { cluster, db, namespace } = stage;
    const labels = { part: 'shop' };
    await db.start(1, { ...LISTENING, labels });
    const containers = [{ name: 'main', image: cluster.shellImage, command: ['sh', '-c', SLEEP] }];
    const template = { metadata: { labels }, spec: { restartPolicy: 'Never', containers } };
    const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'import' } };
    await namespace.apply([{ ...job, spec: { template } }]);
    await createService(stage, { selector: labels });
  },
  async byHand(stage) {
    const { text } = await askWhy(stage, 'service/db');
    const [, key = '', value] = /add (\S+)=(\S+) to the selector/.exec(text) ?? [];
    await createService(stage, { selector: { part: 'shop', [key]: value } });
  },
  async solved(stage) {
    expect((await askWhy(stage, 'service/db')).notes).toEqual([]);
    const path = '-o=jsonpath={.items[*].endpoints[*].targetRef.name}';
    await stage.namespace.until('only the member is an endpoint', async () => {
      return (await stage.namespace.kubectl('get', 'endpointslices', path)).trim() === 'db-0';
    });
  },
};

/** Only the look-up counts, because a cluster IP answers no ping. */
const FINDS_DB = '! ping -c 1 -W 1 db 2>&1 | grep "bad address"';

const hostNetwork: Problem = {
  name: 'host-network',
  needsImages: true,
  reasons: ['ContainerCrashes'],
  says: [/set dnsPolicy: ClusterFirstWithHostNet/],
  async cause(stage) {
    await createService(stage);
    const script = `${FINDS_DB} || exit 1; ${SLEEP}`;
    const container = { command: ['sh', '-c', script] };
    await stage.db.apply({ container, pod: { hostNetwork: true }, spec: { replicas: 1 } });
  },
  declines: /see the logs/,
  byHand: ({ db }) =>
    db.apply({ pod: { hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' } }),
  async solved(stage) {
    await stage.db.running([0]);
    await stage.db.shell(0, FINDS_DB);
  },
};

export const serviceProblems = [
  ...names,
  mixedBackends,
  hostNetwork,
  ...connections.map((problem) => ({ ...problem, about: 'service/db', solved: hasEndpoint })),
].map((problem): Problem => ({ ...problem, ownsServices: true }));
