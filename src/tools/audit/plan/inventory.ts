// What was read from a cluster, and what could not be read.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { Usage } from '../../../core/api/storage/volume-usage.ts';

export interface Gap {
  /** As in RBAC: `persistentvolumes`, `backups.velero.io` or `nodes/proxy`. */
  readonly resource: string;
  readonly reason: string;
}

export interface Inventory {
  /** By resource. One that the cluster does not serve, or that is among the gaps, is absent. */
  readonly objects: ReadonlyMap<string, readonly KubernetesObject[]>;
  /** By the `NAMESPACE/NAME` of a PVC. */
  readonly usage: ReadonlyMap<string, Usage>;
  readonly gaps: readonly Gap[];
  /** Absent if all were read. */
  readonly namespace?: string | undefined;
}

export const WORKLOAD_RESOURCES = [
  'statefulsets.apps',
  'ordinalsets.apps.ordinal.dev',
  'deployments.apps',
  'daemonsets.apps',
];

export const objectsOf = <T extends KubernetesObject>(
  { objects }: Inventory,
  ...resources: readonly string[]
) => resources.flatMap((resource) => objects.get(resource) ?? []) as T[];

export const lacksAny = ({ gaps }: Inventory, resources: readonly string[]) =>
  gaps.some(({ resource }) => resources.includes(resource));

/** Undefined for anything but a timestamp. */
export function timeOf(value: unknown): number | undefined {
  const ms = typeof value === 'string' ? Date.parse(value) : Number.NaN;
  return Number.isNaN(ms) ? undefined : ms;
}

export const createdMsOf = ({ metadata }: KubernetesObject) =>
  timeOf(metadata.creationTimestamp) ?? 0;
