// Facts about upstream's Go structs that the type model lacks (../group-facts.ts): which fields are
// always serialized, are pointers, or hold quantities. Decoded objects then have the same fields as
// upstream, so revision hashes and no-op updates agree.
import table from '../generated/go-shape.json' with { type: 'json' };
import type { Json } from './object.ts';

type Members = ReadonlyArray<readonly [name: string, value: Json]>;

const pointers: ReadonlySet<string> = new Set(table.pointers);
const omitted: ReadonlySet<string> = new Set(table.omitted);
const quantities: ReadonlySet<string> = new Set(table.quantities);
const always = new Map(Object.entries(table.always as unknown as Record<string, Members>));

/**
 * True for an optional scalar that is a pointer in Go, so that its zero value differs from an
 * absent field.
 */
export function isPointerField(type: string, field: string): boolean {
  return pointers.has(`${type}.${field}`);
}

/** True for required fields that are not written when they are empty. */
export function omitsZero(type: string, field: string): boolean {
  return omitted.has(`${type}.${field}`);
}

/** True for fields that hold a quantity or a map of quantities. */
export function holdsQuantity(type: string, field: string): boolean {
  return quantities.has(`${type}.${field}`);
}

/** The fields that Go always serializes for this type, with their zero values. */
export function alwaysPresent(type: string): Members {
  return always.get(type) ?? [];
}
