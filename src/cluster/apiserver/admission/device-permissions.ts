// Authorizes two things: admin access to devices, and writes to the status of ResourceClaims.
// Upstream checks both during validation, so refusals are 422 errors.
import type {
  AllocatedDeviceStatus,
  AllocationResult,
  Namespace,
  ResourceClaim,
  ResourceClaimSpec,
  ResourceClaimTemplate,
  StatusCause,
} from '../../../core/api/generated/types.ts';
import { fieldPath, forbidden } from '../../../core/api/meta/field-errors.ts';
import { semanticEqual } from '../../../core/api/meta/json-equal.ts';
import { invalid } from '../../../core/api/meta/status-error.ts';
import { namespaces } from '../../../core/api/resources.ts';
import { forbiddenError } from '../authorization/attributes.ts';
import { getObject } from '../registry/object-store.ts';
import {
  asRequestFor,
  asSubresourceRequest,
  type AdmissionRequest,
  type AdmissionStep,
} from './admission-request.ts';

const ADMIN_LABEL = 'resource.kubernetes.io/admin-access';
const NODE_NAME = 'authentication.kubernetes.io/node-name';

/** Throws 422. */
export const checkDevicePermissions: AdmissionStep = (request) => {
  const { resource } = request.target;
  if (resource.group !== 'resource.k8s.io') return;
  const causes = causesOf(request);
  if (causes.length > 0) throw invalid(resource, request.object.metadata.name ?? '', causes);
};

function causesOf(request: AdmissionRequest): StatusCause[] {
  const claim = asRequestFor<ResourceClaim>(request, 'resourceclaims', 'create');
  if (claim) return adminRequests(request, claim.object.spec);
  const template = asRequestFor<ResourceClaimTemplate>(request, 'resourceclaimtemplates', 'create');
  if (template) return adminRequests(request, template.object.spec.spec);
  const status = asSubresourceRequest<ResourceClaim>(request, 'resourceclaims', 'status');
  return status ? [...adminResults(status), ...statusRights(status)] : [];
}

function adminRequests(request: AdmissionRequest, { devices }: ResourceClaimSpec): StatusCause[] {
  const list = devices?.requests ?? [];
  const index = list.findIndex(({ exactly }) => exactly?.adminAccess === true);
  return adminCause(request, ['spec', 'devices', 'requests'], index);
}

function adminResults(request: AdmissionRequest<ResourceClaim>): StatusCause[] {
  const indexIn = (claim: ResourceClaim | undefined) =>
    (claim?.status?.allocation?.devices?.results ?? []).findIndex(
      ({ adminAccess }) => adminAccess === true,
    );
  if (indexIn(request.old) >= 0) return [];
  const path = ['status', 'allocation', 'devices', 'results'];
  return adminCause(request, path, indexIn(request.object));
}

/** Checks that the namespace allows admin access. A negative index means that none is requested. */
function adminCause(
  { context, target }: AdmissionRequest,
  [root = '', ...names]: readonly string[],
  index: number,
): StatusCause[] {
  if (index < 0) return [];
  const place = { resource: namespaces, namespace: '', name: target.info.namespace };
  const labels = getObject<Namespace>(context.store, place)?.object.metadata.labels;
  if (labels?.[ADMIN_LABEL] === 'true') return [];
  const path = fieldPath(root, ...names)
    .index(index)
    .child('adminAccess');
  const label = `\`${ADMIN_LABEL}: true\` label on the containing namespace`;
  return [forbidden(path, `admin access to devices requires the ${label}`)];
}

/** Only schedulers may change the allocation, and a driver only the status of its own devices. */
function statusRights(request: AdmissionRequest<ResourceClaim>): StatusCause[] {
  const { object, old, target } = request;
  const { allocation, reservedFor, devices } = object.status ?? {};
  const before = old?.status ?? {};
  const causes: StatusCause[] = [];
  const isBound =
    semanticEqual(allocation, before.allocation) && semanticEqual(reservedFor, before.reservedFor);
  if (!isBound) {
    const { verb } = target.info;
    const why = refusalOf(request, { subresource: 'binding', verbs: [verb], name: '' });
    const what = 'changing status.allocation or status.reservedFor requires';
    const right = `resource="resourceclaims/binding", verb="${verb}" permission`;
    const path = fieldPath('status', 'allocation');
    if (why !== undefined) causes.push(forbidden(path, `${what} ${right}: ${why}`));
  }
  if (!allocation) return causes;
  const verbs = driverVerbs(request, allocation);
  for (const name of changedDrivers(devices ?? [], before.devices ?? [])) {
    const why = refusalOf(request, { subresource: 'driver', verbs, name });
    const right = `resource="resourceclaims/driver", verb="[${verbs.join(' ')}]" permission`;
    const path = fieldPath('status', 'devices');
    if (why === undefined) continue;
    causes.push(forbidden(path, `changing status.devices requires ${right}: ${why}`));
  }
  return causes;
}

/**
 * Returns undefined if the user is allowed one of the verbs, or else the message of the refusal.
 */
function refusalOf(
  { context, target }: AdmissionRequest,
  asked: { subresource: string; verbs: readonly string[]; name: string },
): string | undefined {
  const { user } = target.request;
  const { subresource, verbs, name } = asked;
  const namespace = subresource === 'binding' ? '' : target.info.namespace;
  const { group, resource } = target.resource;
  const refusals: string[] = [];
  for (const verb of verbs) {
    const attributes = { group, resource, subresource, namespace, name, verb };
    const { allowed, reason } = context.authorizer.decide(user, attributes);
    if (allowed) return undefined;
    refusals.push(forbiddenError(user, attributes, reason).message);
  }
  return refusals[0];
}

/** The drivers of devices that were added, removed or changed, in order. */
function changedDrivers(
  devices: readonly AllocatedDeviceStatus[],
  before: readonly AllocatedDeviceStatus[],
): string[] {
  const isIn = (list: readonly AllocatedDeviceStatus[]) => (device: AllocatedDeviceStatus) =>
    list.some((other) => semanticEqual(device, other));
  const isKept = isIn(before);
  const isStill = isIn(devices);
  const changed = [
    ...devices.filter((device) => !isKept(device)),
    ...before.filter((device) => !isStill(device)),
  ];
  return [...new Set(changed.map(({ driver }) => driver))].sort();
}

/**
 * The verbs that authorize a driver to write the status of its devices. `associated-node:<verb>`
 * counts only for a service account whose token is bound to the node of the allocation.
 */
function driverVerbs({ target }: AdmissionRequest, allocation: AllocationResult): string[] {
  const { verb } = target.info;
  const { name, extra } = target.request.user;
  const [node, ...others] = extra?.[NODE_NAME] ?? [];
  const isThere =
    name.startsWith('system:serviceaccount:') &&
    others.length === 0 &&
    node !== undefined &&
    node === onlyNode(allocation);
  return [...(isThere ? [`associated-node:${verb}`] : []), `arbitrary-node:${verb}`];
}

/** Returns the node's name if the allocation selects exactly one node by name. */
function onlyNode({ nodeSelector }: AllocationResult): string | undefined {
  const [term, ...terms] = nodeSelector?.nodeSelectorTerms ?? [];
  const [field, ...fields] = term?.matchFields ?? [];
  const isAlone = terms.length + fields.length + (term?.matchExpressions ?? []).length === 0;
  if (!isAlone || field?.key !== 'metadata.name' || field.operator !== 'In') return undefined;
  return field.values?.length === 1 ? field.values[0] : undefined;
}
