// Reads the usage that a kubelet reports for its pods. This needs the permission nodes/proxy.
import type { VolumeStats } from '../api/storage/volume-usage.ts';
import type { Client } from './client.ts';

export interface NodeSummary {
  readonly pods?: readonly {
    readonly podRef: { readonly name: string; readonly namespace: string };
    readonly cpu?: { readonly usageNanoCores?: number };
    readonly memory?: { readonly workingSetBytes?: number };
    readonly volume?: readonly (VolumeStats & {
      readonly pvcRef?: { readonly name: string; readonly namespace: string };
    })[];
  }[];
}

export async function readNodeSummary(
  { transport }: Client,
  node: string,
  signal?: AbortSignal,
): Promise<NodeSummary> {
  const path = `/api/v1/nodes/${encodeURIComponent(node)}/proxy/stats/summary`;
  const summary = await transport.request({ method: 'GET', path, ...(signal && { signal }) });
  return (summary ?? {}) as NodeSummary;
}
