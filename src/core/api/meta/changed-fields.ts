// Lists the fields that differ between an object's current state and a proposed one.
import { jsonEqual } from './json-equal.ts';
import { isJsonObject, memberOf, type Json, type JsonObject } from './object.ts';
import { LAST_APPLIED } from './patch/last-applied.ts';

export interface FieldChange {
  /** The path of the field, such as `spec.template.spec.containers[nginx].image`. */
  readonly field: string;
  /** Absent if the field is added. */
  readonly from?: Json;
  /** Absent if the field is removed. */
  readonly to?: Json;
}

/** Metadata fields that the API server sets. */
const OF_SERVER = ['managedFields', 'resourceVersion', 'generation', 'uid', 'creationTimestamp'];

export function changedFields(live: object, wanted: object): FieldChange[] {
  return compare(ownPart(live as JsonObject), ownPart(wanted as JsonObject), '');
}

function ownPart({ status: _status, ...object }: JsonObject): JsonObject {
  const metadata = object['metadata'];
  if (!isJsonObject(metadata)) return object;
  const own = Object.entries(metadata).filter(([name]) => !OF_SERVER.includes(name));
  const { [LAST_APPLIED]: _, ...annotations } = (metadata['annotations'] ?? {}) as JsonObject;
  return { ...object, metadata: { ...Object.fromEntries(own), annotations } };
}

function compare(from: Json | undefined, to: Json | undefined, field: string): FieldChange[] {
  if (jsonEqual(from, to)) return [];
  if (isJsonObject(from) && isJsonObject(to)) {
    const names = [...new Set([...Object.keys(from), ...Object.keys(to)])];
    return names.flatMap((name) =>
      compare(memberOf(from, name), memberOf(to, name), pathOf(field, name)),
    );
  }
  if (Array.isArray(from) && Array.isArray(to)) {
    const parts = compareItems(from, to, field);
    // If only the order differs, the whole list is reported below.
    if (parts && parts.length > 0) return parts;
  }
  return [{ field, ...(from === undefined ? {} : { from }), ...(to === undefined ? {} : { to }) }];
}

const pathOf = (parent: string, name: string) =>
  /^[A-Za-z][\w-]*$/.test(name) ? `${parent}${parent && '.'}${name}` : `${parent}[${name}]`;

/** Compares list items by name, if all have unique names. */
function compareItems(from: readonly Json[], to: readonly Json[], field: string) {
  const named = (items: readonly Json[]) => {
    const entries = items.map((item) => [nameOf(item), item] as const);
    const found = new Map(entries);
    return found.size === items.length && !found.has(undefined) ? found : undefined;
  };
  const old = named(from);
  const wanted = named(to);
  if (!old || !wanted) return undefined;
  const names = [...new Set([...old.keys(), ...wanted.keys()])];
  return names.flatMap((name) => compare(old.get(name), wanted.get(name), `${field}[${name}]`));
}

/**
 * Returns the name of a list item: its `name`, or else its `metadata.name`, as in a claim template.
 */
function nameOf(item: Json): string | undefined {
  if (!isJsonObject(item)) return undefined;
  const metadata = memberOf(item, 'metadata');
  const name = memberOf(item, 'name') ?? (isJsonObject(metadata) ? metadata['name'] : undefined);
  return typeof name === 'string' ? name : undefined;
}
