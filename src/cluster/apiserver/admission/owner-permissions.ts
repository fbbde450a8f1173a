// Kubernetes' optional plugin OwnerReferencesPermissionEnforcement. An owner reference can get an
// object deleted or block the deletion of its owner, so setting one needs matching permissions.
import type { OwnerReference } from '../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../core/api/meta/json-equal.ts';
import { groupVersion } from '../../../core/api/resource-definition.ts';
import { builtinResources, pods } from '../../../core/api/resources.ts';
import type { ResourceAttributes } from '../authorization/attributes.ts';
import {
  admissionForbiddenError,
  type AdmissionRequest,
  type AdmissionStep,
} from './admission-request.ts';

const ANY_FINALIZER = {
  verb: 'update',
  group: '*',
  resource: '*',
  subresource: 'finalizers',
  namespace: '',
  name: '*',
};

/** Throws 403. */
export const ownerPermissions: AdmissionStep = (request) => {
  const { operation, object, old, target } = request;
  const { resource, info } = target;
  if (operation === 'delete' || (resource === pods && info.subresource === 'status')) return;
  const owners = object.metadata.ownerReferences ?? [];
  const before = old?.metadata.ownerReferences ?? [];
  if (semanticEqual(owners, before)) return;
  if (operation === 'update') {
    const { group, subresource, namespace, name } = info;
    requirePermission(
      request,
      { verb: 'delete', group, resource: resource.resource, subresource, namespace, name },
      "cannot set an ownerRef on a resource you can't delete",
    );
  }
  const blocked = new Set(before.filter(isBlocking).map(({ uid }) => uid));
  const added = owners.filter((owner) => isBlocking(owner) && !blocked.has(owner.uid));
  if (added.length === 0) return;
  if (request.context.authorizer.decide(target.request.user, ANY_FINALIZER).allowed) return;
  for (const owner of added) requireFinalizing(request, owner);
};

const isBlocking = ({ blockOwnerDeletion }: OwnerReference) => blockOwnerDeletion === true;

function requireFinalizing(
  request: AdmissionRequest,
  { apiVersion, kind, name }: OwnerReference,
): void {
  const served = [...builtinResources, ...request.context.customResources.resources()];
  const owner = served.find(
    (definition) => definition.kind === kind && groupVersion(definition) === apiVersion,
  );
  if (!owner) {
    const cause = `no matches for kind "${kind}" in version "${apiVersion}"`;
    const mapping = `cannot find RESTMapping for APIVersion ${apiVersion} Kind ${kind}: ${cause}`;
    throw admissionForbiddenError(
      request,
      `cannot set blockOwnerDeletion in this case because ${mapping}`,
    );
  }
  const namespace = owner.namespaced ? request.target.info.namespace : '';
  requirePermission(
    request,
    { ...ANY_FINALIZER, group: owner.group, resource: owner.resource, namespace, name },
    "cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set finalizers on",
  );
}

function requirePermission(
  request: AdmissionRequest,
  attributes: ResourceAttributes,
  refusal: string,
): void {
  const { context, target } = request;
  const { allowed, reason } = context.authorizer.decide(target.request.user, attributes);
  if (!allowed) throw admissionForbiddenError(request, `${refusal}: ${reason}, <nil>`);
}
