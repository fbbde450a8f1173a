// Replaces the request's object with the result of a webhook or policy, decoded and defaulted as if
// a client had sent it.
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import type { Json, KubernetesObject } from '../../../core/api/meta/object.ts';
import { internalError, StatusError } from '../../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { decodeBody } from '../handlers/body.ts';
import { ruleContextAt } from '../handlers/handler-context.ts';
import type { AdmissionRequest } from './admission-request.ts';
import type { ConvertibleApiVersion } from './object-forms.ts';

/**
 * Replaces the request's object with `body`, converted from `form`, and returns whether it changed.
 * Mutates in place, because callers keep a reference. Throws 500.
 */
export async function replaceRequestObject(
  request: AdmissionRequest,
  body: Json,
  form: ConvertibleApiVersion,
): Promise<boolean> {
  const { target, context, object } = request;
  const changed = await inOwnForm(request, body as object, form);
  if (!request.kind) target.rules.applyDefaults(changed, ruleContextAt(context));
  const { resourceVersion, managedFields } = object.metadata;
  Object.assign(changed.metadata, { resourceVersion, managedFields });
  if (resourceVersion === undefined) delete changed.metadata.resourceVersion;
  if (managedFields === undefined) delete changed.metadata.managedFields;
  if (jsonEqual(changed, object)) return false;
  for (const key of Object.keys(object)) Reflect.deleteProperty(object, key);
  Object.assign(object, changed);
  return true;
}

async function inOwnForm(
  request: AdmissionRequest,
  body: object,
  form: ConvertibleApiVersion,
): Promise<KubernetesObject> {
  const { resource } = request.target;
  const object = await decoded(request, body, form.resource);
  if (!resource.custom || request.kind || form.resource === resource) return form.from(object);
  // Prune only with the schema of the request's version, because the other version may lack some
  // fields of the request's version.
  const converted = await form.from({ ...object, ...body, metadata: object.metadata });
  return decoded(request, structuredClone(converted), resource);
}

async function decoded(
  { target, kind }: AdmissionRequest,
  body: object,
  resource: ResourceDefinition,
): Promise<KubernetesObject> {
  const own = { ...target.request, body, contentType: '' };
  try {
    return (await decodeBody(own, kind ?? resource, 'Ignore')).object;
  } catch (error) {
    if (error instanceof StatusError) throw internalError(error.message);
    throw error;
  }
}
