// Decodes and encodes metadata.managedFields, which records who owns which fields (API-641).
// Entries that an operation does not change keep their object identity.
import { compareText } from '../../../base/pure/text.ts';
import type { ManagedFieldsEntry } from '../../generated/types.ts';
import type { Json } from '../object.ts';
import { isEmptySet, parseFieldSet, sortedSet, union, type FieldSet } from './field-set.ts';

export interface ManagerIdentity {
  readonly manager: string;
  readonly operation: 'Apply' | 'Update';
  readonly apiVersion: string;
  readonly subresource: string;
}

export interface Manager extends ManagerIdentity {
  /** Unique among the managers of an object. */
  readonly id: string;
  /** RFC 3339; undefined where upstream keeps none. */
  readonly time: string | undefined;
  readonly fields: FieldSet;
  /** The stored entry that this manager was decoded from. */
  readonly entry?: ManagedFieldsEntry | undefined;
}

/** Managers by identity. */
export type Managers = ReadonlyMap<string, Manager>;

/**
 * The maximum number of Update entries in an object. Beyond it, the oldest are merged into
 * `ancient-changes` (API-645).
 */
const UPDATE_MANAGERS_MAX = 10;
const ANCIENT = 'ancient-changes';

/** An applier has one entry for all API versions; an updater has one for each. */
function idOf({ manager, operation, apiVersion, subresource }: ManagerIdentity): string {
  const version = operation === 'Apply' ? '' : apiVersion;
  return `${operation}\n${manager}\n${version}\n${subresource}`;
}

/** A manager with its identity. */
export function withManagerId<T extends ManagerIdentity>(owner: T): T & { id: string } {
  return Object.assign({}, owner, { id: idOf(owner) });
}

type Owned = Pick<Manager, 'time' | 'fields' | 'entry'>;

/** Builds a Manager field by field, because properties after a spread are slow in V8. */
export function buildManager(
  owner: ManagerIdentity & { readonly id: string },
  owned: Owned,
): Manager {
  const { id, manager, operation, apiVersion, subresource } = owner;
  const { time, fields, entry } = owned;
  return { id, manager, operation, apiVersion, subresource, time, fields, entry };
}

/** Caches decoded stored entries, which need no validation and are shared by many revisions. */
const known = new WeakMap<ManagedFieldsEntry, Manager>();

/** The owners of a stored object. */
export function storedManagers(
  entries: readonly ManagedFieldsEntry[] | undefined,
): Map<string, Manager> {
  const managers = new Map<string, Manager>();
  for (const entry of entries ?? []) {
    let manager = known.get(entry);
    if (!manager) {
      manager = decodeEntry(entry);
      if (!manager) continue;
      manager = buildManager(manager, { time: manager.time, fields: manager.fields, entry });
      known.set(entry, manager);
    }
    managers.set(manager.id, manager);
  }
  return managers;
}

/**
 * Decodes the managedFields that a client sent. Returns undefined if any entry is invalid, because
 * upstream accepts either all entries or none.
 */
export function decodeManagers(
  entries: readonly ManagedFieldsEntry[],
): Map<string, Manager> | undefined {
  const managers = new Map<string, Manager>();
  for (const entry of entries) {
    const manager = known.get(entry) ?? decodeEntry(entry);
    if (!manager) return undefined;
    managers.set(manager.id, manager);
  }
  return managers;
}

function decodeEntry(entry: ManagedFieldsEntry): Manager | undefined {
  const { apiVersion = '', fieldsV1, manager = '', subresource = '', time } = entry;
  const operation = operationOf(entry);
  if (!operation || apiVersion === '' || entry.fieldsType !== 'FieldsV1') return undefined;
  const fields = parseFieldSet(fieldsV1);
  return fields && withManagerId({ manager, operation, apiVersion, subresource, time, fields });
}

function operationOf({ operation }: ManagedFieldsEntry): Manager['operation'] | undefined {
  return operation === 'Apply' || operation === 'Update' ? operation : undefined;
}

/** The list to store; undefined when nobody owns anything. */
export function encodeManagers(managers: Managers): ManagedFieldsEntry[] | undefined {
  if (managers.size === 0) return undefined;
  return [...managers.values()].sort(compareManagers).map(encodeManager);
}

function encodeManager(owner: Manager): ManagedFieldsEntry {
  if (owner.entry) return owner.entry;
  const { manager, operation, apiVersion, time, subresource } = owner;
  const entry: ManagedFieldsEntry = { manager, operation, apiVersion };
  if (manager === '') delete entry.manager;
  if (time !== undefined) entry.time = time;
  entry.fieldsType = 'FieldsV1';
  const fields = sortedSet(owner.fields);
  entry.fieldsV1 = fields as Json;
  if (subresource !== '') entry.subresource = subresource;
  known.set(entry, buildManager(owner, { time, fields, entry }));
  return entry;
}

function compareManagers(left: Manager, right: Manager): number {
  return (
    compareText(left.operation, right.operation) ||
    compareText(left.time ?? '', right.time ?? '') ||
    compareText(left.manager, right.manager) ||
    compareText(left.apiVersion, right.apiVersion) ||
    compareText(left.subresource, right.subresource)
  );
}

/** A copy with other fields. */
export function withOwnedFields(owner: Manager, fields: FieldSet): Manager {
  return buildManager(owner, { time: owner.time, fields });
}

/** True for a list that asks to forget all owners: `[]` or `[{}]` (API-647). */
export function clearsManagedFields(entries: readonly ManagedFieldsEntry[] | undefined): boolean {
  if (entries === undefined) return false;
  const [first = {}] = entries;
  return entries.length === 0 || (entries.length === 1 && Object.keys(first).length === 0);
}

/** API-645: merges the oldest Update entries of a version until there are few enough. */
export function capUpdateManagers(managers: Map<string, Manager>): void {
  if (managers.size <= UPDATE_MANAGERS_MAX) return;
  const updaters = [...managers.entries()].filter(([, { operation }]) => operation === 'Update');
  let count = updaters.length;
  if (count <= UPDATE_MANAGERS_MAX) return;
  updaters.sort(
    ([leftId, left], [rightId, right]) =>
      compareText(left.time ?? '', right.time ?? '') || compareText(leftId, rightId),
  );
  const firstOfVersion = new Map<string, string>();
  for (const [id, updater] of updaters) {
    if (count <= UPDATE_MANAGERS_MAX) return;
    const first = firstOfVersion.get(updater.apiVersion);
    if (first === undefined) {
      firstOfVersion.set(updater.apiVersion, id);
      continue;
    }
    mergeIntoBucket(managers, { first, id, updater });
    count -= 1;
  }
}

function mergeIntoBucket(
  managers: Map<string, Manager>,
  { first, id, updater }: { first: string; id: string; updater: Manager },
): void {
  const { apiVersion, time } = updater;
  const empty = withManagerId({
    manager: ANCIENT,
    operation: 'Update',
    apiVersion,
    subresource: '',
  } as const);
  const bucketId = empty.id;
  const bucket = managers.get(bucketId) ?? managers.get(first);
  if (!managers.has(bucketId)) managers.delete(first);
  const fields = union(updater.fields, bucket?.fields ?? {});
  if (id !== bucketId) managers.delete(id);
  managers.set(bucketId, { ...empty, time, fields });
}

/** Removes a manager that owns no fields. */
export function dropIfEmpty(managers: Map<string, Manager>, id: string): void {
  const owner = managers.get(id);
  if (owner && isEmptySet(owner.fields)) managers.delete(id);
}
