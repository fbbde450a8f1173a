// `ordinal logs POD`: prints the log of a container.
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { openLog } from '../../core/client/pod-streams.ts';
import { chooseContainer } from '../../tools/objects/choose-container.ts';
import { reachCluster } from '../reach-cluster.ts';
import { printNote, write } from './output.ts';

export interface PodLogOptions extends ClusterOptions {
  readonly container?: string;
  readonly follow: boolean;
  readonly previous?: boolean;
  readonly tail?: number;
}

export async function printPodLog(pod: string, options: PodLogOptions): Promise<void> {
  const { follow, previous = false, tail } = options;
  const cluster = await reachCluster(options);
  const container = await chooseContainer(cluster, pod, { ...options, onDefault: printNote });
  const query = {
    follow: `${follow}`,
    previous: `${previous}`,
    ...(tail !== undefined && { tailLines: `${tail}` }),
  };
  for await (const piece of await openLog(cluster.connection, { ...container, query }))
    await write(piece as Buffer);
}
