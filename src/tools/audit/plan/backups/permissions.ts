// Evaluates RBAC for a ServiceAccount. A SubjectAccessReview would be a create request, and the
// audit only reads.
import type { PolicyRule, Role, RoleBinding } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { allowsAction } from '../../../../core/api/rbac/policy-rule.ts';
import { objectsOf, type Inventory } from '../inventory.ts';

const CLUSTER_ROLES = 'clusterroles.rbac.authorization.k8s.io';
const CLUSTER_BINDINGS = 'clusterrolebindings.rbac.authorization.k8s.io';
const ROLES = 'roles.rbac.authorization.k8s.io';
const BINDINGS = 'rolebindings.rbac.authorization.k8s.io';
export const CLUSTER_RBAC = [CLUSTER_ROLES, CLUSTER_BINDINGS];
export const ALL_RBAC = [...CLUSTER_RBAC, ROLES, BINDINGS];

export interface Account {
  readonly namespace: string;
  readonly name: string;
}

/** A verb, and a resource as in `backups.velero.io`. */
export type Permission = readonly [string, string];

/** The accounts that a ClusterRoleBinding names. */
export const clusterAccountsIn = (inventory: Inventory): Account[] =>
  objectsOf<RoleBinding>(inventory, CLUSTER_BINDINGS)
    .flatMap(({ subjects = [] }) => subjects)
    .flatMap(({ kind, name, namespace }) =>
      kind === 'ServiceAccount' && namespace ? { namespace, name } : [],
    );

/**
 * Returns a function that checks whether the account has all the given permissions in a namespace,
 * or cluster-wide if no namespace is given.
 */
export function permissionsOf(account: Account, inventory: Inventory) {
  const roles = objectsOf<Role>(inventory, CLUSTER_ROLES, ROLES);
  const grants = objectsOf<RoleBinding>(inventory, CLUSTER_BINDINGS, BINDINGS)
    .filter((binding) => binds(binding, account))
    .map((binding) => {
      const { kind, name } = binding.roleRef;
      const place = kind === 'Role' ? namespaceOf(binding) : '';
      const role = roles.find(
        (candidate) => nameOf(candidate) === name && namespaceOf(candidate) === place,
      );
      return { scope: namespaceOf(binding), rules: role?.rules ?? [] };
    });
  return (permissions: readonly Permission[], namespace = '') => {
    const rules = grants.flatMap((grant) =>
      ['', namespace].includes(grant.scope) ? grant.rules : [],
    );
    return permissions.every((permission) => rules.some((rule) => allows(rule, permission)));
  };
}

function binds(binding: RoleBinding, { namespace, name }: Account): boolean {
  const groups = [
    'system:authenticated',
    'system:serviceaccounts',
    `system:serviceaccounts:${namespace}`,
  ];
  return (binding.subjects ?? []).some((subject) => {
    if (subject.kind === 'Group') return groups.includes(subject.name);
    if (subject.kind === 'User') {
      return subject.name === `system:serviceaccount:${namespace}:${name}`;
    }
    return subject.name === name && (subject.namespace || namespaceOf(binding)) === namespace;
  });
}

function allows(rule: PolicyRule, [verb, fullName]: Permission): boolean {
  const [resource = '', ...group] = fullName.split('.');
  return allowsAction(rule, { verb, group: group.join('.'), resource, subresource: '', name: '' });
}
