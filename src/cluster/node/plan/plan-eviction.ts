// Chooses the pod to evict under memory or disk pressure, in a kubelet's order. A pod is evicted
// only if that would relieve the pressure, because on a laptop the cause is seldom a pod.
import type { Pod } from '../../../core/api/generated/types.ts';
import {
  formatQuantity,
  parseQuantity,
  quantityToNumber,
} from '../../../core/api/meta/quantity.ts';
import {
  isUnderPressure,
  pressureThresholdBytes,
  bytesToRelievePressure,
  type FreeSpace,
} from './node-pressure.ts';
import type { PodFailure } from './pod-snapshot.ts';
import { evictionFailure } from './storage-limits.ts';

export type ScarceResource = 'memory' | 'ephemeral-storage';

/** What a pod uses of the resource, in bytes. */
export interface PodResourceUsage<T> {
  readonly owner: T;
  readonly pod: Pod;
  /** By name. */
  readonly containers: ReadonlyMap<string, number>;
  /** The usage of the pod's emptyDirs. */
  readonly elsewhere: number;
}

/** The priority of system-cluster-critical. */
const CRITICAL = 2_000_000_000;

interface Candidate<T> {
  readonly use: PodResourceUsage<T>;
  readonly usedBytes: number;
  readonly excessBytes: number;
  readonly priority: number;
}

/** Returns undefined if no pod has to be evicted. */
export function planEviction<T>(
  resource: ScarceResource,
  room: FreeSpace,
  uses: readonly PodResourceUsage<T>[],
): { readonly owner: T; readonly verdict: PodFailure } | undefined {
  if (!isUnderPressure(room)) return undefined;
  const [first] = uses
    .map((use) => candidate(resource, use))
    .filter(({ priority, excessBytes }) => priority < CRITICAL && excessBytes > 0)
    .filter(({ usedBytes }) => usedBytes >= bytesToRelievePressure(room))
    .toSorted((a, b) => a.priority - b.priority || b.excessBytes - a.excessBytes);
  if (!first) return undefined;
  const sizes = `Threshold quantity: ${text(pressureThresholdBytes(room))}, available: ${text(room.freeBytes)}. `;
  const message = `The node was low on resource: ${resource}. ${sizes}${excesses(resource, first.use)}`;
  return { owner: first.use.owner, verdict: evictionFailure(message) };
}

function candidate<T>(resource: ScarceResource, use: PodResourceUsage<T>): Candidate<T> {
  const { spec } = use.pod;
  const sum = (list: Iterable<number>) => [...list].reduce((total, count) => total + count, 0);
  const requested = sum((spec?.containers ?? []).map(({ name }) => requestOf(use, name, resource)));
  const usedBytes = sum(use.containers.values()) + use.elsewhere;
  const priority = spec?.priority ?? 0;
  return { use, usedBytes, excessBytes: usedBytes - requested, priority };
}

function requestOf<T>(
  { pod }: PodResourceUsage<T>,
  name: string,
  resource: ScarceResource,
): number {
  const container = pod.spec?.containers?.find((one) => one.name === name);
  return quantityToNumber(parseQuantity(container?.resources?.requests?.[resource] ?? '0'));
}

function excesses<T>(resource: ScarceResource, use: PodResourceUsage<T>): string {
  return [...use.containers]
    .filter(([name, bytes]) => bytes > requestOf(use, name, resource))
    .map(([name, bytes]) => {
      const request = text(requestOf(use, name, resource));
      const what = `Container ${name} was using ${text(bytes)}, request is ${request}`;
      return `${what}, has larger consumption of ${resource}. `;
    })
    .join('');
}

const text = (bytes: number) =>
  formatQuantity({ ...parseQuantity(String(Math.floor(bytes))), format: 'BinarySI' });
