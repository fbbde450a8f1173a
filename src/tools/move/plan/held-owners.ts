// A move changes some fields of the spec (the held fields), and so becomes their field manager.
// Afterwards it returns them to their earlier managers. Otherwise the next server-side apply by
// Helm or Flux would report a conflict.
import type { ManagedFieldsEntry } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { OVERRIDDEN_FIELDS } from '../../../core/api/ordinal/move-record.ts';

type Fields = Readonly<Record<string, object | undefined>>;

/** `suspend` is the field of a CronJob, and `replicas` also that of a Deployment. */
const HELD_KEYS = new Set([...OVERRIDDEN_FIELDS, 'suspend'].map((field) => `f:${field}`));

const keyOf = ({ manager, operation, subresource }: ManagedFieldsEntry) =>
  `${manager} ${operation} ${subresource ?? ''}`;

const fieldsOf = ({ fieldsV1 }: ManagedFieldsEntry) => (fieldsV1 ?? {}) as Fields;

const specFields = (entry: ManagedFieldsEntry | undefined, { isHeld }: { isHeld: boolean }) =>
  Object.entries((entry && fieldsOf(entry)['f:spec']) ?? {}).filter(
    ([key]) => HELD_KEYS.has(key) === isHeld,
  );

/** The managers of the held fields, with only those fields. */
export function overriddenFieldManagersOf({ metadata }: KubernetesObject): ManagedFieldsEntry[] {
  return (metadata.managedFields ?? []).flatMap((entry) => {
    const held = specFields(entry, { isHeld: true });
    return held.length === 0 ? [] : { ...entry, fieldsV1: { 'f:spec': Object.fromEntries(held) } };
  });
}

/**
 * The `managedFields` for `set` after the move. They are those of the source set, and the held
 * fields go back to the managers that had them before the move.
 */
export function ownersAfterMove(
  set: KubernetesObject,
  source: KubernetesObject,
  heldOwners: readonly ManagedFieldsEntry[],
): ManagedFieldsEntry[] {
  const moved = (source.metadata.managedFields ?? []).filter(
    (entry) => entry.subresource !== 'status',
  );
  const emptied = heldOwners.map((entry) => ({ ...entry, fieldsV1: {} }));
  const all = [...emptied, ...(set.metadata.managedFields ?? []), ...moved];
  return [...new Map(all.map((entry) => [keyOf(entry), entry]))].flatMap(([key, entry]) => {
    const before = heldOwners.find((owner) => keyOf(owner) === key);
    const spec = [...specFields(entry, { isHeld: false }), ...specFields(before, { isHeld: true })];
    const { 'f:spec': _spec, ...rest } = fieldsOf(entry);
    const fieldsV1 = spec.length > 0 ? { ...rest, 'f:spec': Object.fromEntries(spec) } : rest;
    return Object.keys(fieldsV1).length > 0 ? { ...entry, fieldsV1 } : [];
  });
}
