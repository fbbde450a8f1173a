// Cleans up nodes that the previous server ran and this one does not. If that server was killed,
// their pods are still running unmanaged.
import { pods } from '../../../core/api/resources.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { readDirectoryOrEmpty } from '../../../core/base/read-or-empty.ts';
import type { Client } from '../../../core/client/client.ts';
import type { EmbeddedNode } from '../../embedded/machines.ts';
import { taintAbsentNodes } from '../../embedded/nodes.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import { stopPods } from './stop-pods.ts';

/** The highest node count that this cluster has had. */
export function nodesOnDisk({ runtime }: DataDirectory): number {
  const numbers = readDirectoryOrEmpty(runtime).map((name) =>
    Number(/^ordinal-(\d+)$/.exec(name)?.[1] ?? -1),
  );
  return Math.max(-1, ...numbers) + 1;
}

export interface AbsentNodesOptions {
  readonly directory: DataDirectory;
  /** The nodes that this server runs. */
  readonly nodes: readonly EmbeddedNode[];
  /** Creates the first `count` nodes without starting them. */
  readonly nodesFor: (count: number) => Promise<EmbeddedNode[]>;
  readonly client: Client;
  readonly logger: Logger;
}

/**
 * Stops the pods of absent nodes gracefully, then records in the API that none is left. Never
 * rejects.
 */
export async function stopPodsOfAbsentNodes(options: AbsentNodesOptions): Promise<void> {
  const { directory, nodes, nodesFor, client, logger } = options;
  const count = nodesOnDisk(directory);
  if (count <= nodes.length) return;
  try {
    const absent = (await nodesFor(count)).slice(nodes.length);
    const { items } = await client.resource(pods).list();
    await stopPods({ nodes: absent, pods: items, logger });
    const started = new Set(nodes.map(({ name }) => name));
    await taintAbsentNodes({ client, clock: systemClock, started });
  } catch (error) {
    logger.error('pods of removed nodes may still be running', { error: errorMessage(error) });
  }
}
