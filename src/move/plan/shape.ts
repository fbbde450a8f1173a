// What the spec of each set is while they share their members, and the patch that makes it so.
import { semanticEqual } from '../../api/meta/json-equal.ts';
import type { AnySet } from '../../api/ordinal/any-set.ts';
import { formatOrdinals } from '../../api/ordinal/ordinal-ranges.ts';
import { HELD_FIELDS, heldFieldsOf, membersOf, type HeldFields } from './record.ts';

/** A claim stays, whatever becomes of pod and set: it may have the only data. */
const RETAIN = { whenDeleted: 'Retain', whenScaled: 'Retain' };

/**
 * The fields of a set that runs just these members, which follow each other.
 *
 * A StatefulSet has only them. For an OrdinalSet the others are at rest: so they neither leave nor
 * join. It can count neither a quorum nor heirs alone, so the move does; and it updates nothing.
 */
export function shapeOf(kind: string, own: HeldFields, running: readonly number[]): HeldFields {
  const members = membersOf({ own });
  const persistentVolumeClaimRetentionPolicy = RETAIN;
  if (kind === 'StatefulSet') {
    const start = running[0] ?? (members.at(-1) ?? 0) + 1;
    return { replicas: running.length, ordinals: { start }, persistentVolumeClaimRetentionPolicy };
  }
  const runs = new Set(running);
  const resting = formatOrdinals(members.filter((ordinal) => !runs.has(ordinal)));
  const ordinals = { ...own.ordinals, offline: resting === '' ? [] : resting.split(',') };
  const replicas = members.length;
  return { replicas, ordinals, persistentVolumeClaimRetentionPolicy, paused: true };
}

/** Servers leave out what is 0, or keep it. */
const plain = ({ ordinals, ...rest }: HeldFields) => {
  const { start = 0, removed = [], offline = [] } = ordinals ?? {};
  return { ...rest, ordinals: { start, removed, offline } };
};

export const hasShape = (set: AnySet, shape: HeldFields) =>
  semanticEqual(plain(heldFieldsOf(set)), plain(shape));

/** A merge patch of the spec after which the set has these fields, and none of them besides. */
export function patchTo(set: AnySet, shape: HeldFields): object {
  const isMap = (value: unknown): value is Record<string, unknown> =>
    typeof value === 'object' && value !== null && !Array.isArray(value);
  const replacing = (old: unknown, wanted: unknown): unknown => {
    if (!isMap(old) || !isMap(wanted)) return wanted ?? null;
    const keys = new Set([...Object.keys(old), ...Object.keys(wanted)]);
    return Object.fromEntries([...keys].map((key) => [key, replacing(old[key], wanted[key])]));
  };
  const fields = HELD_FIELDS.filter((field) => (set.spec?.[field] ?? shape[field]) !== undefined);
  return Object.fromEntries(fields.map((one) => [one, replacing(set.spec?.[one], shape[one])]));
}
