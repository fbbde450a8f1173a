// The API server's rules for RoleBinding and ClusterRoleBinding (API-1105).
import { isBlank, type Causes } from '../core/field-rules.ts';
import {
  pathSegmentName,
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import { defineKind } from '../define-kind.ts';
import type {
  ClusterRoleBinding,
  RbacSubject,
  RoleBinding,
  RoleRef,
  StatusCause,
} from '../generated/types.ts';
import type { KindRules } from '../kind-rules.ts';
import { addAll } from '../meta/add-all.ts';
import {
  fieldPath,
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { RBAC_GROUP } from './policy-rule.ts';

type Binding = RoleBinding | ClusterRoleBinding;

const ROLE_REF = fieldPath('roleRef');
const SUBJECTS = fieldPath('subjects');
const SUBJECT_KINDS = ['ServiceAccount', 'User', 'Group'];

export const roleBindingRules: KindRules<RoleBinding> = kindOfBinding<RoleBinding>({
  namespaced: true,
  roleKinds: ['Role', 'ClusterRole'],
});
export const clusterRoleBindingRules: KindRules<ClusterRoleBinding> =
  kindOfBinding<ClusterRoleBinding>({ namespaced: false, roleKinds: ['ClusterRole'] });

function kindOfBinding<T extends Binding>(kind: {
  namespaced: boolean;
  roleKinds: readonly string[];
}) {
  const { namespaced, roleKinds } = kind;
  const validateNew = function ({ metadata, roleRef, subjects }: T): Causes {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadata(metadata, { namespaced, nameRule: pathSegmentName }));
    addAll(causes, validateRoleRef(roleRef, roleKinds));
    for (const [index, subject] of (subjects ?? []).entries()) {
      addAll(causes, validateSubject(subject, SUBJECTS.index(index), namespaced));
    }
    return causes;
  };
  return defineKind<T>({
    namespaced,
    nameRule: pathSegmentName,
    hasStatus: false,
    createOnUpdate: true,
    applyDefaults: applyBindingDefaults,
    validate: validateNew,
    validateUpdate(binding, old) {
      return [
        ...validateNew(binding),
        ...validateMetadataUpdate(binding.metadata, old.metadata),
        ...sameRole(binding.roleRef, old.roleRef),
      ];
    },
  });
}

function applyBindingDefaults({ roleRef, subjects }: Binding): void {
  if (isBlank(roleRef.apiGroup)) roleRef.apiGroup = RBAC_GROUP;
  for (const subject of subjects ?? []) {
    const isPerson = subject.kind === 'User' || subject.kind === 'Group';
    if (isPerson && isBlank(subject.apiGroup)) subject.apiGroup = RBAC_GROUP;
  }
}

function validateRoleRef(roleRef: RoleRef, kinds: readonly string[]): Causes {
  const { apiGroup = '', kind, name } = roleRef;
  const causes: StatusCause[] = [];
  if (apiGroup !== RBAC_GROUP) {
    causes.push(notSupported(ROLE_REF.child('apiGroup'), apiGroup, [RBAC_GROUP]));
  }
  if (!kinds.includes(kind)) causes.push(notSupported(ROLE_REF.child('kind'), kind, kinds));
  if (isBlank(name)) causes.push(required(ROLE_REF.child('name')));
  else addAll(causes, invalidForEach(ROLE_REF.child('name'), name, pathSegmentName(name, false)));
  return causes;
}

function validateSubject(subject: RbacSubject, path: FieldPath, namespaced: boolean): Causes {
  const { kind, name, apiGroup = '', namespace } = subject;
  const causes: StatusCause[] = [];
  if (isBlank(name)) causes.push(required(path.child('name')));
  if (!SUBJECT_KINDS.includes(kind)) {
    causes.push(notSupported(path.child('kind'), kind, SUBJECT_KINDS));
    return causes;
  }
  const isAccount = kind === 'ServiceAccount';
  if (isAccount && !isBlank(name)) {
    addAll(causes, invalidForEach(path.child('name'), name, subdomainName(name, false)));
  }
  const group = isAccount ? '' : RBAC_GROUP;
  if (apiGroup !== group) causes.push(notSupported(path.child('apiGroup'), apiGroup, [group]));
  if (isAccount && !namespaced && isBlank(namespace))
    causes.push(required(path.child('namespace')));
  return causes;
}

/** The role of a binding is immutable. To change it, the binding must be recreated. */
function sameRole(roleRef: RoleRef, old: RoleRef): Causes {
  const { apiGroup: APIGroup, kind: Kind, name: Name } = roleRef;
  if (APIGroup === old.apiGroup && Kind === old.kind && Name === old.name) return [];
  return [invalidValue(ROLE_REF, { APIGroup, Kind, Name }, 'cannot change roleRef')];
}
