// Request bodies: from bytes to objects of the resource's type, and the checks against the path.
import { decodeCustom } from '../../../core/api/apiextensions/decode-custom.ts';
import { DecodeError, pathText, type DecodeStyle } from '../../../core/api/meta/decode-context.ts';
import { decodeObject } from '../../../core/api/meta/decode.ts';
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import {
  isJsonObject,
  stringField,
  type Json,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { FIELD_WARNINGS_MAX, membersIfDuplicate } from '../../../core/api/meta/parse-json.ts';
import { jsonKind } from '../../../core/api/meta/patch/patch-error.ts';
import { badRequest, type StatusError } from '../../../core/api/meta/status-error.ts';
import type { TypeModel } from '../../../core/api/meta/type-model.ts';
import {
  groupVersion,
  isCustom,
  type CustomResource,
  type ResourceDefinition,
} from '../../../core/api/resource-definition.ts';
import type { ApiRequest } from '../api-request.ts';
import { builtinTable } from '../registry/resource-table.ts';
import { BodyContentError, BodySyntaxError, type KindName } from './body-error.ts';
import { customProtobufError, parseBody, PROTOBUF, type ParsedBody } from './body-text.ts';
import { keepEmptyManagedFields } from './field-tracking.ts';
import type { ResourceRequest } from './handler-context.ts';
import type { FieldValidation } from './write-options.ts';

export interface DecodedObject {
  /** A private copy that the handler may change. */
  readonly object: KubernetesObject;
  /** Unknown and duplicate fields, for Warning headers (API-921). */
  readonly warnings: readonly string[];
}

export interface DecodedBody extends DecodedObject {
  /** The body as it was written. */
  readonly value: Json;
}

const SCHEME = 'k8s/pkg/api/legacyscheme/scheme.go:30';
/** Bytes of a body that an error message shows. */
const SUMMARY_MAX = 30;
/**
 * The kinds whose content is hidden in error messages. Errors are written to the audit log, and
 * returned to users who may patch an object but not read it.
 */
const HIDDEN_KINDS: readonly string[] = ['Secret', 'TokenReview'];
const HIDDEN = '<hidden>';

/** Redacts sensitive kinds in error messages. */
export function redactIfSensitive(resource: ResourceDefinition, show: () => string): string {
  return !resource.custom && HIDDEN_KINDS.includes(resource.kind) ? HIDDEN : show();
}

/** The object of a request body (API-303, API-921, API-922). Throws 400 and 415. */
export async function decodeBody(
  request: ApiRequest,
  resource: ResourceDefinition,
  fieldValidation: FieldValidation,
  model?: TypeModel,
): Promise<DecodedBody> {
  if (isCustom(resource) && request.contentType === PROTOBUF) throw customProtobufError();
  const parsed = await parseOrExplain(request, resource);
  const { value } = parsed;
  if (value !== null && !isJsonObject(value)) {
    throw unrecognized(request, resource, notAnObjectError(value));
  }
  const fault = typeMetaError(value);
  if (fault) throw unrecognized(request, resource, fault);
  const header = typeMetaOf(value, resource);
  if (isCustom(resource)) requireOwnHeader(value, request, resource);
  try {
    return decodeAs(parsed, { resource, header, fieldValidation, model });
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw cannotHandle(header, resource, error.message);
  }
}

/** A custom resource must specify its kind, and the apiVersion of the path (API-303). */
function requireOwnHeader(value: Json, request: ApiRequest, resource: ResourceDefinition): void {
  const apiVersion = stringField(value, 'apiVersion');
  const kind = stringField(value, 'kind');
  if (kind === '') {
    const text = jsonText(value ?? {});
    const why = `Object 'Kind' is missing in '${text}'`;
    throw unrecognized(request, resource, new BodySyntaxError(why, ''));
  }
  const expected = groupVersion(resource);
  if (apiVersion === expected) return;
  throw badRequest(
    `the API version in the data (${apiVersion}) ` +
      `does not match the expected API version (${expected})`,
  );
}

const TYPE_META =
  'struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string ' +
  '"json:\\"kind,omitempty\\"" }';

/** The error for a body that is not an object. */
export function notAnObjectError(value: Json): BodySyntaxError {
  const why = `json: cannot unmarshal ${jsonKind(value)} into Go value of type ${TYPE_META}`;
  return new BodySyntaxError(why);
}

/** The error message for a value that is not an object and therefore has no kind. */
export function notAnObjectMessage(value: Json): string {
  const what = `cannot unmarshal ${jsonKind(value)} into Go value of type ${TYPE_META}`;
  return `couldn't get version/kind; json parse error: json: ${what}`;
}

/** Checks first that apiVersion and kind are strings, and that apiVersion has at most one slash. */
export function typeMetaError(value: Json): BodySyntaxError | undefined {
  for (const name of ['apiVersion', 'kind']) {
    const own = (isJsonObject(value) ? value[name] : undefined) ?? '';
    if (typeof own === 'string') continue;
    const what = `cannot unmarshal ${jsonKind(own)} into Go struct field .${name} of type string`;
    return new BodySyntaxError(`json: ${what}`);
  }
  const apiVersion = stringField(value, 'apiVersion');
  if (apiVersion.split('/').length <= 2) return undefined;
  return new BodySyntaxError(`unexpected GroupVersion string: ${apiVersion}`, '');
}

/** The body's apiVersion and kind, which default to those of the resource. */
export function typeMetaOf(value: Json, resource: ResourceDefinition): KindName {
  const { apiVersion, kind } = isJsonObject(value) ? value : {};
  const textOr = (own: Json | undefined, otherwise: string) =>
    typeof own === 'string' && own !== '' ? own : otherwise;
  return {
    apiVersion: textOr(apiVersion, groupVersion(resource)),
    kind: textOr(kind, resource.kind),
  };
}

interface DecodeAs {
  readonly resource: ResourceDefinition;
  readonly header: KindName;
  readonly fieldValidation: FieldValidation;
  readonly model: TypeModel | undefined;
}

function decodeAs(
  { value, text, duplicates }: ParsedBody,
  { resource, header, fieldValidation, model }: DecodeAs,
): DecodedBody {
  const wantsText = fieldValidation !== 'Ignore';
  const own = { text: wantsText ? text : undefined, style: 'json' } as const;
  const decoded = decodeResourceObject(value, resource, { header, model, ...own });
  const { object } = decoded;
  keepEmptyManagedFields(object, value);
  if (fieldValidation === 'Ignore') return { object, warnings: [], value };
  const problems = [...duplicates, ...decoded.problems];
  if (fieldValidation === 'Strict' && problems.length > 0) {
    throw new DecodeError(strictMessage(duplicates, decoded.problems));
  }
  return { object, warnings: problems, value };
}

export interface DecodedResourceObject {
  readonly object: KubernetesObject;
  readonly problems: readonly string[];
}

interface ResourceDecoding {
  readonly header: KindName;
  readonly text: string | undefined;
  readonly style: DecodeStyle;
  /** The types of the emulated version. */
  readonly model: TypeModel | undefined;
}

/** Decodes a JSON value into an object of the resource. Throws DecodeError. */
export function decodeResourceObject(
  value: Json,
  resource: ResourceDefinition,
  { header, text, style, model }: ResourceDecoding,
): DecodedResourceObject {
  if (isCustom(resource)) return decodeCustomBody(value, resource, text);
  const decoded = decodeObject(value, { type: modelOf(header, resource), style, text, model });
  if (!isOwn(header, resource)) throw new DecodeError(unknownConversion(header, resource));
  const object = decoded.object as unknown as KubernetesObject;
  object.apiVersion = groupVersion(resource);
  object.kind = resource.kind;
  object.metadata ??= {};
  return { object, problems: decoded.problems };
}

/** Decodes a custom object with its schema. A wrong kind is rejected later, by validation. */
function decodeCustomBody(
  value: Json,
  { custom }: CustomResource,
  text: string | undefined,
): DecodedResourceObject {
  const { object, problems } = decodeCustom(isJsonObject(value) ? value : {}, custom.schema);
  return { object, problems: [...duplicateFields({ text, value }), ...problems] };
}

/** Messages about duplicate keys in a JSON text. */
export function duplicateFields({ text, value }: Pick<ParsedBody, 'text' | 'value'>): string[] {
  if (text === undefined) return [];
  const complaints = new Set<string>();
  for (const member of membersIfDuplicate(text, value)) {
    if (member.duplicate) complaints.add(`duplicate field "${pathText(member.path)}"`);
    if (complaints.size === FIELD_WARNINGS_MAX) break;
  }
  return [...complaints];
}

/** The message of a strict decoding error. YAML errors are joined into one entry. */
function strictMessage(duplicates: readonly string[], problems: readonly string[]): string {
  const lump = duplicates.length === 0 ? [] : [yamlErrors(duplicates)];
  return `strict decoding error: ${[...lump, ...problems].join(', ')}`;
}

function yamlErrors(lines: readonly string[]): string {
  return `yaml: unmarshal errors:\n${lines.map((line) => `  ${line}`).join('\n')}`;
}

/** Whether apiVersion and kind match the resource. */
function isOwn({ apiVersion, kind }: KindName, resource: ResourceDefinition): boolean {
  return kind === resource.kind && apiVersion === groupVersion(resource);
}

/** The model type of the body's kind (API-607). Throws DecodeError for unknown kinds. */
function modelOf(header: KindName, resource: ResourceDefinition): string {
  if (isOwn(header, resource)) return resource.model;
  const { group, version } = splitVersion(header.apiVersion);
  const kind = header.kind.replace(/List$/, '');
  const other = builtinTable.findKind({ group, version, kind });
  if (other) return other.model;
  const isMeta = META_KINDS.has(header.kind) && builtinTable.hasGroupVersion({ group, version });
  if (!isMeta) throw new DecodeError(notRegisteredMessage(header, SCHEME));
  return header.kind;
}

/** The meta kinds that are registered in every group version. */
const META_KINDS = new Set([
  'APIGroup',
  'APIGroupList',
  'APIResourceList',
  'APIVersions',
  'CreateOptions',
  'DeleteOptions',
  'GetOptions',
  'ListOptions',
  'PatchOptions',
  'Status',
  'UpdateOptions',
  'WatchEvent',
]);

/** The message for an unknown kind. */
export function notRegisteredMessage({ apiVersion, kind }: KindName, scheme: string): string {
  const quoted = [kind, apiVersion, scheme].map((text) => JSON.stringify(text));
  return `no kind ${quoted[0]} is registered for version ${quoted[1]} in scheme ${quoted[2]}`;
}

/** The message about a kind that is not the resource's. */
function unknownConversion({ apiVersion, kind }: KindName, resource: ResourceDefinition): string {
  const { version } = splitVersion(apiVersion);
  const internal = resource.group === '' ? 'core' : resource.group.split('.')[0];
  return `converting (${version}.${kind}) to (${internal}.${resource.kind}): unknown conversion`;
}

function splitVersion(apiVersion: string): { group: string; version: string } {
  const slash = apiVersion.indexOf('/');
  return {
    group: slash < 0 ? '' : apiVersion.slice(0, slash),
    version: apiVersion.slice(slash + 1),
  };
}

function cannotHandle(header: KindName, resource: ResourceDefinition, why: string): StatusError {
  const { version } = splitVersion(header.apiVersion);
  return badRequest(
    `${header.kind} in version "${version}" cannot be handled as a ${resource.kind}: ${why}`,
  );
}

async function parseOrExplain(
  request: ApiRequest,
  resource: ResourceDefinition,
): Promise<ParsedBody> {
  try {
    return await parseBody(request, typeMetaOf(null, resource));
  } catch (error) {
    if (error instanceof BodySyntaxError) throw unrecognized(request, resource, error);
    if (error instanceof BodyContentError)
      throw cannotHandle(error.header, resource, error.message);
    throw error;
  }
}

function unrecognized(
  { body }: ApiRequest,
  resource: ResourceDefinition,
  { explanation }: BodySyntaxError,
): StatusError {
  return badRequest(
    `the object provided is unrecognized (must be of type ${resource.kind}): ` +
      `${explanation} (${redactIfSensitive(resource, () => summary(body))})`,
  );
}

function summary(body: ApiRequest['body']): string {
  const bytes = Buffer.isBuffer(body) ? body : Buffer.from(jsonText(body ?? '') ?? '');
  if (body === undefined || bytes.length === 0) return '<empty>';
  const more = bytes.length > SUMMARY_MAX ? ' ...' : '';
  const start = bytes.subarray(0, SUMMARY_MAX);
  return start.toString(bytes[0] === '{'.charCodeAt(0) ? 'utf8' : 'hex') + more;
}

/**
 * API-303: sets the object's namespace from the path. Throws 400 if the body names a different
 * namespace.
 */
export function ensureNamespaceMatchesPath(
  { metadata }: KubernetesObject,
  target: ResourceRequest,
): void {
  const { namespace } = target.info;
  const own = metadata.namespace ?? '';
  if (namespace === '') delete metadata.namespace;
  else if (own !== '' && own !== namespace) {
    throw badRequest(
      'the namespace of the provided object does not match the namespace sent on the request',
    );
  } else metadata.namespace = namespace;
}

/** API-303: throws 400 unless the name in the body matches the name in the path. */
export function assertNameMatchesPath(
  { metadata }: KubernetesObject,
  { info }: ResourceRequest,
): void {
  const name = metadata.name ?? '';
  if (name === info.name) return;
  throw badRequest(
    name === ''
      ? `the name of the object (${info.name} based on URL) was undeterminable: ` +
          'name must be provided'
      : `the name of the object (${name}) does not match the name on the URL (${info.name})`,
  );
}
