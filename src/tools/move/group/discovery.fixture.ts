// The discovery of the kinds that releases have in tests. Fake and simulated servers have only the
// paths of resources.
import type { Json } from '../../../core/api/meta/object.ts';
import { cronJobs, ingresses } from '../../../core/api/other-resources.ts';
import { groupVersion, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import {
  deployments,
  persistentVolumeClaims,
  podDisruptionBudgets,
  secrets,
  statefulSets,
} from '../../../core/api/resources.ts';

const KINDS = [
  secrets,
  persistentVolumeClaims,
  deployments,
  statefulSets,
  cronJobs,
  ingresses,
  podDisruptionBudgets,
] as ResourceDefinition[];

/** The answers by path. */
export function discoveryOf(more: readonly object[] = []): Map<string, Json> {
  const kinds = [...KINDS, ...(more as ResourceDefinition[])];
  const versions = [...new Set(kinds.map((kind) => groupVersion(kind)))];
  const resourcesOf = (version: string) =>
    kinds
      .filter((kind) => groupVersion(kind) === version)
      .map(({ kind, resource: name, namespaced }) => ({
        kind,
        name,
        namespaced,
        verbs: ['list', 'create'],
      }));
  const groups = versions.slice(1).map((version) => ({ versions: [{ groupVersion: version }] }));
  return new Map<string, Json>([
    ['/apis', { groups }],
    ...versions.map((version): [string, Json] => [
      version === 'v1' ? '/api/v1' : `/apis/${version}`,
      { resources: resourcesOf(version) },
    ]),
  ]);
}
