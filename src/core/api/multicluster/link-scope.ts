// The namespaces in which a linked cluster may run members of sets. A link has no such permissions
// cluster-wide, because those would include the Secrets of the other links.
import type { ClusterRoleBinding } from '../generated/types.ts';

/** `all` leaves out the protected namespaces. An empty list shares Services only. */
export type LinkScope = 'all' | readonly string[];

/**
 * On the link's ClusterRoleBinding: `*`, or names with commas. Absent: an earlier version's link.
 */
export const SCOPE_ANNOTATION = 'ordinal.dev/link-namespaces';

export const scopeText = (scope: LinkScope) => (scope === 'all' ? '*' : scope.join(','));

export function scopeOf(binding: ClusterRoleBinding | undefined): LinkScope | undefined {
  const text = binding?.metadata.annotations?.[SCOPE_ANNOTATION];
  return text === '*' ? 'all' : text?.split(',').filter(Boolean);
}

/**
 * `kube-system` has the Secrets of all links. A pod in the controller's namespace could use the
 * controller's ServiceAccount, which reads them.
 */
export function isProtected(namespace: string, subjects: ClusterRoleBinding['subjects'] = []) {
  const isOfController = subjects.some((subject) => subject.namespace === namespace);
  return namespace.startsWith('kube-') || namespace === 'ordinal-system' || isOfController;
}

/** The ClusterRole that is bound in each namespace. No link has a dot in its name. */
export const setsRoleName = (linkObject: string) => `${linkObject}.sets`;
