// The embedded clusters of `ordinal check`. They are deleted when this process ends, however it
// ends.
import { join } from 'node:path';
import { nameOf } from '../api/meta/object.ts';
import { nodes } from '../api/resources.ts';
import { silentLogger } from '../base/logger.ts';
import { saveCheckpoint } from '../checkpoint/save.ts';
import type { Client } from '../client/client.ts';
import { startTiedCluster } from '../host/lifecycle/tied-cluster.ts';
import { ordinalCommand, word } from '../host/shell/printed-commands.ts';
import type { CheckedCluster, ClusterSource } from './checked-cluster.ts';
import { provideStorageClasses, useCloudDisks } from './cloud-storage.ts';

export interface ThrowAwayOptions {
  readonly nodes: number;
  /** More options of `ordinal up`. */
  readonly upOptions: readonly string[];
  readonly isInContainer: boolean;
  /** A temporary folder for the checkpoint. */
  readonly folder: string;
  readonly signal: AbortSignal;
}

/** Kubernetes' own timers would make each scenario take minutes. */
const TIMERS = [
  '--node-monitor-period=500ms',
  '--node-monitor-grace-period=4s',
  '--max-container-restart-period=2s',
];
const PORTS = ['--port=0', '--http-port=0', '--https-port=0', '--registry-port=none'];

export function throwAwayClusters(options: ThrowAwayOptions): ClusterSource {
  const shared = [`--nodes=${options.nodes}`, '--image-volumes=anonymous', ...options.upOptions];
  const up = (...more: string[]) => startCluster([...PORTS, ...TIMERS, ...shared, ...more]);
  const start = async () => {
    const cluster = await up();
    await Promise.all([useCloudDisks(cluster.client), assignZones(cluster.client)]);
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
  const tied = await startTiedCluster(options, silentLogger);
  const { client, connection, folder } = tied;
  const dataDir = join(folder, 'data');
  const kubeconfigPath = join(dataDir, 'kubeconfig');
  return {
    client,
    connection,
    folder,
    kubeconfigPath,
    provideStorage: () => provideStorageClasses(client),
    stop: () => tied.stop(),
    async keep() {
      await tied.release();
      const down = ordinalCommand('down', '--now', '--wipe', '--data-dir', dataDir);
      return [
        'The cluster is still running. To look at it, and to delete it:',
        `  export KUBECONFIG=${word(kubeconfigPath)}`,
        `  ${down} && rm -r ${word(folder)}`,
      ].join('\n');
    },
  };
}

/** Charts spread their members over zones, and a node without a zone would not count. */
async function assignZones(client: Client): Promise<void> {
  const api = client.resource(nodes);
  for (const [index, node] of (await api.list()).items.entries()) {
    const labels = { 'topology.kubernetes.io/zone': `zone-${'abc'[index % 3]}` };
    await api.patch({ name: nameOf(node) }, { type: 'merge', body: { metadata: { labels } } });
  }
}
