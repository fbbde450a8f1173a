// Builds the variables for the CEL expressions of policies and match conditions, and evaluates
// them. The regular expression engine is loaded on first use.
import {
  CelAuthorizer,
  CelResourceCheck,
} from '../../../core/api/admissionregistration/authorizer-functions.ts';
import { compileInAdmission } from '../../../core/api/admissionregistration/compile-in-admission.ts';
import type { Compilation, CompiledExpression } from '../../../core/api/cel/compile-expression.ts';
import {
  CelDuration,
  CelMap,
  CelRunError,
  CelTimestamp,
  CelUint,
  LazyMap,
} from '../../../core/api/cel/language/values.ts';
import { durationText, timestampText } from '../../../core/api/cel/libraries/times.ts';
import { dynamicValue, unescapedName } from '../../../core/api/cel/schema-types.ts';
import type { Namespace } from '../../../core/api/generated/types.ts';
import { integerOf } from '../../../core/api/meta/exact-json.ts';
import type { Json, KubernetesObject } from '../../../core/api/meta/object.ts';
import { namespaces } from '../../../core/api/resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { loadSchemaCompilers } from '../custom-resources/load-schema-compilers.ts';
import { getObject } from '../registry/object-store.ts';
import type { AdmissionRequest } from './admission-request.ts';
import type { ConvertedRequest } from './match-request.ts';
import { reviewRequestAttributes } from './webhooks/review.ts';

/** An expression could not be compiled, or failed. */
export class ExpressionError extends Error {
  override name = 'ExpressionError';
}

/** The expressions of a policy cost too much together. */
export class OutOfBudgetError extends ExpressionError {
  constructor() {
    const what = 'validation failed due to running out of cost budget';
    super(`${what}, no further validation rules will be run`);
  }
}

/** The CEL cost budget of a policy for one request. Its match conditions have a separate one. */
const POLICY_COST_MAX = 10_000_000;
const CONDITIONS_COST_MAX = 2_500_000;

/** The variables of expressions, and their remaining cost budget. */
export interface ExpressionScope {
  /** Keyed by variable name. The members of `variables` are evaluated lazily. */
  readonly values: Readonly<Record<string, unknown>>;
  readonly budget: { left: number };
}

/** The same scope with the separate cost budget of match conditions. */
export function conditionScope(scope: ExpressionScope): ExpressionScope {
  return { ...scope, budget: { left: CONDITIONS_COST_MAX } };
}

/** The variables that are already CEL values instead of JSON. */
// prettier-ignore
const RAW = [
  'object', 'oldObject', 'params', 'variables', 'authorizer', 'authorizer.requestResource',
];

/** The cache of compiled expressions is cleared at this size. */
const COMPILED_MAX = 1000;
const compiled = new Map<string, Compilation>();
let isLoaded = false;

/** Returns a promise while the CEL engine is loading, and undefined once it is loaded. */
export function whenExpressionsLoad(): undefined | Promise<void> {
  if (isLoaded) return undefined;
  return loadSchemaCompilers().then(() => void (isLoaded = true));
}

function compiledFor(text: string): Compilation {
  const before = compiled.get(text);
  if (before) return before;
  if (compiled.size >= COMPILED_MAX) compiled.clear();
  const compilation = compileInAdmission(text);
  compiled.set(text, compilation);
  return compilation;
}

/** Evaluates an expression to a CEL value. Throws ExpressionError. */
export function evaluateInScope(scope: ExpressionScope, text: string): unknown {
  const { expression, error } = compiledFor(text);
  if (!expression) throw new ExpressionError(`compilation error: compilation failed: ${error}`);
  const { budget } = scope;
  if (budget.left < 0) throw new OutOfBudgetError();
  const { result, cost } = evaluated(expression, scope, text);
  budget.left -= cost;
  if (budget.left < 0) throw new OutOfBudgetError();
  return result;
}

function evaluated(expression: CompiledExpression, scope: ExpressionScope, text: string) {
  try {
    return expression.evaluate(scope.values, { raw: RAW });
  } catch (error) {
    if (error instanceof OutOfBudgetError) throw error;
    throw new ExpressionError(`expression '${text}' resulted in error: ${errorMessage(error)}`);
  }
}

/** The CEL variables of a request, in the API version that was matched. */
export function expressionScopeOf(
  request: AdmissionRequest,
  matched: ConvertedRequest,
): ExpressionScope {
  const { object, oldObject } = matched;
  const values = {
    object: object ? celValue(object) : null,
    oldObject: oldObject ? celValue(oldObject) : null,
    request: reviewRequestAttributes(request, matched),
    params: null,
    namespaceObject: namespaceObject(request),
    variables: new LazyMap({}),
    ...authorizerOf(request),
  };
  return { values, budget: { left: POLICY_COST_MAX } };
}

/**
 * Adds a policy's `params` and `variables` to the scope. Each variable is an expression that is
 * evaluated on first use.
 */
export function withPolicyVariables(
  scope: ExpressionScope,
  params: KubernetesObject | undefined,
  definitions: readonly { readonly name: string; readonly expression: string }[],
): ExpressionScope {
  const members: Record<string, () => unknown> = {};
  const own = { params: params ? celValue(params) : null, variables: new LazyMap(members) };
  const full = { ...scope, values: { ...scope.values, ...own } };
  for (const { name, expression } of definitions) {
    members[name] = () => variableIn(full, name, expression);
  }
  return full;
}

/** A variable's error becomes a runtime error of the referring expression, which may ignore it. */
function variableIn(scope: ExpressionScope, name: string, text: string): unknown {
  try {
    return evaluateInScope(scope, text);
  } catch (error) {
    if (error instanceof OutOfBudgetError || !(error instanceof ExpressionError)) throw error;
    throw new CelRunError(`composited variable "${name}" fails to evaluate: ${error.message}`);
  }
}

/** Converts a CEL value to JSON. Throws ExpressionError if JSON cannot represent it. */
export function jsonOfCel(value: unknown): Json {
  if (typeof value === 'bigint') return integerOf(String(value));
  if (value === null || ['string', 'number', 'boolean'].includes(typeof value)) {
    return value as Json;
  }
  if (Array.isArray(value)) return value.map(jsonOfCel);
  if (value instanceof CelUint) return Number(value.value);
  if (value instanceof CelTimestamp) return timestampText(value);
  if (value instanceof CelDuration) return durationText(value);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  if (!(value instanceof CelMap)) throw new ExpressionError('the result is not a JSON value');
  // The field names of CEL structs are escaped.
  const nameOf = value.celType.kind === 'struct' ? unescapedName : String;
  const members = Array.from(value.keys(), (key) => [
    nameOf(key as string),
    jsonOfCel(value.get(key)),
  ]);
  return Object.fromEntries(members) as Json;
}

function celValue(value: object): unknown {
  return dynamicValue(value as Json);
}

function namespaceObject({ context, target }: AdmissionRequest): Json {
  const { resource, info } = target;
  if (resource === namespaces || info.namespace === '') return null;
  const place = { resource: namespaces, namespace: '', name: info.namespace };
  const found = getObject<Namespace>(context.store, place);
  return found ? (found.object as unknown as Json) : null;
}

/** Provides the `authorizer` variables of CEL admission expressions. */
function authorizerOf({ context, target }: AdmissionRequest) {
  const { group, resource } = target.resource;
  const { namespace, name, subresource } = target.info;
  const authorizer = new CelAuthorizer(context.authorizer, target.request.user);
  const asked = { group, resource, subresource, namespace, name };
  return {
    authorizer,
    'authorizer.requestResource': new CelResourceCheck(authorizer, asked),
  };
}
