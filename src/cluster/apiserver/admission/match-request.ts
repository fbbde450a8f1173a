// Matches a request against the rules and selectors of a webhook or a policy.
import type {
  LabelSelector,
  MatchResources,
  NamedRuleWithOperations,
  Namespace,
} from '../../../core/api/generated/types.ts';
import { matches, selectorFromObject, selectsEverything } from '../../../core/api/meta/labels.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { notFound } from '../../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { namespaces } from '../../../core/api/resources.ts';
import { getObject } from '../registry/object-store.ts';
import type { AdmissionRequest } from './admission-request.ts';
import { thenMaybeAsync } from './maybe-async.ts';
import {
  equivalentApiVersions,
  requestedApiVersion,
  type ConvertibleApiVersion,
} from './object-forms.ts';

/** The attributes of a request that rules are matched against and that AdmissionReviews report. */
export interface MatchAttributes {
  readonly operation: string;
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly subresource: string;
  /** The object's namespace. For a Namespace object, this is the object's own name. */
  readonly namespace: string;
  readonly name: string;
}

const CONFIGURATION = 'admissionregistration.k8s.io';

/** A request in the API version that matched. */
export interface MatchedRequest {
  readonly form: ConvertibleApiVersion;
  readonly subject: MatchAttributes;
}

/**
 * A matched request with its objects converted to the API version that matched, as a webhook or a
 * CEL expression receives them.
 */
export interface ConvertedRequest extends MatchedRequest {
  /** Undefined for a deletion. */
  readonly object: KubernetesObject | undefined;
  readonly oldObject: KubernetesObject | undefined;
}

/**
 * Matches a request against rules and selectors, in its own API version or an equivalent one. An
 * empty rule list matches everything. Throws 404 if the namespace is missing.
 */
export function matchRequest(
  match: MatchResources,
  request: AdmissionRequest,
): MatchedRequest | undefined {
  const own = requestedApiVersion(request);
  const others = match.matchPolicy === 'Exact' ? [] : equivalentApiVersions(request);
  const forms = [own, ...others];
  const { resourceRules = [], excludeResourceRules = [] } = match;
  const subjects = forms.map((form) => ({ form, subject: subjectOf(request, form.resource) }));
  const isIn = (rules: readonly NamedRuleWithOperations[]) => (matched: MatchedRequest) =>
    rules.some((rule) => matchesRule(rule, matched.subject));
  const matched = resourceRules.length === 0 ? subjects[0] : subjects.find(isIn(resourceRules));
  if (!matched || subjects.some(isIn(excludeResourceRules))) return undefined;
  if (!matchesObject(match.objectSelector, request)) return undefined;
  return matchesNamespace(match.namespaceSelector, request) ? matched : undefined;
}

/** Returns a promise only if it calls a conversion webhook. Throws 500 if that fails. */
export function convertMatchedRequest(
  { operation, object, old }: AdmissionRequest,
  { form, subject }: MatchedRequest,
): ConvertedRequest | Promise<ConvertedRequest> {
  const isDeletion = operation === 'delete';
  const before = isDeletion ? object : old;
  return thenMaybeAsync(isDeletion ? undefined : form.to(object), (converted) =>
    thenMaybeAsync(before && form.to(before), (oldObject) => ({
      form,
      subject,
      object: converted,
      oldObject,
    })),
  );
}

/**
 * Admission configuration is exempt, because a broken webhook could otherwise block its own repair.
 */
export function isExemptFromAdmission({ target }: AdmissionRequest): boolean {
  return target.resource.group === CONFIGURATION;
}

/** The request's attributes, in the version of `resource`. */
function subjectOf(
  { target, operation, object }: AdmissionRequest,
  { group, version, resource }: ResourceDefinition,
): MatchAttributes {
  const { info } = target;
  const name = info.name === '' ? (object.metadata?.name ?? '') : info.name;
  return {
    operation: operation.toUpperCase(),
    group,
    version,
    resource,
    name,
    subresource: info.subresource,
    namespace: target.resource === namespaces ? name : info.namespace,
  };
}

/** True when a rule matches the operation, group, version, resource and scope of the subject. */
function matchesRule(rule: NamedRuleWithOperations, subject: MatchAttributes): boolean {
  const { operations = [], apiGroups = [], apiVersions = [], scope = '*' } = rule;
  const { resourceNames = [] } = rule;
  const isNamespaced = subject.namespace !== '' && !isNamespaceObject(subject);
  return (
    includes(operations, subject.operation) &&
    includes(apiGroups, subject.group) &&
    includes(apiVersions, subject.version) &&
    (resourceNames.length === 0 || resourceNames.includes(subject.name)) &&
    (scope === '*' || (scope === 'Namespaced') === isNamespaced) &&
    (rule.resources ?? []).some((resource) => matchesResource(resource, subject))
  );
}

function includes(values: readonly string[], value: string): boolean {
  return values.includes('*') || values.includes(value);
}

// Matches a rule's resource pattern, such as `pods`, `pods/status`, `pods/*`, `*`, `*/scale` or
// `*/*`.
function matchesResource(text: string, { resource, subresource }: MatchAttributes): boolean {
  const slash = text.indexOf('/');
  const name = slash < 0 ? text : text.slice(0, slash);
  const part = slash < 0 ? '' : text.slice(slash + 1);
  return (name === '*' || name === resource) && (part === '*' || part === subresource);
}

function isNamespaceObject({ group, resource }: MatchAttributes): boolean {
  return group === '' && resource === 'namespaces';
}

/** True if the selector matches the new or the old object. */
function matchesObject(
  selector: LabelSelector | undefined,
  { object, old }: AdmissionRequest,
): boolean {
  const wanted = selectorFromObject(selector ?? {});
  return (
    selectsEverything(wanted) ||
    matches(wanted, object.metadata?.labels) ||
    (old !== undefined && matches(wanted, old.metadata.labels))
  );
}

/**
 * True if the selector matches the labels of the object's namespace, or if the object has no
 * namespace. Throws 404 if the namespace is missing.
 */
function matchesNamespace(selector: LabelSelector | undefined, request: AdmissionRequest): boolean {
  const wanted = selectorFromObject(selector ?? {});
  if (selectsEverything(wanted)) return true;
  const { target, object, context } = request;
  const { resource, info } = target;
  if (resource === namespaces && info.subresource === '') {
    return matches(wanted, object.metadata.labels);
  }
  const name = resource === namespaces ? info.name : info.namespace;
  if (name === '') return true;
  const place = { resource: namespaces, namespace: '', name };
  const found = getObject<Namespace>(context.store, place);
  if (!found) throw notFound(namespaces, name);
  return matches(wanted, found.object.metadata.labels);
}
