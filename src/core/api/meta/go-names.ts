// Names of kube-apiserver's Go types, as they appear in decoding errors (API-922).
import table from '../generated/go-names.json' with { type: 'json' };
import type { EmbeddedGoStruct } from '../group-facts.ts';
import type { TypeRef } from './type-model.ts';

/** Types with another name in Go. Our model needs unique names, because it has no packages. */
export const GO_TYPE_RENAMES: ReadonlyMap<string, string> = new Map(Object.entries(table.renamed));

const embedded = new Map<string, EmbeddedGoStruct>(Object.entries(table.embedded));
const valueTypes = new Map(Object.entries(table.values));
const wholeTypes = new Map(Object.entries(table.wholes));

const SCALARS: Readonly<Record<string, string>> = {
  boolean: 'bool',
  double: 'float64',
  number: 'float64',
  bytes: '[]uint8',
  'int-or-string': 'int32',
  time: 'string',
  microtime: 'string',
  any: 'interface {}',
};

export function goStruct(type: string): string {
  return GO_TYPE_RENAMES.get(type) ?? type;
}

/** The struct embedded in `type` that declares the field; undefined for the type's own fields. */
export function embeddedIn(type: string, field: string): string | undefined {
  const inner = embedded.get(type);
  const declares = inner?.only?.includes(field) ?? inner?.except?.includes(field) === false;
  return declares ? inner?.struct : undefined;
}

/** The Go type of a value; `field` (`Type.field`) tells named types apart. */
export function goTypeName(type: TypeRef, field: string): string {
  switch (type.form) {
    case 'list':
      return wholeTypes.get(field) ?? `[]${goTypeName(type.item, field)}`;
    case 'map':
      return wholeTypes.get(field) ?? `map[string]${goTypeName(type.value, field)}`;
    case 'object':
      return `v1.${goStruct(type.name)}`;
    default:
      if (type.scalar === 'string') return valueTypes.get(field) ?? 'string';
      return SCALARS[type.scalar] ?? type.scalar;
  }
}
