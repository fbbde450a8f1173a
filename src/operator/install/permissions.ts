// Everything that the controller may do in a cluster. Its ClusterRole is generated from this file,
// and docs/reference/controller.md explains it to administrators.
import { may, type Right } from '../../core/api/custom/rights.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import { limitRanges, eventsV1Events, resourceQuotas } from '../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import {
  controllerRevisions,
  endpointSlices,
  leases,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  podDisruptionBudgets,
  pods,
  serviceAccounts,
  statefulSets,
  subjectAccessReviews,
} from '../../core/api/resources.ts';

const READ = ['get', 'list', 'watch'] as const;
const MANAGE = [...READ, 'create', 'update', 'patch', 'delete'] as const;

const forAnySet = (sets: ResourceDefinition): Right[] => [
  may(sets, ...READ),
  may([sets, 'status'], 'update'),
  may([sets, 'finalizers'], 'update'),
  may(controllerRevisions, ...MANAGE),
  may(pods, ...MANAGE),
  may([pods, 'finalizers'], 'update'),
  may(persistentVolumeClaims, ...READ, 'create', 'update', 'delete'),
  may(eventsV1Events, 'create', 'patch'),
];

/** The permissions for each kind of set, keyed by the names that `--kinds` accepts. */
export const PERMISSIONS = {
  statefulset: forAnySet(statefulSets),
  ordinalset: [
    ...forAnySet(ordinalSets),
    may(statefulSets, 'get'),
    may([pods, 'exec'], 'get', 'create'),
    may([pods, 'eviction'], 'create'),
    may([pods, 'resize'], 'patch'),
    may(podDisruptionBudgets, ...MANAGE),
    may(persistentVolumes, 'get', 'list', 'patch'),
    // To build a helper pod that the namespace admits.
    may(limitRanges, 'list'),
    may(resourceQuotas, 'list'),
    may(serviceAccounts, 'get'),
    // To detect that a leader's node is cordoned. Without this permission, a drain does not wait
    // for the `handOver` hook.
    may(nodes, 'list', 'watch'),
    // For fencing: to revoke the lease of a lost member, and to check that a guard can hold one.
    may(leases, 'get', 'update'),
    may(subjectAccessReviews, 'create'),
    // For the DNS names of members in other clusters.
    may(endpointSlices, 'list', 'create', 'update', 'delete'),
  ],
};

export type SetKindName = keyof typeof PERMISSIONS;

/**
 * The permissions for leader election in the controller's own namespace. They cover every Lease,
 * because `--leader-elect-resource-name` can choose any name.
 */
export const LEASE_PERMISSIONS = [may(leases, 'get', 'create', 'update')];
