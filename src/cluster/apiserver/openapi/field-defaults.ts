// The defaults that schemas tell: what the reference's Go types hold in a field that was left out.
import table from '../../../core/api/generated/field-schemas.json' with { type: 'json' };
import { alwaysPresent } from '../../../core/api/meta/go-shape.ts';
import type { FieldModel, Scalar } from '../../../core/api/meta/type-model.ts';

/** Must not be left out, and are nothing in the reference when they are. */
const without: ReadonlySet<string> = new Set(table.withoutDefault);
/** Declared beside the field in the reference's types. */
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
