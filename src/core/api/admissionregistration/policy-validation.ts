// Validates admission policies and their bindings. Admission compiles their expressions.
import { isBlank, qualifiedName, type Causes } from '../core/field-rules.ts';
import type {
  AuditAnnotation,
  MutatingAdmissionPolicySpec,
  Mutation,
  ParamKind,
  ParamRef,
  Validation,
  ValidatingAdmissionPolicySpec,
  Variable,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  duplicate,
  fieldPath,
  forbidden,
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validateLabelSelector } from '../meta/labels.ts';
import {
  validateDns1035Label,
  validateDns1123Subdomain,
  validatePathSegmentName,
} from '../meta/names.ts';
import {
  validateMatchConditions,
  validateMatchResources,
  validateMutatedOperations,
  validateFailureAndMatchPolicy,
} from './match-validation.ts';

const SPEC = fieldPath('spec');
const REASONS = ['Forbidden', 'Invalid', 'RequestEntityTooLarge'];
const ACTIONS = ['Audit', 'Deny', 'Warn'];
const NOT_FOUND_ACTIONS = ['Deny', 'Allow'];
const REINVOCATIONS = ['IfNeeded', 'Never'];
const ANNOTATIONS_MAX = 20;
const ANNOTATION_BYTES_MAX = 5 * 1024;
const NOT_EMPTY = 'must be non-empty if specified';
const RESERVED = new Set(
  (
    'true false null in as break const continue else for function if import let loop package ' +
    'namespace return var void while'
  ).split(' '),
);

type Spec = Partial<ValidatingAdmissionPolicySpec> | Partial<MutatingAdmissionPolicySpec>;

/** Validates the fields that validating and mutating policies share. */
function validateCommon(spec: Spec, mutating: boolean): Causes {
  const { failurePolicy, matchConstraints: match, paramKind, variables = [] } = spec;
  const causes: StatusCause[] = [];
  addAll(
    causes,
    validateFailureAndMatchPolicy(failurePolicy === undefined ? {} : { failurePolicy }, SPEC),
  );
  if (paramKind) addAll(causes, validateParamKind(paramKind, SPEC.child('paramKind')));
  const matchPath = SPEC.child('matchConstraints');
  if (match === undefined) causes.push(required(matchPath));
  else {
    addAll(causes, validateMatchResources(match, matchPath));
    const rules = match.resourceRules ?? [];
    if (rules.length === 0) causes.push(required(matchPath.child('resourceRules')));
    if (mutating) addAll(causes, validateMutatedOperations(match, matchPath));
  }
  addAll(causes, validateMatchConditions(spec.matchConditions, SPEC.child('matchConditions')));
  for (const [index, variable] of variables.entries()) {
    addAll(causes, validateVariable(variable, SPEC.child('variables').index(index)));
  }
  return causes;
}

export function validateValidatingPolicy(
  spec: Partial<ValidatingAdmissionPolicySpec>,
  name: string,
): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateCommon(spec, false));
  const { validations = [], auditAnnotations = [] } = spec;
  const annotationsPath = SPEC.child('auditAnnotations');
  if (validations.length === 0 && auditAnnotations.length === 0) {
    const message = 'validations or auditAnnotations must contain at least one item';
    causes.push(required(SPEC.child('validations'), message));
    causes.push(required(annotationsPath, message));
    return causes;
  }
  for (const [index, validation] of validations.entries()) {
    addAll(causes, validateValidation(validation, SPEC.child('validations').index(index)));
  }
  if (auditAnnotations.length > ANNOTATIONS_MAX) {
    const message = `must not have more than ${ANNOTATIONS_MAX} auditAnnotations`;
    causes.push(invalidValue(annotationsPath, auditAnnotations, message));
  }
  const keys = new Set<string>();
  for (const [index, annotation] of auditAnnotations.entries()) {
    const path = annotationsPath.index(index);
    addAll(causes, validateAnnotation(annotation, path, name));
    if (keys.has(annotation.key)) causes.push(duplicate(path.child('key'), annotation.key));
    keys.add(annotation.key);
  }
  return causes;
}

export function validateMutatingPolicy(spec: Partial<MutatingAdmissionPolicySpec>): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateCommon(spec, true));
  const { mutations = [], reinvocationPolicy: policy = '' } = spec;
  const path = SPEC.child('mutations');
  if (mutations.length === 0)
    causes.push(required(path, 'mutations must contain at least one item'));
  for (const [index, mutation] of mutations.entries()) {
    addAll(causes, validateMutation(mutation, path.index(index)));
  }
  const policyPath = SPEC.child('reinvocationPolicy');
  if (policy === '') causes.push(required(policyPath));
  else if (!REINVOCATIONS.includes(policy))
    causes.push(notSupported(policyPath, policy, REINVOCATIONS));
  return causes;
}

function validateParamKind({ apiVersion, kind }: Partial<ParamKind>, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (isBlank(apiVersion)) causes.push(required(path.child('apiVersion')));
  else addAll(causes, validateGroupVersion(apiVersion, path.child('apiVersion')));
  if (isBlank(kind)) {
    causes.push(required(path.child('kind')));
    return causes;
  }
  const messages = validateDns1035Label(kind.toLowerCase());
  if (messages.length === 0) return causes;
  const intro = 'may have mixed case, but should otherwise match: ';
  causes.push(invalidValue(path.child('kind'), kind, intro + messages.join(',')));
  return causes;
}

function validateGroupVersion(apiVersion: string, path: FieldPath): Causes {
  const parts = apiVersion === '/' ? [''] : apiVersion.split('/');
  const causes: StatusCause[] = [];
  if (parts.length > 2) {
    causes.push(invalidValue(path, apiVersion, `unexpected GroupVersion string: ${apiVersion}`));
    return causes;
  }
  const [group = '', version = ''] = parts.length === 1 ? ['', ...parts] : parts;
  const inGroup = group === '' ? [] : validateDns1123Subdomain(group);
  if (inGroup.length > 0) causes.push(invalidValue(path, group, inGroup.join(',')));
  const inVersion = validateDns1035Label(version);
  if (version === '') causes.push(invalidValue(path, apiVersion, 'version must be specified'));
  else if (inVersion.length > 0) causes.push(invalidValue(path, version, inVersion.join(',')));
  return causes;
}

function isUnsaid(text: string | undefined): boolean {
  return isBlank(text?.trim());
}

function validateVariable({ name, expression }: Variable, path: FieldPath): Causes {
  const namePath = path.child('name');
  const causes: StatusCause[] = [];
  if (isUnsaid(name)) causes.push(required(namePath, 'name is not specified'));
  else if (!/^[_a-zA-Z][_a-zA-Z0-9]*$/.test(name) || RESERVED.has(name)) {
    causes.push(invalidValue(namePath, name, 'must be a valid CEL identifier'));
  }
  if (isUnsaid(expression)) {
    causes.push(required(path.child('expression'), 'expression is not specified'));
  }
  return causes;
}

function validateValidation(validation: Validation, path: FieldPath): Causes {
  const { expression, message = '', messageExpression = '', reason } = validation;
  const causes: StatusCause[] = [];
  if (isUnsaid(expression)) {
    causes.push(required(path.child('expression'), 'expression is not specified'));
  }
  if (messageExpression !== '' && isUnsaid(messageExpression)) {
    causes.push(invalidValue(path.child('messageExpression'), messageExpression, NOT_EMPTY));
  }
  const messagePath = path.child('message');
  if (message !== '' && isUnsaid(message))
    causes.push(invalidValue(messagePath, message, NOT_EMPTY));
  else if (/[\n\r]/.test(message.trim())) {
    causes.push(invalidValue(messagePath, message, 'must not contain line breaks'));
  }
  if (reason !== undefined && !REASONS.includes(reason)) {
    causes.push(notSupported(path.child('reason'), reason, REASONS));
  }
  return causes;
}

function validateAnnotation(annotation: AuditAnnotation, path: FieldPath, name: string): Causes {
  const { key, valueExpression } = annotation;
  const keyPath = path.child('key');
  const causes: StatusCause[] = [];
  if (name === '') causes.push(invalidValue(keyPath, key, 'requires metadata.name be non-empty'));
  else addAll(causes, qualifiedName(`${name}/${key}`, keyPath));
  const valuePath = path.child('valueExpression');
  const text = valueExpression.trim();
  if (text === '') causes.push(required(valuePath, 'valueExpression is not specified'));
  else if (Buffer.byteLength(text) > ANNOTATION_BYTES_MAX) {
    causes.push(required(valuePath, `must not exceed ${ANNOTATION_BYTES_MAX} bytes in length`));
  }
  return causes;
}

const PATCHES = { ApplyConfiguration: 'applyConfiguration', JSONPatch: 'jsonPatch' } as const;
const PATCH_TYPES = ['ApplyConfiguration', 'JSONPatch'] as const;

function validateMutation(mutation: Mutation, path: FieldPath): Causes {
  const { patchType } = mutation;
  const known = PATCH_TYPES.find((type) => type === patchType);
  const causes: StatusCause[] = [];
  if (isBlank(patchType)) causes.push(required(path.child('patchType')));
  else if (known === undefined)
    causes.push(notSupported(path.child('patchType'), patchType, PATCH_TYPES));
  if (known === undefined) return causes;
  const own = PATCHES[known];
  const other = PATCHES[known === 'JSONPatch' ? 'ApplyConfiguration' : 'JSONPatch'];
  const when = `specified when patchType is ${known}`;
  if (mutation[own] === undefined) causes.push(required(path.child(own), `must be ${when}`));
  else if (isUnsaid(mutation[own].expression)) causes.push(required(path.child(own, 'expression')));
  if (mutation[other] === undefined) return causes;
  causes.push(invalidValue(path.child(other), `{${other}}`, `must not be ${when}`));
  return causes;
}

export function validatePolicyName(name: string | undefined): Causes {
  const path = SPEC.child('policyName');
  if (isBlank(name)) return [required(path)];
  return invalidForEach(path, name, validateDns1123Subdomain(name));
}

export function validateParamRef(reference: ParamRef | undefined): Causes {
  if (!reference) return [];
  const path = SPEC.child('paramRef');
  const { name = '', selector, parameterNotFoundAction: action = '' } = reference;
  const exclusive = name !== '' && selector !== undefined;
  const message = 'name and selector are mutually exclusive';
  const namePath = path.child('name');
  const causes: StatusCause[] = [];
  if (name !== '') addAll(causes, invalidForEach(namePath, name, validatePathSegmentName(name)));
  if (exclusive) causes.push(forbidden(namePath, message));
  addAll(causes, validateLabelSelector(selector, path.child('selector')));
  if (exclusive) causes.push(forbidden(path.child('selector'), message));
  if (name === '' && !selector) {
    causes.push(required(path, 'one of name or selector must be specified'));
  }
  const at = path.child('parameterNotFoundAction');
  if (action === '') causes.push(required(at));
  else if (!NOT_FOUND_ACTIONS.includes(action))
    causes.push(notSupported(at, action, NOT_FOUND_ACTIONS));
  return causes;
}

/** Validates the `validationActions` of a binding. */
export function validateActions(actions: readonly string[]): Causes {
  const path = SPEC.child('validationActions');
  const causes: StatusCause[] = [];
  for (const [index, action] of actions.entries()) {
    if (!ACTIONS.includes(action)) causes.push(notSupported(path.index(index), action, ACTIONS));
    if (actions.indexOf(action) < index) causes.push(duplicate(path.index(index), action));
  }
  if (actions.includes('Deny') && actions.includes('Warn')) {
    const message =
      'must not contain both Deny and Warn (repeating the same validation failure information in ' +
      'the API response and headers serves no purpose)';
    causes.push(invalidValue(path, actions, message));
  }
  if (actions.length === 0)
    causes.push(required(path, 'at least one validation action is required'));
  return causes;
}
