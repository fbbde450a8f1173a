// Authorizes requests (API-1104, API-1105): system:masters may do everything, kubelets what
// concerns their node, and others what RBAC allows. The default is to deny.
import type {
  ClusterRole,
  PolicyRule,
  RbacSubject,
  Role,
  RoleRef,
} from '../../../core/api/generated/types.ts';
import { statusError } from '../../../core/api/meta/status-error.ts';
import { allowsAction, allowsPath, RBAC_GROUP } from '../../../core/api/rbac/policy-rule.ts';
import { clusterRoles, roles } from '../../../core/api/resources.ts';
import type { Store } from '../../storage/store.ts';
import { MASTERS_GROUP, type UserInfo } from '../api-request.ts';
import { getObject, requireObject } from '../registry/object-store.ts';
import { forbiddenError, type Attributes, type ResourceAttributes } from './attributes.ts';
import { createNodeAuthorizer } from './node-authorizer.ts';
import { nodeOfUser } from './node-identity.ts';
import { createRbacIndex, type AppliedBinding } from './rbac-index.ts';

export interface AuthorizationDecision {
  readonly allowed: boolean;
  /** Which binding allows it, or what is wrong with the bindings; often empty. */
  readonly reason: string;
}

export interface GrantedRules {
  readonly rules: readonly PolicyRule[];
  /** Error messages for bindings whose role is missing. */
  readonly errors: readonly string[];
}

export interface Authorizer {
  decide(user: UserInfo, attributes: Attributes): AuthorizationDecision;
  /** The rules that hold for the user in a namespace, the cluster-wide ones included. */
  rulesFor(user: UserInfo, namespace: string): GrantedRules;
  /**
   * The rules of the role that `roleRef` refers to, resolved as for a binding in `namespace`.
   * Throws 404.
   */
  rulesOf(roleRef: RoleRef, namespace: string): readonly PolicyRule[];
}

/** The values of kube-apiserver's `--authorization-mode` that are supported. */
export const AUTHORIZATION_MODES = ['AlwaysAllow', 'AlwaysDeny', 'Node', 'RBAC'] as const;
export type AuthorizationMode = (typeof AUTHORIZATION_MODES)[number];

const NO_OPINION: AuthorizationDecision = { allowed: false, reason: '' };
const ALLOWED: AuthorizationDecision = { allowed: true, reason: '' };
const NO_NODE_RULES = 'node authorizer does not support user rule resolution';

/**
 * Creates an authorizer that uses the roles and bindings in the store. The store must be started
 * before the first request.
 */
export function createAuthorizer(
  store: Store,
  modes: readonly AuthorizationMode[] = ['Node', 'RBAC'],
): Authorizer {
  const allowsAll = modes.includes('AlwaysAllow');
  const usesRoles = modes.includes('RBAC');
  const usesNodes = modes.includes('Node');
  const nodeOf = (user: UserInfo) => (usesNodes ? nodeOfUser(user) : undefined);
  const index = createRbacIndex(store);
  const decideForNode = createNodeAuthorizer(store);

  const bindings = (user: UserInfo, namespace: string): AppliedBinding[] => [
    ...index.bindingsOf(user, ''),
    ...(namespace === '' ? [] : index.bindingsOf(user, namespace)),
  ];

  const decideByRoles = (user: UserInfo, attributes: Attributes): AuthorizationDecision => {
    if (!usesRoles) return NO_OPINION;
    const allows = (rule: PolicyRule) =>
      'path' in attributes
        ? allowsPath(rule, attributes.verb, attributes.path)
        : allowsAction(rule, attributes);
    const errors = new Set<string>();
    for (const applied of bindings(user, 'path' in attributes ? '' : attributes.namespace)) {
      const rules = boundRules(store, applied, (error) => errors.add(error));
      if (rules.some(allows)) return { allowed: true, reason: reasonOf(applied) };
    }
    return {
      allowed: false,
      reason: errors.size === 0 ? '' : `RBAC: ${aggregateErrorText([...errors])}`,
    };
  };

  return {
    decide(user, attributes) {
      if (allowsAll || user.groups.includes(MASTERS_GROUP)) return ALLOWED;
      const node = 'path' in attributes ? undefined : nodeOf(user);
      if (node === undefined) return decideByRoles(user, attributes);
      const verdict = decideForNode(node, attributes as ResourceAttributes);
      if (verdict === true) return ALLOWED;
      const { allowed, reason } = decideByRoles(user, attributes);
      if (allowed) return { allowed, reason };
      return { allowed, reason: [verdict, reason].filter((text) => text !== '').join('\n') };
    },
    rulesFor(user, namespace) {
      const errors = new Set<string>();
      if (nodeOf(user) !== undefined) errors.add(NO_NODE_RULES);
      const rules = bindings(user, namespace).flatMap((applied) =>
        boundRules(store, applied, (error) => errors.add(error)),
      );
      return { rules, errors: [...errors] };
    },
    rulesOf({ kind, name }, namespace) {
      const target =
        kind === 'ClusterRole'
          ? { resource: clusterRoles, namespace: '', name }
          : { resource: roles, namespace, name };
      if (kind !== 'ClusterRole' && kind !== 'Role') {
        throw statusError('', `unsupported role reference kind: "${kind}"`);
      }
      return requireObject<Role | ClusterRole>(store, target).object.rules ?? [];
    },
  };
}

/** Throws 403 with the text of API-317 unless `user` may perform the action in `attributes`. */
export function requireAllowed(
  authorizer: Pick<Authorizer, 'decide'>,
  user: UserInfo,
  attributes: Attributes,
): void {
  const { allowed, reason } = authorizer.decide(user, attributes);
  if (!allowed) throw forbiddenError(user, attributes, reason);
}

/** Several errors as Go's aggregate prints them. */
export function aggregateErrorText(errors: readonly string[]): string {
  return errors.length === 1 ? (errors[0] ?? '') : `[${errors.join(', ')}]`;
}

function boundRules(
  store: Store,
  { binding }: AppliedBinding,
  onError: (error: string) => void,
): readonly PolicyRule[] {
  const { kind, name } = binding.roleRef;
  const namespace = kind === 'ClusterRole' ? '' : (binding.metadata.namespace ?? '');
  const resource = kind === 'ClusterRole' ? clusterRoles : roles;
  const stored = getObject<Role | ClusterRole>(store, { resource, namespace, name });
  if (stored) return stored.object.rules ?? [];
  onError(`${kind.toLowerCase()}.${RBAC_GROUP} "${name}" not found`);
  return [];
}

function reasonOf({ binding, subject }: AppliedBinding): string {
  const { namespace = '', name = '' } = binding.metadata;
  const what = namespace === '' ? name : `${name}/${namespace}`;
  const { kind, name: role } = binding.roleRef;
  const whom = describeSubject(subject, namespace);
  return `RBAC: allowed by ${binding.kind} "${what}" of ${kind} "${role}" to ${whom}`;
}

function describeSubject({ kind, name, namespace }: RbacSubject, ofBinding: string): string {
  return `${kind} "${kind === 'ServiceAccount' ? `${name}/${namespace || ofBinding}` : name}"`;
}
