// How full volumes are, as the nodes tell that have them mounted.
import { claimNames } from '../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../core/api/generated/types.ts';
import type { Client } from '../../core/client/client.ts';
import { readNodeSummary } from '../../core/client/node-summary.ts';
import { isRunningReady } from '../../core/workload/plan/pod-state.ts';
import type { VolumeFill } from './plan/facts.ts';

/** A summary has all pods of its node in it. */
const NODES_MAX = 10;
/** A node that is lost does not answer. */
const TIMEOUT_MS = 2000;

/**
 * By `namespace/claim`; first of pods that are not ready. Few may ask nodes (nodes/proxy): what
 * can't be read is missing.
 */
export async function readFills(
  client: Client,
  pods: readonly Pod[],
): Promise<ReadonlyMap<string, VolumeFill>> {
  const names = pods
    .filter((pod) => claimNames(pod).length > 0)
    .toSorted((left, right) => Number(isRunningReady(left)) - Number(isRunningReady(right)))
    .flatMap(({ spec }) => spec?.nodeName || []);
  const asked = [...new Set(names)].slice(0, NODES_MAX);
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const summaries = await Promise.all(
    asked.map((name) => readNodeSummary(client, name, signal).catch(() => undefined)),
  );
  const fills = new Map<string, VolumeFill>();
  const volumes = summaries.flatMap((one) => one?.pods ?? []).flatMap((pod) => pod.volume ?? []);
  for (const { pvcRef, capacityBytes, availableBytes, inodes, inodesFree } of volumes) {
    if (!pvcRef || capacityBytes === undefined || availableBytes === undefined) continue;
    const fill = { capacityBytes: Number(capacityBytes), availableBytes: Number(availableBytes) };
    const files = inodes &&
      inodesFree !== undefined && { inodes: Number(inodes), inodesFree: Number(inodesFree) };
    fills.set(`${pvcRef.namespace}/${pvcRef.name}`, { ...fill, ...files });
  }
  return fills;
}
