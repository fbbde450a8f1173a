// Starts the agent of a database in a pod, with an image that needs no registry where that is
// possible.
import { readCheckAgent } from '../../../cluster/host/program-path.ts';
import type { HostAlias } from '../../../core/api/generated/types.ts';
import { nodes } from '../../../core/api/resources.ts';
import { DEFAULT_HELPER_IMAGE } from '../../../core/volume-copy/plan/helper-pod.ts';
import { driverOf } from '../../catalog/plan/workload-names.ts';
import { AGENT_FILE, agentPod } from '../plan/workloads/client-pods.ts';
import type { ServedDatabase } from '../plan/workloads/find-databases.ts';
import { AgentClient } from './agent-client.ts';
import { startClientPod } from './client-pod.ts';
import type { WorkloadContext } from './workload.ts';

export interface AgentContext extends WorkloadContext {
  readonly image: string;
  /** Pods that run as plain processes have neither cluster IPs nor the cluster's DNS. */
  readonly hasServices: boolean;
}

export async function agentContextOf(setting: WorkloadContext): Promise<AgentContext> {
  // A user of one namespace may not be allowed to read the nodes.
  const { items = [] } =
    (await setting.cluster.client
      .resource(nodes)
      .list()
      .catch(() => {})) ?? {};
  const info = items[0]?.status?.nodeInfo;
  const isEmbedded = info?.kubeletVersion.includes('+ordinal') === true;
  return {
    ...setting,
    image: isEmbedded ? 'host' : DEFAULT_HELPER_IMAGE,
    hasServices: !info?.containerRuntimeVersion.startsWith('process:'),
  };
}

export async function startAgent(
  setting: AgentContext,
  { servers: [{ group, workload }] }: ServedDatabase,
  place: { readonly node: string | undefined; readonly hostAliases?: readonly HostAlias[] },
): Promise<AgentClient> {
  const { image } = setting;
  const driver = driverOf(workload);
  const pod = await startClientPod(setting, {
    ...place,
    namespace: group.namespace,
    files: { [AGENT_FILE]: readCheckAgent(driver).toString('base64') },
    build: (where) => agentPod(where, { image, group, workload: driver }),
    action:
      image === 'host' ? 'see `ordinal doctor`' : `make the image ${image} available to the nodes`,
  });
  const agent = new AgentClient(setting, pod);
  await agent.greet().catch((error: unknown) => {
    agent.close();
    throw error;
  });
  return agent;
}
