// Admits, validates and stores a decoded new object, for POST and for a PUT that creates.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import {
  invalid,
  statusError,
  type StatusCause,
  type StatusError,
} from '../../../core/api/meta/status-error.ts';
import { groupVersion, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { nameSuffix } from '../../../core/base/random.ts';
import { admissionRequest } from '../admission/admission-request.ts';
import { runValidatingAdmission, runMutatingAdmission } from '../admission/admission.ts';
import type { StoredObject } from '../api-request.ts';
import { requestAttributes } from '../authorization/attributes.ts';
import { requireAllowed } from '../authorization/authorizer.ts';
import { objectKey } from '../registry/object-keys.ts';
import { createObject, type ObjectTarget } from '../registry/object-store.ts';
import { behaviourOf } from '../served-kinds.ts';
import { dropDuplicateOwners } from './duplicate-owners.ts';
import { trackFields } from './field-tracking.ts';
import { ruleContextAt, type HandlerContext, type ResourceRequest } from './handler-context.ts';
import { missingControllerWarnings } from './unattended-kinds.ts';

/** API-405: base and suffix together are at most 63 characters. */
const GENERATED_BASE_MAX = 58;
const GENERATE_TRIES = 8;

export interface CreateRequest {
  /** A private copy with its defaults. */
  readonly object: KubernetesObject;
  readonly dryRun: boolean;
  /** True when the object has its managedFields already. */
  readonly tracked?: boolean;
}

export interface CreateResult {
  readonly stored: StoredObject;
  readonly warnings: readonly string[];
}

/** Metadata that the server sets, and ignores in a create request. */
const SYSTEM_FIELDS = [
  'resourceVersion',
  'uid',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'selfLink',
] as const;

/**
 * Completes, checks and stores a new object (API-401 … API-405,
 * API-930). Throws 403, 404, 409, 422.
 */
export async function createDecodedObject(
  context: HandlerContext,
  target: ResourceRequest,
  { object, dryRun, tracked = false }: CreateRequest,
): Promise<CreateResult> {
  const { resource, rules } = target;
  const { resourceVersion } = object.metadata;
  for (const field of SYSTEM_FIELDS) if (field in object.metadata) delete object.metadata[field];
  const repeated = dropDuplicateOwners(object, 'before mutation');
  if (!tracked) trackFields(context, target, { object, old: undefined });
  const created = { operation: 'create', object, old: undefined, dryRun } as const;
  const request = admissionRequest(context, target, created);
  const mutated = runMutatingAdmission(request);
  if (mutated) await mutated;
  repeated.push(...dropDuplicateOwners(object, 'after mutation'));
  const ruleContext = ruleContextAt(context, target.request.user);
  object.metadata.uid = context.random.uuid();
  object.metadata.creationTimestamp = ruleContext.now;
  generateName(context, target, object);
  rules.prepareForCreate(object, ruleContext);
  behaviourOf(resource).checkEncoding?.(object, undefined, target.request);
  // As upstream, IP allocation errors are reported before validation errors.
  const allocation = context.serviceAllocator.allocate(target, object, undefined);
  try {
    throwIfInvalid(target, object, rules.validate(object, ruleContext));
    authorizeCreate(context, target);
    const admitted = runValidatingAdmission(request);
    if (admitted) await admitted;
    // Upstream detects this in its storage layer: after all other checks, and not in a dry run.
    if (!dryRun && isRevision(resourceVersion)) {
      throw statusError('', 'resourceVersion should not be set on objects to be created');
    }
    const name = { resource, namespace: target.info.namespace, name: object.metadata.name ?? '' };
    const stored = await store(context, name, { object, dryRun });
    const said = [...rules.warnings(object, undefined), ...request.warnings];
    const unattended = missingControllerWarnings(context, resource, object);
    return { stored, warnings: [...repeated, ...said, ...unattended] };
  } finally {
    allocation.settle();
  }
}

/** Writes the object in one commit with its dependents, such as a Service's IPAddresses. */
async function store(
  context: HandlerContext,
  target: ObjectTarget,
  write: { object: KubernetesObject; dryRun: boolean },
): Promise<StoredObject> {
  const { resource } = target;
  const { follow } = behaviourOf(resource);
  const creation = () => createObject(context.store, target, write);
  if (!follow || write.dryRun) return creation();
  const isThere = context.store.getLatest(objectKey(resource, target)) !== undefined;
  const created = creation();
  // If the name is taken, the create will probably fail, so wait for its result before writing
  // dependents.
  if (isThere) await created;
  await Promise.all([created, follow(context, { after: write.object })]);
  return created;
}

/** Zero and non-numeric values count as unset. */
function isRevision(resourceVersion = ''): boolean {
  return /^\d+$/.test(resourceVersion) && Number(resourceVersion) > 0;
}

/** A PUT or apply that creates an object also needs the `create` verb (API-301). Throws 403. */
function authorizeCreate({ authorizer }: HandlerContext, { info, request }: ResourceRequest): void {
  if (info.verb === 'create') return;
  const attributes = { ...requestAttributes(info, request.query), verb: 'create' };
  requireAllowed(authorizer, request.user, attributes);
}

/** Throws 422 when there are causes (API-314). */
export function throwIfInvalid(
  { resource }: ResourceRequest,
  object: KubernetesObject,
  causes: readonly StatusCause[],
): void {
  // The error names the kind that a custom object claims to be, even if that is wrong.
  const { apiVersion, kind: name } = object;
  const isOwn = resource.custom === undefined || apiVersion === groupVersion(resource);
  const group = isOwn ? groupOfKind(resource) : apiVersion.split('/').slice(0, -1).join('/');
  const kind = { group, kind: name };
  if (causes.length > 0) throw invalid(kind, object.metadata.name ?? '', causes);
}

/** The group that errors name. Events always use the core group. */
function groupOfKind({ group, kind }: ResourceDefinition): string {
  return group === 'events.k8s.io' && kind === 'Event' ? '' : group;
}

/** Generates an unused name from generateName. */
function generateName(
  { store, random }: HandlerContext,
  { resource, info }: ResourceRequest,
  { metadata }: KubernetesObject,
): void {
  const { generateName: given = '' } = metadata;
  if ((metadata.name ?? '') !== '' || given === '') return;
  const base = given.slice(0, GENERATED_BASE_MAX);
  for (let tries = 0; tries < GENERATE_TRIES; tries++) {
    const name = base + nameSuffix(random);
    if (store.getLatest(objectKey(resource, { namespace: info.namespace, name }))) continue;
    metadata.name = name;
    return;
  }
  throw generateNameConflict(resource, given);
}

function generateNameConflict(
  { group, resource }: { group: string; resource: string },
  base: string,
): StatusError {
  const what = group === '' ? resource : `${resource}.${group}`;
  return statusError(
    'AlreadyExists',
    `${what} ${JSON.stringify(base)} already exists, ` +
      'the server was not able to generate a unique name for the object',
    { details: { name: base, group, kind: resource, retryAfterSeconds: 1 } },
  );
}
