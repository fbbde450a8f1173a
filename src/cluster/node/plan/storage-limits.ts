// Detects that a pod has exceeded its limit on the node's disk, and provides the message.
import type { Pod, PodStatus } from '../../../core/api/generated/types.ts';
import {
  addQuantities,
  formatQuantity,
  parseQuantity,
  parseQuantityToNumber,
  quantityToNumber,
} from '../../../core/api/meta/quantity.ts';
import type { PodFailure } from './pod-snapshot.ts';

/** What a pod has on the disk, in bytes. */
export interface StorageUse {
  /** By name of the volume. */
  readonly emptyDirs: ReadonlyMap<string, number>;
  /** Files outside of volumes, and logs; by name of the container. */
  readonly containers: ReadonlyMap<string, number>;
}

const RESOURCE = 'ephemeral-storage';

interface Limit {
  readonly name: string;
  readonly limit: string;
}

function emptyDirLimits({ spec }: Pod): Limit[] {
  return (spec?.volumes ?? []).flatMap(({ name, emptyDir }) => {
    const limit = emptyDir?.sizeLimit;
    return limit === undefined || parseQuantityToNumber(limit) === 0 ? [] : [{ name, limit }];
  });
}

function containerLimits({ spec }: Pod): Limit[] {
  return (spec?.containers ?? []).flatMap(({ name, resources }) => {
    const limit = resources?.limits?.[RESOURCE];
    return limit === undefined ? [] : [{ name, limit }];
  });
}

/** Whether the pod has an ephemeral storage or emptyDir limit. Only such pods are measured. */
export function hasStorageLimits(pod: Pod): boolean {
  return emptyDirLimits(pod).length > 0 || containerLimits(pod).length > 0;
}

/**
 * The eviction verdict, with upstream's order of checks and messages. Undefined if within limits.
 */
export function storageLimitFailure(pod: Pod, use: StorageUse): PodFailure | undefined {
  const volume = emptyDirLimits(pod).find(
    ({ name, limit }) => (use.emptyDirs.get(name) ?? 0) > parseQuantityToNumber(limit),
  );
  if (volume) {
    const { name, limit } = volume;
    return evictionFailure(`Usage of EmptyDir volume "${name}" exceeds the limit "${limit}". `);
  }
  const limits = containerLimits(pod);
  if (limits.length === 0) return undefined;
  const total = limits
    .map(({ limit }) => parseQuantity(limit))
    .reduce((sum, limit) => addQuantities(sum, limit));
  const used = [...use.emptyDirs.values(), ...use.containers.values()];
  if (used.reduce((sum, bytes) => sum + bytes, 0) > quantityToNumber(total)) {
    const what = 'Pod ephemeral local storage usage exceeds the total limit of containers';
    return evictionFailure(`${what} ${formatQuantity(total)}. `);
  }
  const container = limits.find(
    ({ name, limit }) => (use.containers.get(name) ?? 0) > parseQuantityToNumber(limit),
  );
  if (!container) return undefined;
  const { name, limit } = container;
  return evictionFailure(
    `Container ${name} exceeded its local ephemeral storage limit "${limit}". `,
  );
}

export const EVICTED = 'Evicted';

/** A short grace period keeps the pod from writing more. */
export function evictionFailure(message = ''): PodFailure {
  return { reason: EVICTED, message, graceSeconds: 1 };
}

/** The verdict of a pod whose eviction began before a kubelet restart. */
export const evictionOf = ({ message }: PodStatus): PodFailure => evictionFailure(message);
