// The authorization attributes of a request, and the text of a refusal (API-317).
import { parseFieldSelector, requiredFieldValue } from '../../../core/api/meta/field-selector.ts';
import { validatePathSegmentName } from '../../../core/api/meta/names.ts';
import { forbidden, statusError, type StatusError } from '../../../core/api/meta/status-error.ts';
import type { ResourceAction } from '../../../core/api/rbac/policy-rule.ts';
import type { UserInfo } from '../api-request.ts';
import { firstSegment, type RequestInfo } from '../request-info.ts';

/** An action on a resource. This includes virtual verbs such as `bind`. */
export interface ResourceAttributes extends ResourceAction {
  /** The empty string for cluster-scoped objects and for all namespaces. */
  readonly namespace: string;
  /** The field selector of a list or watch. Only the permissions of kubelets depend on it. */
  readonly fieldSelector?: string;
}

/** An action on a non-resource URL. The verb is the lower-case HTTP method. */
export interface PathAttributes {
  readonly verb: string;
  readonly path: string;
}

export type Attributes = ResourceAttributes | PathAttributes;

const SELECTING_VERBS: readonly string[] = ['list', 'watch'];

/**
 * The authorization attributes of a resource request. A Namespace object counts as being in its own
 * namespace, so that Roles apply. A list or watch that selects one name counts as a request for
 * that object, so that resourceNames apply.
 */
export function requestAttributes(info: RequestInfo, query: URLSearchParams): ResourceAttributes {
  const { verb, group, resource } = info;
  const isNamespace = group === '' && resource === 'namespaces' && info.name !== '';
  const fieldSelector = query.get('fieldSelector');
  const attributes = {
    verb,
    group,
    resource,
    subresource: firstSegment(info.subresource),
    namespace: isNamespace ? info.name : info.namespace,
    name: info.name === '' ? selectedName(verb, fieldSelector) : info.name,
  };
  return fieldSelector === null ? attributes : { ...attributes, fieldSelector };
}

function selectedName(verb: string, fieldSelector: string | null): string {
  if (fieldSelector === null || !SELECTING_VERBS.includes(verb)) return '';
  try {
    const name = requiredFieldValue(parseFieldSelector(fieldSelector), 'metadata.name') ?? '';
    return validatePathSegmentName(name).length === 0 ? name : '';
  } catch {
    return ''; // an invalid selector is rejected after authorization
  }
}

/** The 403 for a denied request, with the authorizer's `reason`. */
export function forbiddenError(user: UserInfo, attributes: Attributes, reason = ''): StatusError {
  const because = reason === '' ? '' : `: ${reason}`;
  const who = `User "${user.name}" cannot ${attributes.verb}`;
  if ('path' in attributes) {
    const message = `forbidden: ${who} path "${attributes.path}"${because}`;
    return statusError('Forbidden', message, { details: {} });
  }
  const { group, resource, subresource, namespace, name } = attributes;
  const what = subresource === '' ? resource : `${resource}/${subresource}`;
  const where = namespace === '' ? 'at the cluster scope' : `in the namespace "${namespace}"`;
  const why = `${who} resource "${what}" in API group "${group}" ${where}${because}`;
  return forbidden({ group, resource }, name, why);
}
