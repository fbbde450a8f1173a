// Applies the three types of patches to an object, and decodes the result (API-601 … API-607).
import { DecodeError, type DecodeStyle } from '../../../core/api/meta/decode-context.ts';
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import { fieldPath, invalidValue } from '../../../core/api/meta/field-errors.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { applyJsonPatch } from '../../../core/api/meta/patch/json-patch.ts';
import { applyMergePatch } from '../../../core/api/meta/patch/merge-patch.ts';
import { goText, jsonKind, malformedPatch } from '../../../core/api/meta/patch/patch-error.ts';
import { applyStrategicMerge } from '../../../core/api/meta/patch/strategic-merge.ts';
import {
  badRequest,
  internalError,
  statusError,
  type StatusError,
} from '../../../core/api/meta/status-error.ts';
import { builtinTypes, type TypeModel } from '../../../core/api/meta/type-model.ts';
import { groupVersion, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { assertDefined } from '../../../core/base/pure/assert.ts';
import type { ApiRequest } from '../api-request.ts';
import { APPLY_TYPE } from './apply-patch.ts';
import { BodySyntaxError, type KindName } from './body-error.ts';
import { parseJsonBody, unsupportedBody, type ParsedBody } from './body-text.ts';
import {
  decodeResourceObject,
  duplicateFields,
  notAnObjectMessage,
  redactIfSensitive,
  typeMetaError,
  typeMetaOf,
  type DecodedObject,
  type DecodedResourceObject,
} from './body.ts';
import { keepEmptyManagedFields } from './field-tracking.ts';
import type { FieldValidation } from './write-options.ts';

export interface Patch {
  /** The patched object; `current` is not changed. Throws 400, 422 and 500. */
  apply(current: KubernetesObject): DecodedObject;
}

interface PatchType {
  apply(current: Json, patch: Json, resource: ResourceDefinition): Json;
  /** Upstream's style of type errors for this kind of patch. */
  readonly style: 'json' | 'converter';
  /** Reports unknown and duplicate fields in the patch itself. */
  complaints(parsed: ParsedBody): string[];
  /** The prefix of syntax errors in the patch. */
  readonly syntaxPrefix: string;
}

/**
 * The strategic merge patch type. Custom resources do not support it, because they have no merge
 * keys.
 */
const STRATEGIC = 'application/strategic-merge-patch+json';
const DECODING = 'error decoding patch: ';
const OPERATION_FIELDS: ReadonlySet<string> = new Set(['op', 'path', 'from', 'value']);

const patchTypes: ReadonlyMap<string, PatchType> = new Map<string, PatchType>([
  [
    'application/json-patch+json',
    {
      apply: applyJsonPatch,
      style: 'json',
      complaints: complaintsOfOperations,
      syntaxPrefix: DECODING,
    },
  ],
  [
    'application/merge-patch+json',
    { apply: mergeObjects, style: 'json', complaints: duplicateFields, syntaxPrefix: DECODING },
  ],
  [
    STRATEGIC,
    {
      apply: (current, patch, { model }) =>
        applyStrategicMerge(current as JsonObject, patch, { type: model, model: builtinTypes }),
      style: 'converter',
      complaints: duplicateFields,
      syntaxPrefix: '',
    },
  ],
]);

/** Reports unknown and duplicate fields in JSON patch operations and their values. */
function complaintsOfOperations(parsed: ParsedBody): string[] {
  const steps = Array.isArray(parsed.value) ? parsed.value : [];
  const unknown = steps.flatMap((step, index) =>
    Object.keys(isJsonObject(step) ? step : {})
      .filter((name) => !OPERATION_FIELDS.has(name))
      .map((name) => `unknown field "[${index}].${name}"`),
  );
  const twice = duplicateFields(parsed);
  const ofSteps = [...twice, ...unknown].map((text) => `json patch ${text}`);
  return [...ofSteps, ...twice.flatMap((text) => duplicateInResult(text, steps))];
}

/** Maps a duplicate key in an operation's value to its path in the patched object. */
function duplicateInResult(complaint: string, steps: readonly Json[]): string[] {
  const [, index, inside] = /^duplicate field "\[(\d+)\]\.value\.(.+)"$/.exec(complaint) ?? [];
  const step = steps[Number(index)] ?? null;
  const path = isJsonObject(step) ? step['path'] : undefined;
  if (inside === undefined || typeof path !== 'string') return [];
  return [`duplicate field "${path.slice(1).replaceAll('/', '.')}.${inside}"`];
}

function mergeObjects(current: Json, patch: Json): Json {
  if (isJsonObject(patch)) return applyMergePatch(current, patch);
  if (patch === null) throw badRequest('Invalid JSON Patch');
  const kind = jsonKind(patch);
  throw malformedPatch(
    `${DECODING}json: cannot unmarshal ${kind} into Go value of type map[string]interface {}`,
  );
}

/** Throws 415 for an unsupported patch type. Built-in resources have a shorter message. */
export function requirePatchType({ contentType }: ApiRequest, resource: ResourceDefinition): void {
  const offered = [...patchTypes.keys()].filter((name) => !resource.custom || name !== STRATEGIC);
  if (contentType === APPLY_TYPE || offered.includes(contentType)) return;
  if (resource.custom) throw unsupportedBody([...offered, APPLY_TYPE]);
  const message = '415: Unsupported Media Type';
  throw statusError('UnsupportedMediaType', message, { details: {} });
}

/**
 * Parses a patch whose content type has already been checked. Throws 400 if the body is not JSON.
 */
export function readPatch(
  request: ApiRequest,
  resource: ResourceDefinition,
  fieldValidation: FieldValidation,
  model?: TypeModel,
): Patch {
  const type = assertDefined(patchTypes.get(request.contentType), 'the type of the patch');
  const parsed = parsePatch(request, type);
  const duplicates = fieldValidation === 'Ignore' ? [] : type.complaints(parsed);
  return {
    apply(current) {
      const json = type.apply(current as unknown as Json, parsed.value, resource);
      try {
        return decodePatched(json, { resource, type, fieldValidation, duplicates, model });
      } catch (error) {
        if (error instanceof DecodeError)
          throw invalidPatch(json, { resource, type }, error.message);
        throw error;
      }
    },
  };
}

interface PatchedAs {
  readonly resource: ResourceDefinition;
  readonly type: PatchType;
  readonly fieldValidation: FieldValidation;
  readonly duplicates: readonly string[];
  readonly model: TypeModel | undefined;
}

function decodePatched(
  json: Json,
  { resource, type, fieldValidation, duplicates, model }: PatchedAs,
): DecodedObject {
  const decoded = decodeResult(json, resource, { style: type.style, model });
  const { object } = decoded;
  keepEmptyManagedFields(object, json);
  if (fieldValidation === 'Ignore') return { object, warnings: [] };
  const problems = [...duplicates, ...decoded.problems];
  if (fieldValidation === 'Strict' && problems.length > 0) {
    throw new DecodeError(`strict decoding error: ${problems.join(', ')}`);
  }
  return { object, warnings: problems };
}

function parsePatch(request: ApiRequest, { syntaxPrefix }: PatchType): ParsedBody {
  try {
    return parseJsonBody(request);
  } catch (error) {
    if (error instanceof BodySyntaxError) throw badRequest(syntaxPrefix + error.message);
    throw error;
  }
}

function decodeResult(
  json: Json,
  resource: ResourceDefinition,
  { style, model }: { style: DecodeStyle; model: TypeModel | undefined },
): DecodedResourceObject {
  const own = { apiVersion: groupVersion(resource), kind: resource.kind };
  // Upstream's converter uses the Go type, and ignores the kind in the patch.
  if (style === 'converter')
    return decodeResourceObject(json, resource, { header: own, text: undefined, style, model });
  if (resource.custom) {
    requireHeader(json);
    const header = typeMetaOf(json, resource);
    return decodeResourceObject(json, resource, { header, text: undefined, style, model });
  }
  if (!isJsonObject(json)) throw new DecodeError(notAnObjectMessage(json));
  const fault = typeMetaError(json);
  if (fault) throw new DecodeError(fault.explanation);
  if ((json['apiVersion'] ?? '') === '') return decodeUnversioned(json, own);
  const header = typeMetaOf(json, resource);
  const { object, problems } = decodeResourceObject(json, resource, {
    header,
    text: undefined,
    style,
    model,
  });
  return { object, problems: problems.toSorted() };
}

/** A patched custom resource must still have its kind and apiVersion. */
function requireHeader(json: Json): void {
  const { kind, apiVersion } = isJsonObject(json) ? json : {};
  if ((kind ?? '') === '') {
    throw new DecodeError(`Object 'Kind' is missing in '${jsonText(sorted(json))}'`);
  }
  if ((apiVersion ?? '') === '') {
    throw internalError("Object 'apiVersion' is missing in 'object has no apiVersion field'");
  }
}

/** Without an apiVersion, upstream decodes into its internal type, so all fields are unknown. */
function decodeUnversioned(json: JsonObject, own: KindName): DecodedResourceObject {
  const unknown = Object.keys(json).filter((name) => !Object.hasOwn(own, name));
  const problems = unknown.toSorted().map((name) => `unknown field "${name}"`);
  return { object: { ...own, metadata: {} }, problems };
}

/**
 * API-606: the 422 error, at the field `patch`, for a patched object that does not match its type.
 */
function invalidPatch(
  json: Json,
  { resource, type }: Pick<PatchedAs, 'resource' | 'type'>,
  why: string,
): StatusError {
  const shown = redactIfSensitive(resource, () =>
    type.style === 'json' ? jsonText(sorted(json)) : goText(json),
  );
  const cause = invalidValue(fieldPath('patch'), shown, why);
  const message = ` "" is invalid: patch: ${cause.message ?? ''}`;
  return statusError('Invalid', message, { details: { causes: [cause] } });
}

/** Upstream sorts the keys of a patched document. */
function sorted(json: Json): Json {
  if (!isJsonObject(json)) return json;
  return Object.fromEntries(Object.entries(json).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}
