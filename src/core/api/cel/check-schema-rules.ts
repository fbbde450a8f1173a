// Validates the CEL rules of a CRD (API-1010): they must compile, use oldSelf only where old values
// can be correlated, and stay within the cost limits.
import {
  additionalSchema,
  isEmbedded,
  itemsOf,
  type Schema,
} from '../apiextensions/structural-schema.ts';
import type { StatusCause, ValidationRule } from '../generated/types.ts';
import { jsonText } from '../meta/exact-json.ts';
import {
  forbidden,
  internalFieldError,
  invalidValue,
  type FieldPath,
} from '../meta/field-errors.ts';
import { compileRule, type CompiledRule } from './compile-rule.ts';
import { ruleAsGoStruct } from './rule-fault.ts';
import { declareType, REQUEST_BYTES_MAX } from './schema-types.ts';

/** The most that one rule may cost, for all values it applies to. */
const RULE_COST_MAX = 10_000_000;
/** The most that all rules of a schema may cost together. */
const SCHEMA_COST_MAX = 100_000_000;
/** How many rules the error names when their total cost is too high. */
const EXPENSIVE_SHOWN = 4;
/** The minimum cost of a rule that the error names. */
const EXPENSIVE_MIN = SCHEMA_COST_MAX / 100;

const UNTYPED =
  'internal error: failed to construct type information for x-kubernetes-validations rules: ' +
  'unable to convert structural schema to CEL declarations';

interface Context {
  readonly isRoot: boolean;
  /**
   * The maximum number of values to which the schema applies. Undefined if only the request size
   * limits it.
   */
  readonly count: number | undefined;
  /**
   * The path of the enclosing schema below which old and new values cannot be correlated, if there
   * is one.
   */
  readonly unknownOld: FieldPath | undefined;
}

interface Options {
  /** Paths with other errors. The rules of their ancestors are not checked. */
  readonly wrongAt: readonly string[];
  /** The previous schema. If it is unchanged, its cost is accepted. */
  readonly old: Schema | undefined;
}

interface Expense {
  readonly path: FieldPath;
  readonly cost: number;
}

/** Validates the rules in a root schema. */
export function checkSchemaRules(
  schema: Schema,
  path: FieldPath,
  { wrongAt, old }: Options,
): StatusCause[] {
  const before = jsonText(old ?? null);
  const check = new RuleCheck(wrongAt, before === jsonText(schema));
  check.visit(schema, path, { isRoot: true, count: 1, unknownOld: undefined });
  return [...check.causes, ...tooExpensive(check.expenses, path)];
}

class RuleCheck {
  readonly causes: StatusCause[] = [];
  readonly expenses: Expense[] = [];
  readonly #wrongAt: readonly string[];
  readonly #isOld: boolean;

  constructor(wrongAt: readonly string[], isOld: boolean) {
    this.#wrongAt = wrongAt;
    this.#isOld = isOld;
  }

  visit(schema: Schema, path: FieldPath, context: Context): void {
    this.#visitBelow(schema, path, context);
    const rules = schema['x-kubernetes-validations'] ?? [];
    const own = path.toString();
    if (rules.length === 0 || this.#wrongAt.some((field) => field.startsWith(own))) return;
    const isRoot = context.isRoot || isEmbedded(schema);
    const declared = declareType(schema, { name: '', isRoot });
    if (!declared) {
      this.causes.push(internalFieldError(path.child('x-kubernetes-validations'), UNTYPED));
      return;
    }
    const most = Math.floor(REQUEST_BYTES_MAX / (declared.bytesMin + 1));
    for (const [index, rule] of rules.entries()) {
      const compiled = compileRule(rule, schema, isRoot);
      const at = path.child('x-kubernetes-validations').index(index);
      this.#check(compiled, at, { ...context, count: context.count ?? most });
    }
  }

  #visitBelow(schema: Schema, path: FieldPath, { count, unknownOld }: Context): void {
    const own = countBelow(schema);
    const all = count === undefined || own === undefined ? undefined : count * own;
    const additional = additionalSchema(schema);
    if (additional) {
      const below = { isRoot: false, count: all, unknownOld };
      this.visit(additional, path.child('additionalProperties'), below);
    }
    for (const [name, property] of Object.entries(schema.properties ?? {})) {
      const below = { isRoot: false, count: all, unknownOld };
      this.visit(property, path.child('properties').key(name), below);
    }
    const items = itemsOf(schema);
    if (!items) return;
    const inside = unknownOld ?? (schema['x-kubernetes-list-type'] === 'map' ? undefined : path);
    this.visit(items, path.child('items'), { isRoot: false, count: all, unknownOld: inside });
  }

  #check(
    compiled: CompiledRule,
    path: FieldPath,
    { count, unknownOld }: Context & { readonly count: number },
  ): void {
    const { rule } = compiled;
    const at = path.child('rule');
    this.#spend(at, compiled.cost * count, 'estimated rule cost');
    if (compiled.error !== undefined) {
      this.causes.push(invalidValue(at, ruleAsGoStruct(rule), compiled.error));
    }
    const messageAt = path.child('messageExpression');
    if (compiled.messageError !== undefined) {
      this.causes.push(invalidValue(messageAt, ruleAsGoStruct(rule), compiled.messageError));
    } else if (compiled.message) {
      this.#spend(messageAt, compiled.messageCost, 'estimated messageExpression cost');
    }
    this.causes.push(...oldSelfCauses(compiled, path, unknownOld));
  }

  #spend(path: FieldPath, cost: number, what: string): void {
    if (cost > RULE_COST_MAX && !this.#isOld) {
      this.causes.push(forbidden(path, costMessage(what, cost, RULE_COST_MAX)));
    }
    if (cost > 0) this.expenses.push({ path, cost });
  }
}

function oldSelfCauses(
  { rule, usesOldSelf }: { rule: ValidationRule; usesOldSelf: boolean },
  path: FieldPath,
  unknownOld: FieldPath | undefined,
): readonly StatusCause[] {
  const causes: StatusCause[] = [];
  if (usesOldSelf && unknownOld) {
    const where = `the uncorrelatable portion of the schema within ${unknownOld.toString()}`;
    causes.push(invalidValue(path.child('rule'), rule.rule, `oldSelf cannot be used on ${where}`));
  }
  if (!usesOldSelf && rule.optionalOldSelf !== undefined) {
    const message = 'may not be set if oldSelf is not used in rule';
    causes.push(invalidValue(path.child('optionalOldSelf'), rule.optionalOldSelf, message));
  }
  return causes;
}

/** The maximum size of a list or map; undefined if it is unbounded. */
function countBelow(schema: Schema): number | undefined {
  const { type, maxItems, maxProperties } = schema;
  if (type === 'array') return maxItems === undefined ? undefined : Math.max(maxItems, 0);
  const isMap = type === 'object' && (schema.additionalProperties ?? undefined) !== undefined;
  if (!isMap) return 1;
  return maxProperties === undefined ? undefined : Math.max(maxProperties, 0);
}

function tooExpensive(expenses: readonly Expense[], path: FieldPath): readonly StatusCause[] {
  const total = expenses.reduce((sum, { cost }) => sum + cost, 0);
  if (total <= SCHEMA_COST_MAX) return [];
  const most = expenses
    .filter(({ cost }) => cost >= EXPENSIVE_MIN)
    .toSorted((a, b) => b.cost - a.cost)
    .slice(0, EXPENSIVE_SHOWN);
  const message = 'contributed to estimated rule cost total exceeding cost limit';
  const causes: StatusCause[] = [];
  for (const expense of most)
    causes.push(forbidden(expense.path, `${message} for entire OpenAPIv3 schema`));
  const what = 'x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema';
  causes.push(forbidden(path, costMessage(what, total, SCHEMA_COST_MAX)));
  return causes;
}

const ADVICE =
  '(try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, ' +
  'and strings are declared)';

function costMessage(what: string, cost: number, max: number): string {
  const factor = cost / max;
  const shown =
    factor > 100 ? 'more than 100x' : `${factor < 1.5 ? factor.toFixed(6) : factor.toFixed(1)}x`;
  return `${what} exceeds budget by factor of ${shown} ${ADVICE}`;
}
