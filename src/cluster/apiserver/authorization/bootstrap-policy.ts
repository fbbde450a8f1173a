// Brings the default roles and bindings into the store at every start.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import {
  clusterRoleBindings,
  clusterRoles,
  roleBindings,
  roles,
} from '../../../core/api/resources.ts';
import {
  ensureStored,
  type EnsureOptions,
  type AddMissingParts,
} from '../registry/ensure-stored.ts';
import { defaultPolicy } from './default-policy.ts';
import { reconciledBinding, reconciledRole } from './reconcile-policy.ts';

/** Adds what the store lacks of the default roles and bindings (API-1105). */
export async function bootstrapPolicy(options: EnsureOptions): Promise<void> {
  const policy = defaultPolicy();
  const ensureAll = <T extends KubernetesObject>(
    resource: ResourceDefinition<T>,
    objects: readonly T[],
    improve: AddMissingParts<T>,
  ) => objects.map((object) => ensureStored(options, { resource, object, improve }));
  // Write concurrently, so that all writes share one disk commit.
  await Promise.all([
    ...ensureAll(clusterRoles, policy.clusterRoles, reconciledRole),
    ...ensureAll(roles, policy.roles, reconciledRole),
    ...ensureAll(clusterRoleBindings, policy.clusterRoleBindings, reconciledBinding),
    ...ensureAll(roleBindings, policy.roleBindings, reconciledBinding),
  ]);
}
