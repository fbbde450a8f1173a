// Kubernetes stores the `data` of a ControllerRevision as the bytes that it was sent, encodes it
// again on every patch, and refuses the patch if the bytes differ (API-927). Objects are stored
// decoded here, so an annotation records that the data was not sent in Go's encoding.
import type { ControllerRevision, StatusCause } from '../../../core/api/generated/types.ts';
import { canonicalJson, orderedGoJson } from '../../../core/api/meta/canonical-json.ts';
import { fieldPath, invalidValue } from '../../../core/api/meta/field-errors.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { ApiRequest } from '../api-request.ts';

const ENCODING = 'ordinal.dev/data-encoding';

/**
 * How the sent JSON differs from Go's encoding: `unsorted` only in the order of keys, `other` in
 * escapes or white space, and undefined not at all.
 */
type Encoding = 'unsorted' | 'other' | undefined;

/** These patch types preserve the order of keys. The other types sort the keys. */
const KEEP_ORDER = ['application/merge-patch+json', 'application/json-patch+json'];

/**
 * Sets the annotation, which clients cannot change. Returns the causes if the write must be
 * refused.
 */
export function checkRevisionBytes(
  object: KubernetesObject,
  old: KubernetesObject | undefined,
  request: ApiRequest,
): StatusCause[] {
  const { data } = object as ControllerRevision;
  const encoding = old ? old.metadata.annotations?.[ENCODING] : encodingOf(data, request);
  const { [ENCODING]: given, ...others } = object.metadata.annotations ?? {};
  if (encoding) object.metadata.annotations = { ...others, [ENCODING]: encoding };
  else if (given !== undefined) object.metadata.annotations = others;
  if (!old || !encoding) return [];

  const keepsBytes =
    request.method === 'PATCH'
      ? encoding === 'unsorted' && KEEP_ORDER.includes(request.contentType)
      : (jsonOf(request) === undefined ? 'unsorted' : encodingOf(data, request)) === encoding;
  return keepsBytes ? [] : [invalidValue(fieldPath('data'), data, 'field is immutable')];
}

function encodingOf(data: unknown, request: ApiRequest): Encoding {
  const text = jsonOf(request);
  if (text === undefined || text.includes(canonicalJson(data))) return undefined;
  return text.includes(orderedGoJson(data)) ? 'unsorted' : 'other';
}

function jsonOf({ body, contentType }: ApiRequest): string | undefined {
  const isJson = contentType === '' || contentType === 'application/json';
  return isJson && Buffer.isBuffer(body) ? body.toString() : undefined;
}
