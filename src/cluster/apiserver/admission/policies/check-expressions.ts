// Compiles the CEL expressions of policies and match conditions when they are written, so that
// their author gets the errors.
import {
  compileInAdmission,
  variableType,
  type ExpressionEnvironment,
} from '../../../../core/api/admissionregistration/compile-in-admission.ts';
import type { CelType } from '../../../../core/api/cel/language/types.ts';
import type {
  MatchCondition,
  MutatingAdmissionPolicySpec,
  MutatingWebhook,
  ValidatingAdmissionPolicySpec,
} from '../../../../core/api/generated/types.ts';
import { fieldPath, invalidValue, type FieldPath } from '../../../../core/api/meta/field-errors.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { invalid, type StatusCause } from '../../../../core/api/meta/status-error.ts';
import type { AdmissionRequest } from '../admission-request.ts';
import { whenExpressionsLoad } from '../expressions.ts';
import { isExemptFromAdmission } from '../match-request.ts';
import { thenMaybeAsync } from '../maybe-async.ts';

/** An expression with its field path and compile options. */
interface Placed extends ExpressionEnvironment {
  readonly path: FieldPath;
  readonly text: string;
  /** The name of the variable that the expression defines. */
  readonly name?: string;
}

interface Configuration extends KubernetesObject {
  webhooks?: MutatingWebhook[];
  spec?: PolicySpec;
}

type PolicySpec = Partial<ValidatingAdmissionPolicySpec> &
  Pick<Partial<MutatingAdmissionPolicySpec>, 'mutations'>;

const BOOL: readonly string[] = ['bool'];

/**
 * Throws 422 for expressions that can't be compiled. Returns a promise only if CEL has to be
 * loaded.
 */
export function checkExpressions(request: AdmissionRequest): void | Promise<void> {
  const { operation, object, target } = request;
  if (!isExemptFromAdmission(request) || operation === 'delete') return undefined;
  const placed = expressionsOf(object);
  if (placed.length === 0) return undefined;
  return thenMaybeAsync(whenExpressionsLoad(), () => {
    const causes = causesOf(placed, object);
    if (causes.length > 0) throw invalid(target.resource, object.metadata.name ?? '', causes);
  });
}

/**
 * Compiles the expressions in order and returns their errors. The result type of each variable's
 * expression becomes the variable's type in later expressions.
 */
function causesOf(placed: readonly Placed[], { spec }: Configuration): StatusCause[] {
  const variables = new Map<string, CelType>();
  const params = spec?.paramKind ? ('dyn' as const) : undefined;
  return placed.flatMap(({ path, text, name, ...speaking }) => {
    const own = spec ? { variables, params } : { params };
    const { expression, error } = compileInAdmission(text, { mutates: false, ...own, ...speaking });
    if (name !== undefined) variables.set(name, variableType(expression?.resultType));
    if (error === undefined) return [];
    const isSyntax = error.startsWith('ERROR');
    return [invalidValue(path, text, isSyntax ? `compilation failed: ${error}` : error)];
  });
}

function expressionsOf({ webhooks = [], spec = {} }: Configuration): Placed[] {
  return [
    ...webhooks.flatMap(({ matchConditions }, index) =>
      conditions(matchConditions, fieldPath('webhooks').index(index)),
    ),
    ...policyExpressions(spec),
    ...mutationExpressions(spec),
  ];
}

function conditions(list: readonly MatchCondition[] | undefined, path: FieldPath): Placed[] {
  return (list ?? []).map(({ expression }, index) => ({
    path: path.child('matchConditions').index(index).child('expression'),
    text: expression,
    returns: BOOL,
  }));
}

function policyExpressions(spec: PolicySpec): Placed[] {
  const { validations = [], variables = [], auditAnnotations = [], matchConditions } = spec;
  const at = (list: string, index: number, name: string) =>
    fieldPath('spec', list).index(index).child(name);
  return [
    ...conditions(matchConditions, fieldPath('spec')),
    ...variables.map(({ name, expression }, index) => ({
      path: at('variables', index, 'expression'),
      text: expression,
      name,
    })),
    ...validations.flatMap(({ expression, messageExpression = '' }, index) => [
      { path: at('validations', index, 'expression'), text: expression, returns: BOOL },
      ...(messageExpression === ''
        ? []
        : [
            {
              path: at('validations', index, 'messageExpression'),
              text: messageExpression,
              returns: ['string'],
              authorizer: 'none' as const,
            },
          ]),
    ]),
    ...auditAnnotations.map(({ valueExpression }, index) => ({
      path: at('auditAnnotations', index, 'valueExpression'),
      text: valueExpression,
      returns: ['string', 'null'],
    })),
  ];
}

function mutationExpressions({ mutations = [] }: PolicySpec): Placed[] {
  return mutations.flatMap(({ jsonPatch, applyConfiguration }, index) => {
    const path = fieldPath('spec', 'mutations').index(index);
    const both = { jsonPatch, applyConfiguration };
    return Object.entries(both).flatMap(([name, own]) => {
      const returns = [name === 'jsonPatch' ? 'list(JSONPatch)' : 'Object'];
      const at = path.child(name).child('expression');
      return own ? [{ path: at, text: own.expression ?? '', returns, mutates: true }] : [];
    });
  });
}
