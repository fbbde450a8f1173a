// Updates field ownership for a write (API-644, API-645). An apply also merges, prunes the fields
// that its manager has dropped, and detects conflicts.
import { compareBytewise } from '../canonical-json.ts';
import type { Json } from '../object.ts';
import { compareTyped, sameValue, type Comparison } from './compare.ts';
import {
  difference,
  EMPTY_SET,
  fieldPaths,
  intersection,
  isEmptySet,
  union,
  type FieldSet,
} from './field-set.ts';
import {
  dropIfEmpty,
  withOwnedFields,
  type Manager,
  type ManagerIdentity,
  type Managers,
} from './managers.ts';
import { mergeTyped } from './merge.ts';
import type { FieldFilter } from './reset-fields.ts';
import type { TypeSchema } from './type-schema.ts';
import { fieldsOf, removeFields, withDeclaredParents } from './typed-fields.ts';

/**
 * The schema and API version of an object, and the filter for the fields that this write may own.
 */
export interface WriteSchemaContext {
  readonly schema: TypeSchema;
  readonly apiVersion: string;
  /** Versions whose field sets are understood; entries of other versions are dropped. */
  readonly versions: ReadonlySet<string>;
  readonly filter: FieldFilter;
}

/** A field that another manager owns and that the apply would change. */
export interface FieldConflict {
  readonly manager: Manager;
  readonly path: readonly string[];
}

/** An apply would change fields of other managers. The conflicts are sorted by manager. */
export class ApplyConflictError extends Error {
  override name = 'ApplyConflictError';
  readonly conflicts: readonly FieldConflict[];

  constructor(conflicts: readonly FieldConflict[]) {
    super(`${conflicts.length} conflicts`);
    this.conflicts = [...conflicts].sort((left, right) =>
      compareBytewise(left.manager.manager, right.manager.manager),
    );
  }
}

interface Change {
  readonly live: Json;
  readonly object: Json;
  /** Id of the owner that writes; its entry is left alone. */
  readonly writer: string;
  readonly force: boolean;
}

/** Removes the changed fields from all other managers. Throws ApplyConflictError unless forced. */
function takeFromOthers(
  typing: WriteSchemaContext,
  managers: Map<string, Manager>,
  { live, object, writer, force }: Change,
): Comparison {
  const whole = compareTyped(typing.schema, live, object);
  const compared = {
    removed: typing.filter(whole.removed),
    modified: typing.filter(whole.modified),
    added: typing.filter(whole.added),
  };
  if (managers.size === 0) return compared;
  const changed = union(compared.modified, compared.added);
  const conflicts: FieldConflict[] = [];
  for (const [id, owner] of managers) {
    if (id === writer) continue;
    if (!typing.versions.has(owner.apiVersion)) managers.delete(id);
    else if (!force) {
      const paths = fieldPaths(intersection(owner.fields, changed));
      conflicts.push(...paths.map((path) => ({ manager: owner, path })));
    }
  }
  if (conflicts.length > 0) throw new ApplyConflictError(conflicts);
  const gone = union(changed, compared.removed);
  if (isEmptySet(gone)) return compared;
  for (const [id, owner] of managers) {
    const rest = id === writer ? owner.fields : difference(owner.fields, gone);
    if (rest === owner.fields) continue;
    managers.set(id, withOwnedFields(owner, rest));
    dropIfEmpty(managers, id);
  }
  return compared;
}

/**
 * For an update: returns the changed fields, which the writer now owns alone. Removed fields lose
 * all owners. Modifies `managers`.
 */
export function takeOverChangedFields(
  typing: WriteSchemaContext,
  managers: Map<string, Manager>,
  { live, object, writer }: Omit<Change, 'force'>,
): FieldSet {
  const compared = takeFromOthers(typing, managers, { live, object, writer, force: true });
  const own = managers.get(writer);
  const kept = own && difference(own.fields, compared.removed);
  if (own && kept && kept !== own.fields) {
    managers.set(writer, withOwnedFields(own, kept));
    dropIfEmpty(managers, writer);
  }
  return union(compared.modified, compared.added);
}

export interface ApplyInput {
  readonly live: Json;
  readonly config: Json;
  readonly applier: ManagerIdentity & { readonly id: string };
  readonly force: boolean;
}

export interface AppliedConfiguration {
  /** Undefined when nothing changes. */
  readonly object: Json | undefined;
  readonly managers: Map<string, Manager>;
}

/** Merges a configuration into the live object. Throws ApplyConflictError, TypedValueError. */
export function applyConfiguration(
  typing: WriteSchemaContext,
  owners: Managers,
  { live, config, applier, force }: ApplyInput,
): AppliedConfiguration {
  const managers = new Map(owners);
  const { id } = applier;
  const last = managers.get(id);
  const fields = typing.filter(fieldsOf(typing.schema, config));
  managers.set(id, { ...applier, time: last?.time, fields });
  const merged = mergeTyped(typing.schema, live, config) ?? null;
  const object = prune(typing, managers, { merged, last: last?.fields ?? EMPTY_SET });
  takeFromOthers(typing, managers, { live, object, writer: id, force });
  dropIfEmpty(managers, id);
  return { object: sameValue(live, object) ? undefined : object, managers };
}

/**
 * Removes the fields that were in the applier's previous configuration but are not in its new one,
 * unless another manager owns them.
 */
function prune(
  { schema, versions }: WriteSchemaContext,
  managers: Managers,
  { merged, last }: { merged: Json; last: FieldSet },
): Json {
  if (isEmptySet(last)) return merged;
  const expanded = (set: FieldSet) => withDeclaredParents(schema, set);
  const all = expanded(fieldsOf(schema, merged));
  let owned: FieldSet = EMPTY_SET;
  for (const { apiVersion, fields } of managers.values()) {
    if (versions.has(apiVersion)) owned = union(owned, fields);
  }
  const without = (value: Json, gone: FieldSet) => removeFields(schema, value, gone) ?? null;
  const fieldsLeft = (value: Json) => expanded(fieldsOf(schema, value));
  const pruned = without(merged, expanded(last));
  // Restore fields that other managers own, and those that this applier never owned.
  const kept = without(merged, difference(all, union(fieldsLeft(pruned), expanded(owned))));
  const gone = intersection(difference(all, fieldsLeft(kept)), expanded(last));
  return without(merged, gone);
}
