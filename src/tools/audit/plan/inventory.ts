// The objects that were read from a cluster, and the resources that could not be read.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { Usage } from '../../../core/api/storage/volume-usage.ts';
import type { UnfinishedRestore } from '../../backup/plan/unfinished-restore.ts';
import { fieldOf, listAt } from '../../lint/plan/effect/fields.ts';

export interface UnreadResource {
  /** As in RBAC: `persistentvolumes`, `backups.velero.io` or `nodes/proxy`. */
  readonly resource: string;
  readonly reason: string;
}

export interface Inventory {
  /**
   * The objects by resource name. A resource is absent if the cluster does not serve it, or if it
   * is listed in `gaps`.
   */
  readonly objects: ReadonlyMap<string, readonly KubernetesObject[]>;
  /** The volume usage, by the `NAMESPACE/NAME` of the PVC. */
  readonly usage: ReadonlyMap<string, Usage>;
  readonly restores?: readonly UnfinishedRestore[];
  /** Absent if the cluster has many nodes, or if they could not be read. */
  readonly nodeCount?: number | undefined;
  readonly gaps: readonly UnreadResource[];
  /** Absent if all namespaces were read. */
  readonly namespace?: string | undefined;
}

export const WORKLOAD_RESOURCES = [
  'statefulsets.apps',
  'ordinalsets.apps.ordinal.dev',
  'deployments.apps',
  'daemonsets.apps',
] as const;

/** The resources that the rules need, besides the PVCs and the scratch namespaces. */
export const RULE_RESOURCES = [
  'persistentvolumes',
  'storageclasses.storage.k8s.io',
  'pods',
  'configmaps',
  'poddisruptionbudgets.policy',
  'cronjobs.batch',
  ...WORKLOAD_RESOURCES,
] as const;

type RuleResource = (typeof RULE_RESOURCES)[number] | 'persistentvolumeclaims' | 'namespaces';

/**
 * Lists objects for a rule. It accepts only the resources that are read for rules, because any
 * other would silently yield an empty list.
 */
export const listOf = <T extends KubernetesObject>(
  inventory: Inventory,
  ...resources: readonly RuleResource[]
) => objectsOf<T>(inventory, ...resources);

/**
 * Lists the objects of any resource. It is for backup sources, which declare the resources that
 * they need.
 */
export const objectsOf = <T extends KubernetesObject>(
  { objects }: Inventory,
  ...resources: readonly string[]
) => resources.flatMap((resource) => objects.get(resource) ?? []) as T[];

export const isAnyUnread = ({ gaps }: Inventory, resources: readonly string[]) =>
  gaps.some(({ resource }) => resources.includes(resource));

/** Undefined for anything but a timestamp. */
export function timeOf(value: unknown): number | undefined {
  const ms = typeof value === 'string' ? Date.parse(value) : Number.NaN;
  return Number.isNaN(ms) ? undefined : ms;
}

export const createdMsOf = ({ metadata }: KubernetesObject) =>
  timeOf(metadata.creationTimestamp) ?? 0;

/** Finds a condition of a custom resource, whose status may have any shape. */
export const conditionOf = (object: KubernetesObject | undefined, type: string) =>
  listAt(object, 'status.conditions').find((condition) => fieldOf(condition, 'type') === type) as
    | Readonly<Partial<Record<'status' | 'reason' | 'lastTransitionTime', unknown>>>
    | undefined;
