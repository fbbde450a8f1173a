// The API server's rules for resource quotas.
import { defineKind } from '../define-kind.ts';
import type {
  ResourceQuota,
  ResourceQuotaSpec,
  ScopeSelector,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { fieldPath, invalidValue, required, type FieldPath } from '../meta/field-errors.ts';
import { requiredText, sortedEntries, type Causes } from './field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from './object-meta-validation.ts';
import { isHugePages } from './resource-list.ts';
import { validateQuantity, validateResourceName } from './resource-validation.ts';

const SPEC = fieldPath('spec');
const SCOPES = [
  'Terminating',
  'NotTerminating',
  'BestEffort',
  'NotBestEffort',
  'PriorityClass',
  'CrossNamespacePodAffinity',
  'VolumeAttributesClass',
];
const CONFLICTS = [
  ['BestEffort', 'NotBestEffort'],
  ['Terminating', 'NotTerminating'],
] as const;
const STANDARD = new Set(
  (
    'cpu memory ephemeral-storage pods services configmaps secrets resourcequotas ' +
    'requests.cpu requests.memory requests.storage requests.ephemeral-storage ' +
    'limits.cpu limits.memory limits.ephemeral-storage persistentvolumeclaims ' +
    'replicationcontrollers services.nodeports services.loadbalancers'
  ).split(' '),
);

export const resourceQuotaRules = defineKind<ResourceQuota>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: true,
  validate({ metadata, spec = {} }) {
    return [
      ...validateMetadata(metadata, { namespaced: true, nameRule: subdomainName }),
      ...validateSpec(spec),
    ];
  },
  validateUpdate({ metadata, spec = {} }, old) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadataUpdate(metadata, old.metadata));
    addAll(causes, validateSpec(spec));
    const before = new Set(old.spec?.scopes);
    const now = new Set(spec.scopes);
    if (before.size !== now.size || [...now].some((scope) => !before.has(scope))) {
      causes.push(invalidValue(SPEC.child('scopes'), spec.scopes ?? null, 'field is immutable'));
    }
    return causes;
  },
  validateStatusUpdate({ metadata, status = {} }, old) {
    return [
      ...validateMetadataUpdate(metadata, old.metadata),
      ...requiredText(metadata.resourceVersion, fieldPath('resourceVersion')),
      ...validateAmounts(status.hard, fieldPath('status', 'hard')),
      ...validateAmounts(status.used, fieldPath('status', 'used')),
    ];
  },
});

function validateSpec(spec: ResourceQuotaSpec): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateAmounts(spec.hard, SPEC.child('hard')));
  const { scopes = [] } = spec;
  const path = SPEC.child('scopes');
  for (const scope of scopes) {
    if (!SCOPES.includes(scope)) causes.push(invalidValue(path, scopes, 'unsupported scope'));
    for (const [name] of sortedEntries(spec.hard)) {
      if (!isStandard(name) || scopeCovers(scope, name)) continue;
      causes.push(invalidValue(path, scopes, 'unsupported scope applied to resource'));
    }
  }
  addAll(causes, validateConflicts(scopes, scopes));
  if (spec.scopeSelector) addAll(causes, validateScopeSelector(spec, spec.scopeSelector));
  return causes;
}

/** Upstream shows `spec.scopes` even for a conflict in `scopeSelector`. */
function validateConflicts(
  scopes: readonly string[],
  shown: readonly string[],
  path = SPEC.child('scopes'),
): Causes {
  const causes: StatusCause[] = [];
  for (const pair of CONFLICTS) {
    if (pair.every((scope) => scopes.includes(scope))) {
      causes.push(invalidValue(path, shown, 'conflicting scopes'));
    }
  }
  return causes;
}

function validateScopeSelector(spec: ResourceQuotaSpec, selector: ScopeSelector): Causes {
  // Upstream reports the errors of all expressions at the path of the list, without an index.
  const path = SPEC.child('scopeSelector', 'matchExpressions');
  const expressions = selector.matchExpressions ?? [];
  const causes: StatusCause[] = [];
  for (const expression of expressions) {
    const { scopeName, operator, values = [] } = expression;
    if (!SCOPES.includes(scopeName)) {
      causes.push(invalidValue(path.child('scopeName'), scopeName, 'unsupported scope'));
    }
    for (const [name] of sortedEntries(spec.hard)) {
      if (!isStandard(name) || scopeCovers(scopeName, name)) continue;
      causes.push(
        invalidValue(path, internalSelector(selector), 'unsupported scope applied to resource'),
      );
    }
    addAll(causes, validateOperator({ scopeName, operator, values }, path));
  }
  const scopes = expressions.map(({ scopeName }) => scopeName);
  addAll(causes, validateConflicts(scopes, spec.scopes ?? [], path));
  return causes;
}

/** Converts a scope selector to upstream's internal Go form, which error messages print. */
function internalSelector({ matchExpressions }: ScopeSelector): object {
  const list = matchExpressions?.map(({ scopeName, operator, values }) => ({
    ScopeName: scopeName,
    Operator: operator,
    Values: values ?? null,
  }));
  return { MatchExpressions: list ?? null };
}

const ONLY_EXISTS =
  "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, " +
  'ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, ' +
  'ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity';

interface ScopeExpression {
  readonly scopeName: string;
  readonly operator: string;
  readonly values: readonly string[];
}

function validateOperator(expression: ScopeExpression, path: FieldPath): Causes {
  const { scopeName, operator, values } = expression;
  const valued = scopeName === 'PriorityClass' || scopeName === 'VolumeAttributesClass';
  const causes: StatusCause[] = [];
  if (SCOPES.includes(scopeName) && !valued && operator !== 'Exists') {
    causes.push(invalidValue(path.child('operator'), operator, ONLY_EXISTS));
  }
  if (operator === 'In' || operator === 'NotIn') {
    if (values.length > 0) return causes;
    const message =
      "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector";
    causes.push(required(path.child('values'), message));
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    const message =
      "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector";
    if (values.length > 0) causes.push(invalidValue(path.child('values'), values, message));
  } else
    causes.push(invalidValue(path.child('operator'), operator, 'not a valid selector operator'));
  return causes;
}

function validateAmounts(amounts: Record<string, string> | undefined, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const [name, amount] of sortedEntries(amounts)) {
    const at = path.key(name);
    addAll(causes, validateResourceName(name, at));
    if (!name.includes('/') && !isStandard(name)) {
      causes.push(invalidValue(at, name, 'must be a standard resource for quota'));
    }
    addAll(causes, validateQuantity(name, amount, at));
  }
  return causes;
}

function isStandard(name: string): boolean {
  return STANDARD.has(name) || isHugePages(name) || name.startsWith('requests.hugepages-');
}

/**
 * True if a quota with this scope may limit the resource `name`. Most scopes select pods, so they
 * allow only pod resources.
 */
function scopeCovers(scope: string, name: string): boolean {
  if (scope === 'BestEffort') return name === 'pods';
  if (scope === 'VolumeAttributesClass') {
    return name === 'persistentvolumeclaims' || name === 'requests.storage';
  }
  if (!SCOPES.includes(scope)) return true;
  return /^(pods|cpu|memory|(requests|limits)\.(cpu|memory))$/.test(name);
}
