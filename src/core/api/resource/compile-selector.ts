// Compiles the expressions that choose devices: `device.attributes["example.com"].model == "x"`.
import { compileExpression } from '../cel/compile-expression.ts';
import * as t from '../cel/language/types.ts';
import { dynamicValue, type DeclaredType } from '../cel/schema-types.ts';

const COST_MAX = 1_000_000;
const DOMAIN_MAX = 63;
const ID_MAX = 32;
const VALUE_MAX = 64;
/** The maximum number of attributes and capacities of a device. */
const ATTRIBUTES_MAX = 32;

const scalar = (type: t.CelType, sizeMax: number): DeclaredType => ({
  type,
  sizeMax,
  bytesMin: 1,
  convert: dynamicValue,
});

const mapOf = (element: DeclaredType, keySizeMax: number): DeclaredType => ({
  ...scalar(t.mapOf(t.STRING, element.type), ATTRIBUTES_MAX),
  element,
  keySizeMax,
});

const value = scalar(t.ANY, VALUE_MAX);
const quantity = scalar(t.structOf('kubernetes.Quantity'), 0);

/**
 * The fields of `device`. Attributes and capacities are keyed by domain, and then by identifier.
 */
const members: Readonly<Record<string, DeclaredType>> = {
  driver: scalar(t.STRING, DOMAIN_MAX),
  allowMultipleAllocations: scalar(t.BOOL, 1),
  attributes: mapOf({ ...mapOf(value, ID_MAX), anyField: value }, DOMAIN_MAX),
  capacity: mapOf(mapOf(quantity, ID_MAX), DOMAIN_MAX),
};

const device: DeclaredType = {
  ...scalar(t.structOf('kubernetes.DRADevice'), 0),
  fields: new Map(
    Object.entries(members).map(([property, declared]) => [property, { property, declared }]),
  ),
};

/** What is wrong with a selector, in upstream's words. */
export type SelectorFault = 'too complex' | { readonly error: string };

/**
 * Compiles a device selector, and returns its error, if any. The caller must have loaded the
 * expression engines.
 */
export function selectorFault(text: string): SelectorFault | undefined {
  const { expression, error } = compileExpression(text, {
    variables: { device: { declared: device } },
    macros: { bind: true },
  });
  if (!expression) return { error: `compilation failed: ${error}` };
  const { resultType, cost } = expression;
  if (resultType.kind !== 'bool' && resultType !== t.ANY) {
    const shown = t.showType(resultType).replace(/\bany\b/, 'google.protobuf.Any');
    return { error: `must evaluate to bool or the unknown type, not ${shown}` };
  }
  return cost.max > COST_MAX ? 'too complex' : undefined;
}
