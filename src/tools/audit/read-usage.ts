// Asks the nodes how full the volumes of their pods are: one request for each node.
import type { Pod } from '../../core/api/generated/types.ts';
import { isForbidden } from '../../core/api/meta/status-error.ts';
import { usageOf, type Usage } from '../../core/api/storage/volume-usage.ts';
import { mapInLanes } from '../../core/base/all-or-first-error.ts';
import { sleep, type Clock } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Client } from '../../core/client/client.ts';
import {
  mountedClaims,
  readNodeSummary,
  type NodeSummary,
} from '../../core/client/node-summary.ts';
import { listText } from '../lint/plan/object-names.ts';
import type { UnreadResource } from './plan/inventory.ts';
import { claimNamesOf, isActive } from './plan/volume.ts';

export interface UsageReadContext {
  readonly client: Client;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

const AT_ONCE = 16;
const NODE_TIMEOUT_MS = 10_000;

export const unreadResourceOf = (resource: string, error: unknown): UnreadResource => ({
  resource,
  reason: isForbidden(error) ? 'you have no permission to read them' : errorMessage(error),
});

export async function readUsage(pods: readonly Pod[], reading: UsageReadContext) {
  const mounting = pods.filter((pod) => isActive(pod) && claimNamesOf(pod).length > 0);
  const waiting = [...new Set(mounting.flatMap(({ spec }) => spec?.nodeName ?? []))];
  const usage = new Map<string, Usage>();
  const failures = new Map<string, unknown>();
  await mapInLanes(waiting, AT_ONCE, async (node) => {
    try {
      addUsage(await summaryOf(node, reading), usage);
    } catch (error) {
      reading.signal.throwIfAborted();
      failures.set(node, error);
    }
  });
  if (failures.size === 0) return { usage };
  const { resource, reason } = unreadResourceOf('nodes/proxy', [...failures.values()][0]);
  const nodes = listText([...failures.keys()].sort());
  return { usage, gap: { resource, reason: `${reason}, so the usage on ${nodes} is unknown` } };
}

async function summaryOf(
  node: string,
  { client, clock, signal }: UsageReadContext,
): Promise<NodeSummary> {
  const ended = new AbortController();
  const either = AbortSignal.any([signal, ended.signal]);
  const timeout = sleep(clock, NODE_TIMEOUT_MS, either).then(() => {
    throw new Error(`no answer within ${NODE_TIMEOUT_MS / 1000} s`);
  });
  try {
    return await Promise.race([readNodeSummary(client, node, either), timeout]);
  } finally {
    ended.abort();
  }
}

function addUsage(summary: NodeSummary, usage: Map<string, Usage>): void {
  for (const { key, stats } of mountedClaims(summary)) {
    if (stats.usedBytes !== undefined) usage.set(key, usageOf(stats));
  }
}
