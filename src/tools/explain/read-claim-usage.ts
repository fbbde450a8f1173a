// Reads volume usage from the kubelets that have the volumes mounted.
import { claimNames } from '../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../core/api/generated/types.ts';
import { isDiskFull } from '../../core/api/storage/full-disk.ts';
import type { Client } from '../../core/client/client.ts';
import {
  mountedClaims,
  readNodeSummary,
  type NodeSummary,
} from '../../core/client/node-summary.ts';
import { isRunningReady } from '../../core/workload/plan/pod-state.ts';
import type { ClaimUsageStats } from './plan/facts.ts';

/** Limits the requests, because each stats summary covers all pods of its node. */
const NODES_MAX = 10;
/** The time limit of a request, because an unreachable node never answers. */
const TIMEOUT_MS = 2000;

/**
 * Returns usage by `namespace/claim`, reading unready pods first. Few users have the permission
 * (nodes/proxy), so unreadable volumes are omitted.
 */
export async function readClaimUsage(
  client: Client,
  pods: readonly Pod[],
): Promise<ReadonlyMap<string, ClaimUsageStats>> {
  const names = pods
    .filter((pod) => claimNames(pod).length > 0)
    .toSorted((left, right) => Number(isRunningReady(left)) - Number(isRunningReady(right)))
    .flatMap(({ spec }) => spec?.nodeName || []);
  const asked = [...new Set(names)].slice(0, NODES_MAX);
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const summaries = await Promise.all(
    asked.map((name) => readNodeSummary(client, name, signal).catch(() => ({}))),
  );
  return claimUsageIn(summaries);
}

export function claimUsageIn(summaries: readonly NodeSummary[]): Map<string, ClaimUsageStats> {
  const fills = new Map<string, ClaimUsageStats>();
  for (const summary of summaries) {
    const ofNode = isDiskFull(summary.node?.fs) && { isNodeFull: true as const };
    for (const { key, stats } of mountedClaims(summary)) {
      const { capacityBytes, availableBytes } = stats;
      if (capacityBytes === undefined || availableBytes === undefined) continue;
      fills.set(key, { ...stats, capacityBytes, availableBytes, ...ofNode });
    }
  }
  return fills;
}
