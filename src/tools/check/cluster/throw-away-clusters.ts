// The embedded clusters of `ordinal check`. They are deleted when this process ends, however it
// ends.
import { join } from 'node:path';
import { saveCheckpoint } from '../../../cluster/checkpoint/save.ts';
import { startTemporaryCluster } from '../../../cluster/host/lifecycle/temporary-cluster.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { nodes } from '../../../core/api/resources.ts';
import { silentLogger } from '../../../core/base/logger.ts';
import { ordinalCommand, quoteForUserShell } from '../../../core/shell/printed-commands.ts';
import type { CheckedCluster, ClusterSource } from '../checked-cluster.ts';
import { provideStorageClasses, useCloudDisks } from './cloud-storage.ts';

export interface ThrowAwayOptions {
  /**
   * The number of nodes for the application. One more node is added for the clients of workloads.
   */
  readonly nodes: number;
  /** More options of `ordinal up`. */
  readonly upOptions: readonly string[];
  readonly isInContainer: boolean;
  /** A temporary folder for the checkpoint. */
  readonly folder: string;
  readonly signal: AbortSignal;
}

/** Shortened timers, because with Kubernetes' defaults each scenario would take minutes. */
const TIMERS = [
  '--node-monitor-period=500ms',
  '--node-monitor-grace-period=4s',
  '--max-container-restart-period=2s',
];
const PORTS = ['--port=0', '--http-port=0', '--https-port=0', '--registry-port=none'];

export function throwAwayClusters(options: ThrowAwayOptions): ClusterSource {
  const shared = [
    `--nodes=${options.nodes + 1}`,
    '--image-volumes=anonymous',
    ...options.upOptions,
  ];
  const isRootless = !options.isInContainer && process.geteuid?.() !== 0;
  const up = async (...more: string[]) => ({
    ...(await startCluster([...PORTS, ...TIMERS, ...shared, ...more])),
    isRootless,
  });
  const start = async () => {
    const cluster = await up();
    await Promise.all([useCloudDisks(cluster.client), prepareNodes(cluster)]);
    return cluster;
  };
  if (options.isInContainer) return { start };
  const save = async ({ folder }: CheckedCluster) => {
    const file = join(options.folder, 'application.checkpoint');
    const dataDir = join(folder, 'data');
    await saveCheckpoint(file, { dataDir, withImages: false, signal: options.signal, warn() {} });
    return () => up(`--from=${file}`);
  };
  return { start, save };
}

async function startCluster(options: readonly string[]): Promise<CheckedCluster> {
  const tied = await startTemporaryCluster(options, silentLogger);
  const { client, connection, folder } = tied;
  const dataDir = join(folder, 'data');
  const kubeconfigPath = join(dataDir, 'kubeconfig');
  const names = (await client.resource(nodes).list()).items.map(nameOf);
  return {
    client,
    connection,
    folder,
    kubeconfigPath,
    clientNode: names
      .toSorted((left, right) => left.localeCompare(right, 'en', { numeric: true }))
      .at(-1),
    provideStorage: () => provideStorageClasses(client),
    stop: () => tied.stop(),
    async keep() {
      await tied.release();
      const down = ordinalCommand('down', '--now', '--wipe', '--data-dir', dataDir);
      return [
        'The cluster is still running. To look at it, and to delete it:',
        `  export KUBECONFIG=${quoteForUserShell(kubeconfigPath)}`,
        `  ${down} && rm -r ${quoteForUserShell(folder)}`,
      ].join('\n');
    },
  };
}

const ZONE_LETTERS = 'abcdefghijklmnopqrstuvwxyz';

/**
 * Gives each node a zone label and cordons the clients' node. Charts spread their members over
 * zones, and would ignore a node without a zone.
 */
async function prepareNodes({ client, clientNode }: CheckedCluster): Promise<void> {
  const api = client.resource(nodes);
  const names = (await api.list()).items.map(nameOf).filter((name) => name !== clientNode);
  for (const [index, name] of names.entries()) {
    const labels = { 'topology.kubernetes.io/zone': `zone-${ZONE_LETTERS[index] ?? index + 1}` };
    await api.patch({ name }, { type: 'merge', body: { metadata: { labels } } });
  }
  if (clientNode === undefined) return;
  // The client pods set `nodeName`, so the cordon keeps only the application off this node.
  await api.patch({ name: clientNode }, { type: 'merge', body: { spec: { unschedulable: true } } });
}
