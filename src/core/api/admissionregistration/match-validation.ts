// Validates the resource rules, selectors and match conditions of webhooks and policies.
import { isBlank, type Causes } from '../core/field-rules.ts';
import type {
  MatchCondition,
  MatchResources,
  NamedRuleWithOperations,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  duplicate,
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  tooMany,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validateLabelSelector } from '../meta/labels.ts';
import { validatePathSegmentName, validateQualifiedName } from '../meta/names.ts';

const OPERATIONS = ['*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE'];
const MUTATED = ['*', 'CONNECT', 'CREATE', 'UPDATE'];
const SCOPES = ['*', 'Cluster', 'Namespaced'];
const MATCH_POLICIES = ['Equivalent', 'Exact'];
const FAILURE_POLICIES = ['Fail', 'Ignore'];
const CONDITIONS_MAX = 64;

/** Checks one rule. */
export function validateRule(rule: NamedRuleWithOperations, path: FieldPath): Causes {
  const { operations = [], scope } = rule;
  const at = path.child('operations');
  const causes: StatusCause[] = [];
  addAll(causes, validateNames(operations, at, 'operations'));
  for (const [index, operation] of operations.entries()) {
    if (OPERATIONS.includes(operation)) continue;
    causes.push(notSupported(at.index(index), operation, OPERATIONS));
  }
  addAll(causes, validateNames(rule.apiGroups, path.child('apiGroups'), 'API groups'));
  addAll(causes, validateNames(rule.apiVersions, path.child('apiVersions'), 'API versions'));
  for (const [index, version] of (rule.apiVersions ?? []).entries()) {
    if (version === '') causes.push(required(path.child('apiVersions').index(index)));
  }
  addAll(causes, validateResources(rule.resources ?? [], path.child('resources')));
  if (scope !== undefined && !SCOPES.includes(scope)) {
    causes.push(notSupported(path.child('scope'), scope, SCOPES));
  }
  return causes;
}

function validateNames(
  names: readonly string[] | undefined,
  path: FieldPath,
  what: string,
): Causes {
  if (names === undefined || names.length === 0) return [required(path)];
  if (names.length > 1 && names.includes('*'))
    return [invalidValue(path, names, `if '*' is present, must not specify other ${what}`)];
  return [];
}

function validateResources(resources: readonly string[], path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (resources.length === 0) causes.push(required(path));
  const wholly = new Set<string>();
  const everywhere = new Set<string>();
  let plain = false;
  for (const [index, resource] of resources.entries()) {
    const at = path.index(index);
    const slash = resource.indexOf('/');
    if (resource === '') causes.push(required(at));
    // As upstream, only the last resource without a subresource determines `plain`.
    else if (slash < 0) plain = resource !== '*';
    if (slash < 0) continue;
    const main = resource.slice(0, slash);
    const part = resource.slice(slash + 1);
    const rest = `is present, must not specify ${resource}`;
    if (wholly.has(main)) causes.push(invalidValue(at, resource, `if '${main}/*' ${rest}`));
    if (everywhere.has(part)) causes.push(invalidValue(at, resource, `if '*/${part}' ${rest}`));
    if (part === '*') wholly.add(main);
    if (main === '*') everywhere.add(part);
  }
  if (resources.length > 1 && resources.includes('*/*')) {
    const message = "if '*/*' is present, must not specify other resources";
    causes.push(invalidValue(path, resources, message));
  }
  if (resources.includes('*') && plain) {
    const message = "if '*' is present, must not specify other resources without subresources";
    causes.push(invalidValue(path, resources, message));
  }
  return causes;
}

/** Validates `failurePolicy` and `matchPolicy`, if they are set. */
export function validateFailureAndMatchPolicy(
  { failurePolicy, matchPolicy }: { failurePolicy?: string; matchPolicy?: string },
  path: FieldPath,
): Causes {
  const causes: StatusCause[] = [];
  if (failurePolicy !== undefined && !FAILURE_POLICIES.includes(failurePolicy)) {
    causes.push(notSupported(path.child('failurePolicy'), failurePolicy, FAILURE_POLICIES));
  }
  if (matchPolicy !== undefined && !MATCH_POLICIES.includes(matchPolicy)) {
    causes.push(notSupported(path.child('matchPolicy'), matchPolicy, MATCH_POLICIES));
  }
  return causes;
}

/** Checks what a policy or a binding matches. */
export function validateMatchResources(match: MatchResources | undefined, path: FieldPath): Causes {
  if (!match) return [];
  const { matchPolicy, namespaceSelector, objectSelector } = match;
  const causes: StatusCause[] = [];
  addAll(
    causes,
    validateFailureAndMatchPolicy(matchPolicy === undefined ? {} : { matchPolicy }, path),
  );
  addAll(causes, validateLabelSelector(namespaceSelector, path.child('namespaceSelector')));
  addAll(causes, validateLabelSelector(objectSelector, path.child('objectSelector')));
  for (const list of ['resourceRules', 'excludeResourceRules'] as const) {
    for (const [index, rule] of (match[list] ?? []).entries()) {
      const at = path.child(list).index(index);
      addAll(causes, validateResourceNames(rule.resourceNames ?? [], at.child('resourceNames')));
      addAll(causes, validateRule(rule, at));
    }
  }
  return causes;
}

function validateResourceNames(names: readonly string[], path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const [index, name] of names.entries()) {
    addAll(causes, invalidForEach(path.index(index), name, validatePathSegmentName(name)));
    if (names.indexOf(name) < index) causes.push(duplicate(path.index(index), name));
  }
  return causes;
}

/** A mutation cannot match DELETE. As upstream, the error does not name the rule. */
export function validateMutatedOperations(
  match: MatchResources | undefined,
  path: FieldPath,
): Causes {
  const operations = (match?.resourceRules ?? []).flatMap((rule) => rule.operations ?? []);
  const causes: StatusCause[] = [];
  for (const operation of operations) {
    if (MUTATED.includes(operation)) continue;
    causes.push(notSupported(path.child('resourceRules', 'operations'), operation, MUTATED));
  }
  return causes;
}

/** Validates match conditions, except for their expressions, which admission compiles. */
export function validateMatchConditions(
  conditions: readonly MatchCondition[] | undefined,
  path: FieldPath,
): Causes {
  if (!conditions) return [];
  const causes: StatusCause[] = [];
  if (conditions.length > CONDITIONS_MAX) {
    causes.push(tooMany(path, conditions.length, CONDITIONS_MAX));
  }
  const names = new Set<string>();
  for (const [index, { name, expression }] of conditions.entries()) {
    const at = path.index(index);
    if (isBlank(expression?.trim())) causes.push(required(at.child('expression')));
    if (isBlank(name)) causes.push(required(at.child('name')));
    else addAll(causes, invalidForEach(at.child('name'), name, validateQualifiedName(name)));
    if (!isBlank(name) && names.has(name)) causes.push(duplicate(at.child('name'), name));
    names.add(name);
  }
  return causes;
}
