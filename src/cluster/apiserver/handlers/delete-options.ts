// DeleteOptions from the body or the query (API-901), checked.
import { DecodeError } from '../../../core/api/meta/decode-context.ts';
import { decodeObject } from '../../../core/api/meta/decode.ts';
import { integerOf, jsonText } from '../../../core/api/meta/exact-json.ts';
import { fieldPath, invalidValue, notSupported } from '../../../core/api/meta/field-errors.ts';
import {
  isJsonObject,
  isNumber,
  stringOrUndefined,
  type Json,
  type JsonObject,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { badRequest, conflict, type StatusCause } from '../../../core/api/meta/status-error.ts';
import { customResourceDefinitions } from '../../../core/api/other-resources.ts';
import { groupVersion, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { namespaces } from '../../../core/api/resources.ts';
import type { ApiRequest } from '../api-request.ts';
import { isQueryParameterTrue } from '../request-info.ts';
import { BodyContentError, BodySyntaxError } from './body-error.ts';
import { parseBody } from './body-text.ts';
import { typeMetaError, notAnObjectError, notRegisteredMessage } from './body.ts';
import { parseInteger } from './list-options.ts';
import { checkDryRun, invalidOptions } from './write-options.ts';

export type PropagationPolicy = 'Foreground' | 'Background' | 'Orphan';

export interface DeleteOptions {
  readonly dryRun: boolean;
  /** A negative value in the request becomes 1 (API-903). */
  readonly gracePeriodSeconds: number | undefined;
  readonly preconditions: Preconditions;
  readonly propagationPolicy: PropagationPolicy | undefined;
  readonly orphanDependents: boolean | undefined;
}

export interface Preconditions {
  readonly uid: string | undefined;
  readonly resourceVersion: string | undefined;
}

const POLICIES: readonly string[] = ['Foreground', 'Background', 'Orphan'];
const SCHEME = 'k8s.io/apimachinery/pkg/apis/meta/internalversion/scheme/register.go:27';

/**
 * Reads the options of a DELETE from the body, or from the query if there is no body. Throws 400
 * and 422.
 */
export async function readDeleteOptions(request: ApiRequest): Promise<DeleteOptions> {
  const { body, query } = request;
  const isEmpty = body === undefined || (Buffer.isBuffer(body) && body.length === 0);
  return parseDeleteOptions(isEmpty ? queryOptions(query) : checkBody(await readOptions(request)));
}

async function readOptions(request: ApiRequest): Promise<Json> {
  try {
    const { value } = await parseBody(request, { apiVersion: 'v1', kind: 'DeleteOptions' });
    const fault = typeMetaError(value);
    if (fault) throw fault;
    return value;
  } catch (error) {
    if (error instanceof BodySyntaxError) throw badRequest(error.explanation);
    if (error instanceof BodyContentError) throw badRequest(error.message);
    throw error;
  }
}

/**
 * Normalizes a grace period: a negative value becomes 1. A very large value stays a bigint,
 * although the return type is number (exact-json.ts).
 */
const secondsOf = (grace: number | bigint) => (grace < 0 ? 1 : grace) as number;

const asText = (value: Json) => (typeof value === 'string' ? value : jsonText(value));

/** Reads options that are a JSON value already. Throws 422. */
export function parseDeleteOptions(raw: JsonObject): DeleteOptions {
  const dryRun = Array.isArray(raw.dryRun) ? raw.dryRun.map(asText) : [];
  const { orphanDependents, propagationPolicy } = raw;
  const causes: StatusCause[] = [...checkDryRun(dryRun)];
  const path = fieldPath('propagationPolicy');
  if (typeof orphanDependents === 'boolean' && typeof propagationPolicy === 'string') {
    const why = 'orphanDependents and deletionPropagation cannot be both set';
    causes.unshift(invalidValue(path, propagationPolicy, why));
  }
  if (typeof propagationPolicy === 'string' && !POLICIES.includes(propagationPolicy)) {
    causes.unshift(notSupported(path, propagationPolicy, [...POLICIES, 'nil']));
  }
  if (causes.length > 0) throw invalidOptions('DeleteOptions', causes);
  const grace = raw.gracePeriodSeconds;
  const preconditions = isJsonObject(raw.preconditions) ? raw.preconditions : {};
  return {
    dryRun: dryRun.length > 0,
    gracePeriodSeconds: isNumber(grace) ? secondsOf(grace) : undefined,
    preconditions: {
      uid: stringOrUndefined(preconditions.uid),
      resourceVersion: stringOrUndefined(preconditions.resourceVersion),
    },
    propagationPolicy: propagationPolicy as PropagationPolicy | undefined,
    orphanDependents: typeof orphanDependents === 'boolean' ? orphanDependents : undefined,
  };
}

/**
 * The kinds that have their own check of deletion preconditions, which runs before the object is
 * marked as terminating.
 */
const SELF_CHECKED: readonly ResourceDefinition[] = [namespaces, customResourceDefinitions];

/** API-903: throws 409 if the object does not match the preconditions. */
export function checkDeletePreconditions(
  preconditions: Preconditions,
  object: KubernetesObject,
): void {
  const { uid, resourceVersion } = preconditions;
  const { apiVersion, kind, metadata } = object;
  const own = SELF_CHECKED.find(
    (definition) => definition.kind === kind && groupVersion(definition) === apiVersion,
  );
  if (own) return checkOwn(preconditions, own, object);
  const slash = apiVersion.indexOf('/');
  const resource = { group: slash < 0 ? '' : apiVersion.slice(0, slash), resource: kind };
  const name = metadata.name ?? '';
  if (uid !== undefined && uid !== metadata.uid) {
    const why =
      `the UID in the precondition (${uid}) does not match the UID in record ` +
      `(${metadata.uid ?? ''}). The object might have been deleted and then recreated`;
    throw conflict(resource, name, why);
  }
  if (resourceVersion !== undefined && resourceVersion !== metadata.resourceVersion) {
    const why =
      `the ResourceVersion in the precondition (${resourceVersion}) does not match the ` +
      `ResourceVersion in record (${metadata.resourceVersion ?? ''}). ` +
      'The object might have been modified';
    throw conflict(resource, name, why);
  }
}

function checkOwn(
  { uid, resourceVersion }: Preconditions,
  resource: ResourceDefinition,
  { metadata }: KubernetesObject,
): void {
  const conflictOf = (name: string, wanted: string, own = '') => {
    const why = `${name} in precondition: ${wanted}, ${name} in object meta: ${own}`;
    return conflict(resource, metadata.name ?? '', `Precondition failed: ${why}`);
  };
  if (uid !== undefined && uid !== metadata.uid) throw conflictOf('UID', uid, metadata.uid);
  if (resourceVersion !== undefined && resourceVersion !== metadata.resourceVersion) {
    throw conflictOf('ResourceVersion', resourceVersion, metadata.resourceVersion);
  }
}

function checkBody(value: Json): JsonObject {
  const json = value ?? {};
  if (!isJsonObject(json)) throw badRequest(notAnObjectError(json).explanation);
  checkKind(json);
  try {
    decodeObject(json, { type: 'DeleteOptions' });
  } catch (error) {
    throw error instanceof DecodeError ? badRequest(error.message) : error;
  }
  return json;
}

function checkKind({ kind, apiVersion }: JsonObject): void {
  if (typeof kind === 'string' && kind !== '' && kind !== 'DeleteOptions') {
    const version = typeof apiVersion === 'string' && apiVersion !== '' ? apiVersion : 'v1';
    throw badRequest(notRegisteredMessage({ apiVersion: version, kind }, SCHEME));
  }
}

function queryOptions(query: URLSearchParams): JsonObject {
  const options: JsonObject = {};
  const grace = query.get('gracePeriodSeconds');
  if (parseInteger(grace) !== undefined) options.gracePeriodSeconds = integerOf(grace ?? '');
  const policy = query.get('propagationPolicy');
  if (policy !== null) options.propagationPolicy = policy;
  const orphan = query.get('orphanDependents');
  if (orphan !== null) options.orphanDependents = isQueryParameterTrue(orphan);
  if (query.has('dryRun')) options.dryRun = query.getAll('dryRun');
  const uid = query.get('uid');
  const resourceVersion = query.get('resourceVersion');
  options.preconditions = {
    ...(uid ? { uid } : {}),
    ...(resourceVersion ? { resourceVersion } : {}),
  };
  return options;
}
