// The only code that changes managedFields, for both updates and applies (API-640 … API-653). It is
// pure; the API server calls it before admission.
import type { ManagedFieldsEntry } from '../../generated/types.ts';
import { jsonEqual } from '../json-equal.ts';
import { isJsonObject, type Json, type JsonObject, type KubernetesObject } from '../object.ts';
import {
  difference,
  EMPTY_SET,
  fieldSetOf,
  hasField,
  isEmptySet,
  union,
  type FieldSet,
} from './field-set.ts';
import { KUBECTL, lastAppliedFields, withLastApplied } from './last-applied.ts';
import { TypedValueError } from './list-items.ts';
import {
  buildManager,
  capUpdateManagers,
  clearsManagedFields,
  decodeManagers,
  dropIfEmpty,
  encodeManagers,
  storedManagers,
  withManagerId,
  type Manager,
  type Managers,
} from './managers.ts';
import {
  applyConfiguration,
  ApplyConflictError,
  takeOverChangedFields,
  type AppliedConfiguration,
  type WriteSchemaContext,
} from './updater.ts';

export interface FieldManagement extends WriteSchemaContext {
  readonly subresource: string;
  /** The time of the request, RFC 3339 with whole seconds. */
  readonly now: string;
  /** The object before anything was set. */
  readonly empty: JsonObject;
}

type Entries = ManagedFieldsEntry[] | undefined;

/** The manager of the fields that an object had before its first apply. */
const BEFORE_FIRST_APPLY = 'before-first-apply';

/** API-643: fields that never have a manager. */
const unowned = fieldSetOf(
  ['f:apiVersion'],
  ['f:kind'],
  ['f:metadata'],
  ...[
    'name',
    'namespace',
    'creationTimestamp',
    'selfLink',
    'uid',
    'clusterName',
    'generation',
    'managedFields',
    'resourceVersion',
  ].map((name) => ['f:metadata', `f:${name}`]),
);

export interface UpdateRequest {
  /** The stored object; undefined for a create. */
  readonly live: KubernetesObject | undefined;
  /** The new object with its defaults. The client may have set its managedFields. */
  readonly object: KubernetesObject;
  readonly manager: string;
}

/**
 * Computes the managedFields after a create, update or patch (API-645). If the old and new objects
 * cannot be compared, returns the stored managedFields.
 */
export function managedFieldsAfterUpdate(
  management: FieldManagement,
  { live, object, manager }: UpdateRequest,
): Entries {
  const stored = live?.metadata.managedFields;
  // A client can set managedFields directly, but not through a subresource.
  const sent = management.subresource === '' ? object.metadata.managedFields : undefined;
  const managers = startingManagers(stored, sent);
  // An object without managedFields stays untracked until its first apply.
  if (managers.size === 0 && live) return undefined;
  try {
    const before = live ? untracked(live) : management.empty;
    claimChanges(management, managers, { live: before, object: untracked(object), manager });
  } catch (error) {
    if (error instanceof TypedValueError) return stored;
    throw error;
  }
  return sameList(encodeManagers(managers), stored);
}

/** Returns the stored list itself if the new one has identical entries. */
function sameList(entries: Entries, stored: Entries): Entries {
  if (entries?.length !== stored?.length) return entries;
  return entries?.every((entry, index) => entry === stored?.[index]) ? stored : entries;
}

/** API-647: the client's managedFields if they are valid, otherwise the stored ones. */
function startingManagers(stored: Entries, sent: Entries): Map<string, Manager> {
  if (clearsManagedFields(sent)) return new Map();
  const known = storedManagers(stored);
  if (sent && sent !== stored) {
    const decoded = decodeManagers(knownEntries(sent, stored));
    if (decoded && decoded.size > 0) return withoutEmpty(decoded);
  }
  return known;
}

/** The managers that own something. */
function withoutEmpty(managers: Map<string, Manager>): Map<string, Manager> {
  for (const id of managers.keys()) dropIfEmpty(managers, id);
  return managers;
}

/**
 * For each entry that a client sent back unchanged, substitutes the stored entry object, so that
 * later code can recognize it by identity.
 */
function knownEntries(sent: ManagedFieldsEntry[], stored: Entries): ManagedFieldsEntry[] {
  return sent.map((entry, index) => {
    const same = stored?.[index];
    return same && jsonEqual(same, entry) ? same : entry;
  });
}

/** The object without its managedFields, which nobody owns. */
function untracked(object: KubernetesObject): Json {
  const json = object as unknown as JsonObject;
  if (object.metadata.managedFields === undefined) return json;
  const { managedFields: _, ...metadata } = object.metadata;
  return { ...json, metadata: metadata as JsonObject };
}

interface Claim {
  readonly live: Json;
  readonly object: Json;
  readonly manager: string;
}

/** Makes `manager` the owner of all fields that differ between `live` and `object`. */
function claimChanges(
  management: FieldManagement,
  managers: Map<string, Manager>,
  { live, object, manager }: Claim,
): void {
  const { apiVersion, subresource, now } = management;
  const owner = withManagerId({ manager, operation: 'Update', apiVersion, subresource } as const);
  const { id } = owner;
  const taken = takeOverChangedFields(management, managers, { live, object, writer: id });
  const fields = difference(taken, unowned);
  if (!isEmptySet(fields)) {
    const previous = managers.get(id)?.fields ?? EMPTY_SET;
    managers.set(id, buildManager(owner, { time: now, fields: union(previous, fields) }));
  }
  capUpdateManagers(managers);
}

export interface ApplyRequest {
  /** The stored object, or the empty one for a create. */
  readonly live: JsonObject;
  readonly stored: Entries;
  readonly config: JsonObject;
  readonly manager: string;
  readonly force: boolean;
}

export interface ApplyOutcome {
  /** The merged object. It is not yet decoded and has no managedFields. */
  readonly object: JsonObject;
  readonly managedFields: Entries;
}

/**
 * The object after an apply, and its owners (API-644). The configuration must be valid for the
 * schema. Throws ApplyConflictError, and TypedValueError for a live object that can't be merged.
 */
export function applyWithManagedFields(
  management: FieldManagement,
  { live, stored, config, manager, force }: ApplyRequest,
): ApplyOutcome {
  const managers = storedManagers(stored);
  if (managers.size === 0) {
    const { empty } = management;
    claimChanges(management, managers, { live: empty, object: live, manager: BEFORE_FIRST_APPLY });
  }
  const request = { live, config, manager, force };
  const applied = applyTakingOver(management, managers, request);
  const object = (applied.object ?? live) as JsonObject;
  return {
    object: manager === KUBECTL ? withLastApplied(object, config) : object,
    managedFields: encodeManagers(stamped(management, applied, manager)),
  };
}

type Attempt = Omit<ApplyRequest, 'stored'>;

/** API-650: kubectl may take over the fields of its earlier client-side apply. */
function applyTakingOver(
  management: FieldManagement,
  managers: Managers,
  { live, config, manager, force }: Attempt,
): AppliedConfiguration {
  const { apiVersion, subresource } = management;
  const applier = withManagerId({ manager, operation: 'Apply', apiVersion, subresource } as const);
  const attempt = (forced: boolean) =>
    applyConfiguration(management, managers, { live, config, applier, force: forced });
  try {
    return attempt(force);
  } catch (error) {
    if (!(error instanceof ApplyConflictError) || manager !== KUBECTL) throw error;
    const own = lastAppliedFields(management, live);
    const others = error.conflicts.filter(({ path }) => !hasField(own, path));
    if (others.length > 0) throw new ApplyConflictError(others);
    return attempt(true);
  }
}

/**
 * Removes the fields that no manager may own from the applier's entry, and updates the entry's time
 * if the object changed.
 */
function stamped(
  management: FieldManagement,
  applied: AppliedConfiguration,
  manager: string,
): Managers {
  const { managers } = applied;
  const { apiVersion, subresource, now } = management;
  const { id } = withManagerId({ manager, operation: 'Apply', apiVersion, subresource } as const);
  const owner = managers.get(id);
  if (!owner) return managers;
  const fields: FieldSet = difference(owner.fields, unowned);
  const time = applied.object === undefined ? owner.time : now;
  managers.set(id, buildManager(owner, { time, fields }));
  dropIfEmpty(managers, id);
  return managers;
}

/** True when two lists of owners differ in nothing but times. */
export function sameManagedFields(left: Entries = [], right: Entries = []): boolean {
  if (left === right) return true;
  if (left.length !== right.length) return false;
  return left.every((entry, index) => {
    const other = right[index];
    return entry === other || (other !== undefined && sameOwner(entry, other));
  });
}

function sameOwner(left: ManagedFieldsEntry, right: ManagedFieldsEntry): boolean {
  return (
    left.manager === right.manager &&
    left.operation === right.operation &&
    left.apiVersion === right.apiVersion &&
    left.subresource === right.subresource &&
    jsonEqual(left.fieldsV1, right.fieldsV1)
  );
}

/** True if an applied configuration sets managedFields. */
export function setsManagedFields(config: JsonObject): boolean {
  const { metadata } = config;
  return isJsonObject(metadata) && (metadata['managedFields'] ?? null) !== null;
}
