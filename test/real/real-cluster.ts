// The real cluster for the scenarios: cluster.sh, with the controller of `ordinal install`.
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ignoring, isNotFound, leases, pods } from 'ordinalset';
import { runCommand } from '../e2e/support/kubectl.ts';
import { until } from '../e2e/support/until.ts';
import { Api, NODE_COUNT, oncePerKey, outputOf, type Cluster } from '../scenarios/cluster.ts';
import { imageArchive } from '../scenarios/embedded-cluster.ts';
import { prepareCluster } from '../scenarios/profiles.ts';
import { filesIn } from '../support/ledger/data-ledger.ts';

const SCRIPT = fileURLToPath(new URL('cluster.sh', import.meta.url));
const SYSTEM = 'ordinal-system';

const scriptFor =
  (directory: string) =>
  async (verb: string, ...args: readonly string[]) => {
    const argv = [SCRIPT, verb, directory, ...args];
    return outputOf(argv, await runCommand(argv, { timeoutMs: 900_000 })).trim();
  };

/** For the verbs whose output is of no interest. */
const actionsFor =
  (directory: string) =>
  async (verb: string, ...args: readonly string[]) => {
    await scriptFor(directory)(verb, ...args);
  };

/** Opens the running cluster of a directory. */
export async function openRealCluster(directory: string, nodeCount = NODE_COUNT): Promise<Cluster> {
  const script = scriptFor(directory);
  const act = actionsFor(directory);
  const api = new Api(join(directory, 'kubeconfig'));
  const loadImage = oncePerKey(async (name) => script('load', await imageArchive(name)));
  const install = ['install', '--image', 'localhost/ordinal:test', '--with', 'mongodb,cassandra'];
  const manifests = await api.ordinal(install);
  const disks = await script('volumes');
  let restarting: Promise<void> | undefined;
  const cluster: Cluster = {
    kind: 'real',
    api,
    context: 'real',
    nodes: Array.from({ length: nodeCount }, (_, index) => `node-${index + 1}`),
    shellImage: 'localhost/busybox:1',
    localClass: 'local',
    loadImages: async (names) => {
      await Promise.all(names.map(loadImage));
    },
    loadArchive: (path) => act('load', path),
    offerSharedVolume: () => Promise.resolve('shared'),
    filesOf: async ({ metadata }) => filesIn(`${disks}/${metadata.name}`),
    reach: (server) => script('forward', new URL(server).port),
    cut: (node) => act('cut', node),
    heal: (node) => act('heal', node),
    async signalPod({ spec, status }, signal) {
      const id = status?.containerStatuses?.[0]?.containerID?.replace('containerd://', '') ?? '';
      const kill = ['ctr', '-n', 'k8s.io', 'tasks', 'kill', '-s', signal, id];
      await script('run', spec?.nodeName ?? '', ...kill);
    },
    async installController() {
      await loadImage('controller');
      await api.apply(manifests);
      await api.kubectl(['rollout', 'status', 'deployment', '-n', SYSTEM, '--timeout=180s']);
    },
    // Scenarios that ask at the same time share one restart.
    restartController: () =>
      (restarting ??= restartController(api).finally(() => (restarting = undefined))),
    async restartKubelet(node) {
      await script('stop-kubelet', node);
      await script('start-kubelet', node);
      const probe = () => api.kubectl(['get', '--raw', `/api/v1/nodes/${node}/proxy/healthz`]);
      await until('the kubelet is back', () => probe().catch(() => false), SLOWLY);
    },
    startArgoCd: () => script('argo-cd').then(() => directory),
    startAddonDrivers: () => act('addon-drivers'),
    startSecond: () => startRealCluster(`${directory}-second`, 1),
    async startPeered() {
      const second = await startRealCluster(`${directory}-second`, 1, '--other-networks');
      await script('peer', `${directory}-second`);
      const servers = ['https://172.30.0.1:6443', 'https://172.30.1.1:6443'] as const;
      return { ...second, servers, script: actionsFor(`${directory}-second`) };
    },
    controllerLog: () =>
      api.kubectl(['logs', '-n', SYSTEM, '-l', 'app.kubernetes.io/name', '--tail=300']),
    stop: () => Promise.resolve(),
  };
  // The taints come first, so that the controller stays off the nodes that scenarios disturb.
  await prepareCluster(cluster);
  // A cluster that was used before still has the controller.
  if ((await api.kubectl(['get', 'crd', '-o=name'])).includes('ordinal.dev'))
    await api.ordinal(['uninstall', '--crds']);
  return cluster;
}

export async function startRealCluster(
  directory: string,
  nodeCount = NODE_COUNT,
  ...options: string[]
): Promise<Cluster> {
  const script = scriptFor(directory);
  await script('up', '--nodes', String(nodeCount), ...options);
  return {
    ...(await openRealCluster(directory, nodeCount)),
    stop: async () => {
      await script('down');
    },
  };
}

const SLOWLY = { seconds: 180, everyMs: 1000 };

/** Replaces the pods of the controller and the operator, and waits until a new one leads. */
async function restartController({ client }: Api): Promise<void> {
  const { items } = await client.resource(pods).list({ namespace: SYSTEM });
  await client.resource(pods).deleteCollection({ namespace: SYSTEM });
  const hasNewLeader = async () => {
    const lease = client.resource(leases).get({ namespace: SYSTEM, name: 'ordinal-controller' });
    const holder = (await lease.catch(ignoring(isNotFound)))?.spec?.holderIdentity;
    return (
      Boolean(holder) && !items.some(({ metadata }) => holder?.startsWith(metadata.name ?? ''))
    );
  };
  await until('a new controller leads', hasNewLeader, SLOWLY);
}
