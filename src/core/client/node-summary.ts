// Reads the usage that a kubelet reports for its pods. This needs the permission nodes/proxy.
import type { VolumeStats } from '../api/storage/volume-usage.ts';
import type { Client } from './client.ts';

export interface NodeSummary {
  readonly node?: { readonly fs?: VolumeStats };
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

export interface MountedClaim {
  /** `namespace/name` of the PVC. */
  readonly key: string;
  readonly pod: string;
  readonly stats: VolumeStats;
}

export function mountedClaims({ node, pods = [] }: NodeSummary): MountedClaim[] {
  return pods.flatMap(({ podRef, volume = [] }) =>
    volume.flatMap(({ pvcRef, ...reported }) => {
      if (!pvcRef) return [];
      const stats: VolumeStats = Object.fromEntries(
        FIGURES.flatMap((name) =>
          reported[name] === undefined ? [] : [[name, Number(reported[name])]],
        ),
      );
      const place = isSameFileSystem(stats, node?.fs) && { isOfNode: true as const };
      const key = `${pvcRef.namespace}/${pvcRef.name}`;
      return { key, pod: podRef.name, stats: { ...stats, ...place } };
    }),
  );
}

const FIGURES = ['capacityBytes', 'usedBytes', 'availableBytes', 'inodes', 'inodesFree'] as const;

/**
 * How much the free space of one file system may differ between two reports, as a fraction of its
 * capacity. A kubelet measures the node and its volumes at different times.
 */
const DRIFT = 0.02;

function isSameFileSystem(
  { capacityBytes = NaN, availableBytes = NaN }: VolumeStats,
  other: VolumeStats = {},
): boolean {
  const drift = Math.abs(availableBytes - Number(other.availableBytes));
  return capacityBytes === Number(other.capacityBytes) && drift <= DRIFT * capacityBytes;
}
