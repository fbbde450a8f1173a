// GET of one object.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { badRequest, statusError } from '../../../core/api/meta/status-error.ts';
import type { ObjectResponse, StoredObject } from '../api-request.ts';
import { requireObject, type ObjectTarget } from '../registry/object-store.ts';
import { isQueryParameterTrue } from '../request-info.ts';
import type { HandlerContext, ResourceRequest } from './handler-context.ts';
import {
  invalidResourceVersionMessage,
  parseResourceVersion,
  tooLargeResourceVersion,
} from './list-options.ts';

/** The object a request names. */
export function targetOf({ resource, info }: ResourceRequest): ObjectTarget {
  return { resource, namespace: info.namespace, name: info.name };
}

/**
 * API-310, API-503: throws 404 for a missing object, and 504 for a resourceVersion that the store
 * has not reached.
 */
export function handleGet(context: HandlerContext, target: ResourceRequest): ObjectResponse {
  return objectResponse(target, getRequestedObject(context, target));
}

const NO_EXPORT = 'the export parameter, deprecated since v1.14, is no longer supported';

/** The object, not older than the request's resourceVersion. Throws 404, 400, 500, 504. */
export function getRequestedObject<T extends KubernetesObject>(
  { store }: HandlerContext,
  target: ResourceRequest,
): StoredObject<T> {
  const { query } = target.request;
  if (isQueryParameterTrue(query.get('export'))) throw badRequest(NO_EXPORT);
  const text = query.get('resourceVersion') ?? '';
  const asked = parseResourceVersion(text);
  // As upstream, this is a 500 and not a 400, because its storage layer parses the number.
  if (asked === undefined) throw statusError('', invalidResourceVersionMessage(text));
  if (asked > store.revision) throw tooLargeResourceVersion(asked, store.revision);
  return requireObject<T>(store, targetOf(target));
}

/** A reply with one object, code 200 and no warnings unless given. */
export function objectResponse(
  { resource, info }: ResourceRequest,
  stored: StoredObject,
  { code = 200, warnings = [] }: { code?: number; warnings?: readonly string[] } = {},
): ObjectResponse {
  return { kind: 'object', code, resource, subresource: info.subresource, stored, warnings };
}
