// Guesses whether the members of a set elect their leader through the Kubernetes API, as Patroni
// does. Members in different clusters would then each get their own leader.
import type { Role, RoleBinding } from '../../api/generated/types.ts';
import { type KubernetesObject, nameOf } from '../../api/meta/object.ts';
import type { AnySet } from '../../api/ordinal/any-set.ts';

/**
 * Whether a Role's permissions suggest leader election. Permissions for Leases are ignored for a
 * set with fencing, which needs them anyway.
 */
function allowsLeaderElection(object: KubernetesObject, { spec }: AnySet): boolean {
  const locks = ['*', 'configmaps', 'endpoints', ...(spec?.fencing ? [] : ['leases'])];
  const rules = object.kind === 'Role' ? ((object as Role).rules ?? []) : [];
  return rules.some(
    ({ resources = [], verbs }) =>
      resources.some((resource) => locks.includes(resource)) &&
      verbs.some((verb) => ['*', 'update', 'patch'].includes(verb)),
  );
}

/** The Role among the objects of the set's namespace that lets its pods elect. */
export function findLeaderElectionRole(set: AnySet, objects: readonly KubernetesObject[]) {
  const account = set.spec?.template.spec?.serviceAccountName ?? 'default';
  const bound = (objects.filter(({ kind }) => kind === 'RoleBinding') as RoleBinding[])
    .filter(({ subjects }) =>
      subjects?.some(({ kind, name }) => kind === 'ServiceAccount' && name === account),
    )
    .flatMap(({ roleRef }) => (roleRef?.kind === 'Role' ? roleRef.name : []));
  return objects.find(
    (object) => bound.includes(nameOf(object)) && allowsLeaderElection(object, set),
  );
}
