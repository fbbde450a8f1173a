// The defaults in OpenAPI schemas, which are the values of unset fields in upstream's Go types.
import table from '../../../core/api/generated/field-schemas.json' with { type: 'json' };
import { alwaysPresent } from '../../../core/api/meta/go-shape.ts';
import type { FieldModel, Scalar } from '../../../core/api/meta/type-model.ts';

/** Required fields for which upstream publishes no default. */
const without: ReadonlySet<string> = new Set(table.withoutDefault);
/** The defaults that upstream's Go types declare explicitly on a field. */
const declared: ReadonlyMap<string, unknown> = new Map(Object.entries(table.defaults));

const ZEROS: Readonly<Partial<Record<Scalar, string | number | boolean>>> = {
  string: '',
  boolean: false,
  int32: 0,
  int64: 0,
  double: 0,
  number: 0,
};

/** The default of a field of the type `owner`; undefined when it has none. */
export function defaultOf(owner: string, { name, type, required }: FieldModel): unknown {
  const path = `${owner}.${name}`;
  if (without.has(path)) return undefined;
  if (declared.has(path)) return declared.get(path);
  const [, present] = alwaysPresent(owner).find(([member]) => member === name) ?? [];
  if (type.form === 'object') {
    const isMetadata = type.name === 'ObjectMeta' || type.name === 'ListMeta';
    return required || isMetadata || present ? {} : undefined;
  }
  if (type.form !== 'scalar') return undefined;
  return present ?? (required ? ZEROS[type.scalar] : undefined);
}
