// The admission policy that keeps `ordinal install | kubectl delete -f -` from deleting databases
// (docs/decisions/0039-delete-protection.md).
import type {
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from '../../core/api/generated/types.ts';
import { ORDINAL_GROUP } from '../../core/api/ordinal/any-set.ts';
import { DATABASES_GROUP } from '../../core/api/ordinal/operator-names.ts';

export const PROTECTION_NAME = 'ordinal-delete-protection';
/** Marks the controller's namespace, in which users may keep sets too. */
export const PROTECTED_LABEL = 'ordinal.dev/protected';
/**
 * `kubectl delete -f -` also deletes the policy itself. This finalizer keeps the policy in
 * existence and in force.
 */
export const PROTECTION_FINALIZER = 'ordinal.dev/delete-protection';

const apiVersion = 'admissionregistration.k8s.io/v1';
const metadata = { name: PROTECTION_NAME, finalizers: [PROTECTION_FINALIZER] };

const deletionOf = (group: string, resource: string) => ({
  operations: ['DELETE'],
  apiGroups: [group],
  apiVersions: ['*'],
  resources: [resource],
});

const VALIDATIONS = [
  {
    expression:
      "request.resource.resource != 'customresourcedefinitions' || " +
      `!(oldObject.spec.group in ['${ORDINAL_GROUP}', '${DATABASES_GROUP}'])`,
    message:
      'deleting this CRD would delete all objects of its kind and their pods. ' +
      '`ordinal uninstall` removes the controller, and with --crds also unused CRDs',
    reason: 'Forbidden',
  },
  {
    expression:
      "request.resource.resource != 'namespaces' || !has(oldObject.metadata.labels) || " +
      `!('${PROTECTED_LABEL}' in oldObject.metadata.labels)`,
    message:
      'deleting this namespace would delete the sets and PVCs in it. ' +
      `To allow that, remove its label ${PROTECTED_LABEL}`,
    reason: 'Forbidden',
  },
];

export function deleteProtection(): [ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding] {
  const resourceRules = [
    deletionOf('apiextensions.k8s.io', 'customresourcedefinitions'),
    deletionOf('', 'namespaces'),
  ];
  return [
    {
      apiVersion,
      kind: 'ValidatingAdmissionPolicy',
      metadata,
      spec: { matchConstraints: { resourceRules }, validations: VALIDATIONS },
    },
    {
      apiVersion,
      kind: 'ValidatingAdmissionPolicyBinding',
      metadata,
      spec: { policyName: PROTECTION_NAME, validationActions: ['Deny'] },
    },
  ];
}
