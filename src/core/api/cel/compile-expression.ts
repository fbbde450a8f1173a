// CEL with the functions of Kubernetes: rules of custom resources, admission policies, match
// conditions. Compile once, evaluate often:
//
//   const { expression, error } = compileExpression('object.spec.replicas <= 5', {
//     variables: { object: 'dyn', oldObject: 'dyn', request: 'dyn' },
//     returns: ['bool'],
//   });
//   expression.evaluate({ object, oldObject: null, request }) // JSON in; throws CelEvaluationError
//
// Variables are of any type (`dyn`), of the type of a schema, or of a type of CEL; `optional` ones
// are CEL optionals that are empty for undefined. Values are plain JSON. The caller must await
// `loadSchemaCompilers()` of the API server first: regular expressions load on first use.
import type { Schema } from '../apiextensions/structural-schema.ts';
import type { Json } from '../meta/object.ts';
import { celFunctions } from './functions.ts';
import { checkLiterals } from './language/check-literals.ts';
import { checkExpression, type Declarations } from './language/check.ts';
import type { Declaration, FunctionTable } from './language/declarations.ts';
import { estimateCost, type Path } from './language/estimate-cost.ts';
import { CelCostError, planExpression, type Evaluator } from './language/evaluate.ts';
import { showFaults } from './language/faults.ts';
import type { ExtraMacros } from './language/macros.ts';
import { childrenOf, type CelNode } from './language/node.ts';
import { parseExpression } from './language/parse.ts';
import type { Range } from './language/range.ts';
import { DYN, optionalOf, showType, type CelType } from './language/types.ts';
import { CelOptional, CelRunError } from './language/values.ts';
import {
  declareType,
  dynamicValue,
  fieldNamed,
  structsIn,
  type DeclaredType,
} from './schema-types.ts';

/** The cost limit of one evaluation. */
export const CALL_COST_MAX = 1_000_000;

export type CelVariable =
  | 'dyn'
  | {
      readonly schema: Schema;
      readonly isRoot?: boolean;
      readonly optional?: boolean;
      /** The name of the type in errors. */
      readonly typeName?: string;
      /** True if field names that are reserved words need no escaping. */
      readonly isPlain?: boolean;
    }
  /** A variable whose values are already CEL values and need no conversion. */
  | { readonly type: CelType }
  /** A type that does not come from a schema. */
  | { readonly declared: DeclaredType };

export interface CompileOptions {
  /** The variables by name. A name may contain dots. */
  readonly variables: Readonly<Record<string, CelVariable>>;
  /** The allowed result types, such as `bool` or `string`. Default: any. */
  readonly returns?: readonly string[];
  /** Functions in addition to the standard ones. */
  readonly functions?: readonly Declaration[];
  readonly structs?: StructTypes;
  /** Macros in addition to the standard ones. */
  readonly macros?: ExtraMacros;
  /**
   * For values of unknown size, the cost estimate uses the size of this variable, as upstream does
   * for schema rules. For example, each item of `self.split('@')` is assumed to be as long as
   * `self`.
   */
  readonly sizesOf?: string;
}

/** Struct types that do not come from a schema. */
export interface StructTypes {
  hasFields(struct: string): boolean;
  fieldType(struct: string, field: string): CelType | undefined;
  /** True if expressions may construct the struct. */
  canMake(struct: string): boolean;
}

export interface Evaluation {
  /** The result as a CEL value, so integers are bigint. */
  readonly result: unknown;
  readonly cost: number;
}

export interface CompiledExpression {
  /** `bool`, `string`, `dyn`, `list(string)`, … */
  readonly resultType: CelType;
  /** The estimated minimum and maximum cost of an evaluation. */
  readonly cost: Range;
  /** True if the expression refers to the variable. */
  uses(variable: string): boolean;
  /**
   * Evaluates the expression with the given variable values. Throws CelEvaluationError if it fails
   * or costs more than `costMax`.
   */
  evaluate(values: Readonly<Record<string, unknown>>, options?: EvaluateOptions): Evaluation;
}

export interface EvaluateOptions {
  /** The cost limit. Default: CALL_COST_MAX. */
  readonly costMax?: number;
  /** Variables whose values are CEL values already. */
  readonly raw?: readonly string[];
}

export type Compilation =
  | { readonly expression: CompiledExpression; readonly error?: undefined }
  /** Upstream's error message, without the prefix `compilation failed: `. */
  | { readonly expression?: undefined; readonly error: string };

/** An expression failed while it ran; the message is upstream's. */
export class CelEvaluationError extends Error {
  override name = 'CelEvaluationError';
  readonly reason: 'cost' | 'failure';

  constructor(message: string, reason: 'cost' | 'failure') {
    super(message);
    this.reason = reason;
  }
}

interface Known {
  readonly declared: DeclaredType | undefined;
  readonly type: CelType;
  readonly optional: boolean;
}

export function compileExpression(text: string, options: CompileOptions): Compilation {
  const functions = celFunctions(options.functions);
  const known = knownVariables(options.variables);
  const { root, faults } = parseExpression(text, options.macros);
  if (faults) return { error: showFaults(text, faults) };
  const wrong = checkExpression(root, declarationsOf(known, functions, options.structs));
  if (wrong.length > 0) return { error: showFaults(text, wrong) };
  const literals = checkLiterals(root);
  if (literals.length > 0) return { error: showFaults(text, literals) };
  const resultType = root.type ?? DYN;
  const { returns } = options;
  const shown = showType(resultType);
  if (returns && !returns.includes(shown)) return { error: wrongResult(returns, shown) };
  return { expression: expressionOf(root, known, { functions, sizesOf: options.sizesOf }) };
}

function expressionOf(
  root: CelNode,
  known: ReadonlyMap<string, Known>,
  { functions, sizesOf }: { functions: FunctionTable; sizesOf: string | undefined },
): CompiledExpression {
  let cost: Range | undefined;
  const evaluate = planExpression(root, functions);
  return {
    resultType: root.type ?? DYN,
    get cost() {
      return (cost ??= estimateCost(root, ([name = '', ...path]) =>
        sizeAt(known.get(sizesOf ?? name)?.declared, path),
      ));
    },
    uses: (variable) => speaksOf(root, variable),
    evaluate: evaluator(evaluate, known),
  };
}

function speaksOf(node: CelNode, variable: string): boolean {
  if (node.kind === 'ident' && node.name === variable) return true;
  return childrenOf(node).some((child) => speaksOf(child, variable));
}

function knownVariables(variables: CompileOptions['variables']): Map<string, Known> {
  const known = new Map<string, Known>();
  const bySchema = new Map<Schema, DeclaredType | undefined>();
  for (const [name, variable] of Object.entries(variables)) {
    if (variable === 'dyn') known.set(name, { declared: undefined, type: DYN, optional: false });
    else if ('declared' in variable) {
      const { declared } = variable;
      known.set(name, { declared, type: declared.type, optional: false });
    } else if ('type' in variable) {
      known.set(name, { declared: undefined, type: variable.type, optional: false });
    } else {
      const { schema, isRoot = false, optional = false, isPlain = false } = variable;
      const naming = { name: variable.typeName ?? 'selfType', isRoot, isPlain };
      const declared = bySchema.get(schema) ?? declareType(schema, naming);
      bySchema.set(schema, declared);
      const type = declared?.type ?? DYN;
      known.set(name, { declared, type: optional ? optionalOf(type) : type, optional });
    }
  }
  return known;
}

function declarationsOf(
  known: ReadonlyMap<string, Known>,
  functions: FunctionTable,
  structs: StructTypes | undefined,
): Declarations {
  const declared = new Map<string, DeclaredType>();
  for (const other of known.values()) {
    if (!other.declared) continue;
    for (const [name, struct] of structsIn(other.declared)) declared.set(name, struct);
  }
  return {
    functions,
    variables: new Map(Array.from(known, ([name, { type }]) => [name, type])),
    hasFields: (struct) => declared.has(struct) || structs?.hasFields(struct) === true,
    fieldType: (struct, field) =>
      fieldNamed(declared.get(struct)?.fields, field)?.declared.type ??
      structs?.fieldType(struct, field),
    canMake: (struct) => structs?.canMake(struct) ?? false,
  };
}

function sizeAt(declared: DeclaredType | undefined, path: Path): Range | undefined {
  let at = declared;
  for (const part of path) {
    if (part === '@keys') return at?.element && { min: 0, max: at.keySizeMax ?? 0 };
    at =
      part === '@items' || part === '@values'
        ? at?.element
        : (at?.fields?.get(part)?.declared ?? at?.anyField);
  }
  return at && { min: 0, max: at.sizeMax };
}

function wrongResult(returns: readonly string[], found: string): string {
  const [only = '', ...others] = returns;
  const wanted = others.length === 0 ? only : `one of [${returns.join(' ')}]`;
  return `must evaluate to ${wanted} but got ${found}`;
}

function evaluator(
  evaluate: Evaluator,
  known: ReadonlyMap<string, Known>,
): CompiledExpression['evaluate'] {
  return (values, { costMax = CALL_COST_MAX, raw = [] } = {}) => {
    const variables = new Map<string, unknown>();
    for (const [name, { declared, optional }] of known) {
      const value = values[name];
      if (raw.includes(name)) variables.set(name, value ?? null);
      else if (value === undefined) variables.set(name, optional ? CelOptional.NONE : null);
      else {
        const converted = (declared?.convert ?? dynamicValue)(value as Json);
        variables.set(name, optional ? new CelOptional(converted) : converted);
      }
    }
    try {
      return evaluate(variables, costMax);
    } catch (error) {
      if (error instanceof CelCostError) throw new CelEvaluationError(error.message, 'cost');
      if (!(error instanceof CelRunError)) throw error;
      throw new CelEvaluationError(error.message, 'failure');
    }
  };
}
