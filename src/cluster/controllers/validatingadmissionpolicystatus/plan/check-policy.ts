// Type-checks a policy's expressions against the kinds that it matches. This only gives warnings.
import {
  compileInAdmission,
  variableType,
  type ExpressionEnvironment,
} from '../../../../core/api/admissionregistration/compile-in-admission.ts';
import type { Schema } from '../../../../core/api/apiextensions/structural-schema.ts';
import type { CelVariable } from '../../../../core/api/cel/compile-expression.ts';
import type { CelType } from '../../../../core/api/cel/language/types.ts';
import type {
  ExpressionWarning,
  ValidatingAdmissionPolicySpec,
} from '../../../../core/api/generated/types.ts';
import { fieldPath } from '../../../../core/api/meta/field-errors.ts';

/** A kind with the schema of its objects. */
export interface TypedKind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly schema: Schema;
}

/** The types of a policy's `object` and `params`. */
export interface PolicyTypes {
  readonly objects: readonly TypedKind[];
  /** Undefined if the policy has no parameters, or their kind is unknown. */
  readonly params: TypedKind | undefined;
}

/** Type-checks a policy's validations and returns warnings by field. */
export function checkPolicy(
  spec: ValidatingAdmissionPolicySpec,
  types: PolicyTypes,
): ExpressionWarning[] {
  const environments = types.objects.map((kind) => environmentOf(spec, kind, types.params));
  const check = (fieldRef: string, expression: string): ExpressionWarning[] => {
    const faults = environments.flatMap(({ title, speaking }) => {
      const { error } = compileInAdmission(expression, speaking);
      return error === undefined ? [] : [`${title}: ${error}\n`];
    });
    return faults.length === 0 ? [] : [{ fieldRef, warning: faults.join('\n') }];
  };
  return (spec.validations ?? []).flatMap(({ expression, messageExpression = '' }, index) => {
    const at = fieldPath('spec', 'validations').index(index);
    const message = at.child('messageExpression').toString();
    return [
      ...check(at.child('expression').toString(), expression),
      ...(messageExpression === '' ? [] : check(message, messageExpression)),
    ];
  });
}

interface Environment {
  readonly title: string;
  readonly speaking: ExpressionEnvironment;
}

function environmentOf(
  { paramKind, variables = [] }: ValidatingAdmissionPolicySpec,
  kind: TypedKind,
  params: TypedKind | undefined,
): Environment {
  const types = new Map<string, CelType>();
  const speaking: ExpressionEnvironment = {
    object: variableOf(kind, 0),
    params: params ? variableOf(params, 1) : paramKind && 'dyn',
    variables: types,
    authorizer: 'user',
    mutates: false,
  };
  for (const { name, expression } of variables) {
    const { expression: compiled } = compileInAdmission(expression, speaking);
    types.set(name, variableType(compiled?.resultType));
  }
  return { title: `${kind.group}/${kind.version}, Kind=${kind.kind}`, speaking };
}

/**
 * The CEL variable for a kind. `number` makes the type name unique among kinds of the same name.
 */
function variableOf({ kind, schema }: TypedKind, number: number): CelVariable {
  return { schema, typeName: `${kind}${number}` };
}
