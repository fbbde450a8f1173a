// The namespaces in which a linked cluster may run members of sets. A link never gets these
// permissions cluster-wide, because it could then read the Secrets of other links.
import type { ClusterRoleBinding } from '../generated/types.ts';

/** `all` leaves out the protected namespaces. An empty list shares Services only. */
export type LinkScope = 'all' | readonly string[];

/**
 * The annotation on a link's ClusterRoleBinding that holds its scope: `*`, or comma-separated
 * namespaces. Links that an earlier version created do not have it.
 */
export const SCOPE_ANNOTATION = 'ordinal.dev/link-namespaces';

export const linkScopeText = (scope: LinkScope) => (scope === 'all' ? '*' : scope.join(','));

export function scopeOf(binding: ClusterRoleBinding | undefined): LinkScope | undefined {
  const text = binding?.metadata.annotations?.[SCOPE_ANNOTATION];
  return text === '*' ? 'all' : text?.split(',').filter(Boolean);
}

/**
 * True for a namespace that a link must not use, because it gives access to the Secrets of all
 * links. `kube-system` holds those Secrets, and a pod in the controller's namespace could read them
 * with the controller's ServiceAccount.
 */
export function isProtectedNamespace(
  namespace: string,
  subjects: ClusterRoleBinding['subjects'] = [],
) {
  const isOfController = subjects.some((subject) => subject.namespace === namespace);
  return namespace.startsWith('kube-') || namespace === 'ordinal-system' || isOfController;
}

/**
 * The name of the ClusterRole that is bound in each namespace of a link's scope. It cannot collide
 * with another link's objects, because their names contain no dot.
 */
export const setsRoleName = (linkObject: string) => `${linkObject}.sets`;
