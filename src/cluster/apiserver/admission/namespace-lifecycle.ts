// Allows creating objects only in namespaces that exist and are not terminating (API-909, SS-612).
import type { Namespace } from '../../../core/api/generated/types.ts';
import { notFound, StatusError } from '../../../core/api/meta/status-error.ts';
import { namespaces } from '../../../core/api/resources.ts';
import { getObject } from '../registry/object-store.ts';
import { admissionForbiddenError, type AdmissionRequest } from './admission-request.ts';

const IMMORTAL: readonly string[] = ['default', 'kube-system', 'kube-public'];

/**
 * Refuses creates in a missing (404) or terminating namespace (403 with cause
 * NamespaceTerminating).
 */
export function namespaceLifecycle(request: AdmissionRequest): void {
  const { namespace } = request.target.info;
  if (request.operation !== 'create' || namespace === '') return;
  const target = { resource: namespaces, namespace: '', name: namespace };
  const stored = getObject<Namespace>(request.context.store, target);
  if (!stored) throw notFound(namespaces, namespace);
  if (stored.object.status?.phase !== 'Terminating') return;
  const what = `unable to create new content in namespace ${namespace}`;
  const { status } = admissionForbiddenError(request, `${what} because it is being terminated`);
  const cause = {
    reason: 'NamespaceTerminating',
    message: `namespace ${namespace} is being terminated`,
    field: 'metadata.namespace',
  };
  throw new StatusError({ ...status, details: { ...status.details, causes: [cause] } });
}

/** Refuses the deletion of the namespaces that the system needs. */
export function protectSystemNamespaces(request: AdmissionRequest): void {
  const { resource, info } = request.target;
  if (request.operation !== 'delete' || resource !== namespaces) return;
  if (IMMORTAL.includes(info.name))
    throw admissionForbiddenError(request, 'this namespace may not be deleted');
}
