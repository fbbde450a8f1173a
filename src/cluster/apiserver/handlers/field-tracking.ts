// Who owns which fields: metadata.managedFields of every object that is created, updated or patched
// (API-406, API-641 … API-653). The rules are in api/meta/apply; this binds them to requests.
import type { CustomKind } from '../../../core/api/apiextensions/custom-resource.ts';
import { builtinSchema, emptyObject } from '../../../core/api/meta/apply/builtin-schema.ts';
import {
  managedFieldsAfterUpdate,
  sameManagedFields,
  type FieldManagement,
} from '../../../core/api/meta/apply/field-manager.ts';
import { resetFilter } from '../../../core/api/meta/apply/reset-fields.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import {
  copyJson,
  isJsonObject,
  type Json,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { storedVersionConversion } from '../../../core/api/other-forms.ts';
import { groupVersion, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { builtinResources } from '../../../core/api/resources.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { ApiRequest } from '../api-request.ts';
import { assertStorableSize } from '../registry/stored-view.ts';
import { firstSegment } from '../request-info.ts';
import type { HandlerContext, ResourceRequest } from './handler-context.ts';
import { FIELD_MANAGER_BYTES_MAX, isPrintable } from './write-options.ts';

/** API-641: the parameter fieldManager, else the name of the client's program. */
export function managerOf({ query, userAgent }: ApiRequest): string {
  const given = query.get('fieldManager') ?? '';
  return given === '' ? programOf(userAgent) : given;
}

/** The fast path for names that need no sanitizing. */
const PLAIN_NAME = new RegExp(`^[!-~]{1,${FIELD_MANAGER_BYTES_MAX}}$`);

function programOf(userAgent: string): string {
  const program = firstSegment(userAgent);
  if (PLAIN_NAME.test(program)) return program;
  let name = '';
  for (const character of program) {
    if (!isPrintable(character)) continue;
    if (Buffer.byteLength(name + character) > FIELD_MANAGER_BYTES_MAX) break;
    name += character;
  }
  return name === '' ? 'unknown' : name;
}

/** The parts of a request that field ownership depends on. */
interface TrackedRequest extends Pick<ResourceRequest, 'resource'> {
  readonly info: Pick<ResourceRequest['info'], 'subresource'>;
  readonly rules: Pick<ResourceRequest['rules'], 'hasStatus'>;
}

/** The field management settings for a request. */
export function fieldManagement(
  { clock }: Pick<HandlerContext, 'clock'>,
  { resource, info: { subresource }, rules }: TrackedRequest,
): FieldManagement {
  const { group, resource: name } = resource;
  const { hasStatus } = rules;
  const custom = resource.custom !== undefined;
  const written = { group, resource: name, subresource, hasStatus, custom };
  const { schema, apiVersion, versions, empty } = typeManagementOf(resource);
  const now = formatTime(clock.now());
  return { schema, apiVersion, versions, empty, filter: resetFilter(written), subresource, now };
}

type TypeManagement = Pick<FieldManagement, 'schema' | 'apiVersion' | 'versions' | 'empty'>;

const managements = new WeakMap<ResourceDefinition, TypeManagement>();

/** The settings that depend only on the resource, cached. */
export function typeManagementOf(resource: ResourceDefinition): TypeManagement {
  let typing = managements.get(resource);
  if (!typing) {
    const apiVersion = groupVersion(resource);
    typing = resource.custom
      ? customTyping(resource.custom, apiVersion)
      : {
          schema: builtinSchema(resource.model),
          apiVersion,
          versions: formVersions(resource),
          empty: emptyObject(resource.model),
        };
    managements.set(resource, typing);
  }
  return typing;
}

/** The API versions that share this resource's storage, and therefore its field ownership. */
function formVersions(resource: ResourceDefinition): Set<string> {
  const storedForm = (form: ResourceDefinition) => storedVersionConversion(form)?.stored ?? form;
  const stored = storedForm(resource);
  const others = builtinResources.filter((form) => storedForm(form) === stored);
  return new Set([resource, ...others].map(groupVersion));
}

function customTyping({ applySchema, apiVersions }: CustomKind, apiVersion: string) {
  return { schema: applySchema, apiVersion, versions: apiVersions, empty: {} };
}

/** Sets the managedFields of a new (`old` undefined) or changed object, before admission. */
export function trackFields(
  context: HandlerContext,
  target: ResourceRequest,
  { object, old }: { object: KubernetesObject; old: KubernetesObject | undefined },
): void {
  assertStorableSize(object, target.request.body);
  const management = fieldManagement(context, target);
  const manager = managerOf(target.request);
  setManagedFields(object, managedFieldsAfterUpdate(management, { live: old, object, manager }));
}

export function setManagedFields(
  { metadata }: KubernetesObject,
  entries: KubernetesObject['metadata']['managedFields'],
): void {
  if (entries === undefined) delete metadata.managedFields;
  else metadata.managedFields = entries;
}

/**
 * Preserves an empty managedFields list in the request, which decoding would drop. Clients send it
 * to clear all field owners (API-647).
 */
export function keepEmptyManagedFields({ metadata }: KubernetesObject, sent: Json): void {
  const own = isJsonObject(sent) ? sent['metadata'] : undefined;
  const entries = isJsonObject(own) ? own['managedFields'] : undefined;
  if (Array.isArray(entries) && entries.length === 0) metadata.managedFields = [];
}

/** API-305: keeps the old managedFields if only their timestamps would change. */
export function keepManagedFieldsTimes(object: KubernetesObject, old: KubernetesObject): void {
  const { managedFields } = object.metadata;
  const before = old.metadata.managedFields;
  if (managedFields === before || !sameManagedFields(managedFields, before)) return;
  const kept = { ...object.metadata, managedFields: before };
  if (jsonEqual({ ...object, metadata: kept }, old)) setManagedFields(object, before);
}

/**
 * A copy for a handler to change. The entries of managedFields are shared with the original: they
 * are large, and nobody changes them.
 */
export function workingCopy<T extends KubernetesObject>(object: T): T {
  const { managedFields, ...metadata } = object.metadata;
  const copy = copyJson({ ...object, metadata } as unknown as Json) as unknown as T;
  setManagedFields(copy, managedFields);
  return copy;
}
