// Tells how the nodes of a cluster run their pods.
import { nodes } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';

/** Whether pods run as plain processes, which have neither images nor mounts. */
export async function runsPlainProcesses(client: Client): Promise<boolean> {
  const [node] = (await client.resource(nodes).list()).items;
  return node?.status?.nodeInfo?.containerRuntimeVersion?.startsWith('process://') ?? false;
}
