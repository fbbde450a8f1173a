// Computes each set's spec while the members are split between the two, and the patch that applies
// it.
import { semanticEqual } from '../../../core/api/meta/json-equal.ts';
import { isJsonObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  OVERRIDDEN_FIELDS,
  overriddenFieldsOf,
  membersOf,
  type OverriddenFields,
} from '../../../core/api/ordinal/move-record.ts';
import { formatOrdinals } from '../../../core/api/ordinal/ordinal-ranges.ts';

/** PVCs are always retained, because they may have the only copy of the data. */
const RETAIN = { whenDeleted: 'Retain', whenScaled: 'Retain' };

/**
 * Returns the spec fields with which a set runs only the consecutive members in `running`. A
 * StatefulSet is scaled to exactly those. In an OrdinalSet the other members are offline, so they
 * neither leave nor join. The OrdinalSet cannot judge the quorum or leader candidates alone, so the
 * move does that, and its updates are paused. Applying the old manifest resets `replicas`, but not
 * `ordinals.start`. An empty StatefulSet therefore starts at its first member if placeholders hold
 * the names (`areNamesHeld`), so that nothing is created. Otherwise it starts after its last
 * member, so that no member runs twice.
 */
export function specForRunning(
  kind: string,
  own: OverriddenFields,
  running: readonly number[],
  areNamesHeld = false,
): OverriddenFields {
  const members = membersOf({ own });
  const persistentVolumeClaimRetentionPolicy = RETAIN;
  if (kind === 'StatefulSet') {
    const start = running[0] ?? (areNamesHeld ? (members[0] ?? 0) : (members.at(-1) ?? 0) + 1);
    return { replicas: running.length, ordinals: { start }, persistentVolumeClaimRetentionPolicy };
  }
  const runs = new Set(running);
  const resting = formatOrdinals(members.filter((ordinal) => !runs.has(ordinal)));
  const ordinals = { ...own.ordinals, offline: resting === '' ? [] : resting.split(',') };
  const replicas = members.length;
  return { replicas, ordinals, persistentVolumeClaimRetentionPolicy, paused: true };
}

/** Normalizes zero values, which some servers omit and others keep. */
const plain = ({ ordinals, ...rest }: OverriddenFields) => {
  const { start = 0, removed = [], offline = [] } = ordinals ?? {};
  return { ...rest, ordinals: { start, removed, offline } };
};

export const hasOverriddenFields = (set: AnySet, shape: OverriddenFields) =>
  semanticEqual(plain(overriddenFieldsOf(set)), plain(shape));

/** A merge patch of the spec after which the set has these held fields, and no others. */
export const overriddenFieldsPatch = (set: AnySet, shape: OverriddenFields) =>
  patchOfFields(set, shape, OVERRIDDEN_FIELDS);

/** A merge patch of the spec after which the named fields are as in `wanted`. */
export function patchOfFields(set: AnySet, wanted: object, fields: readonly string[]): object {
  const before = { ...set.spec } as Record<string, unknown>;
  const after = wanted as Record<string, unknown>;
  const given = fields.filter((field) => (before?.[field] ?? after?.[field]) !== undefined);
  return Object.fromEntries(given.map((key) => [key, replacing(before?.[key], after?.[key])]));
}

function replacing(old: unknown, wanted: unknown): unknown {
  if (!isJsonObject(old) || !isJsonObject(wanted)) return wanted ?? null;
  const keys = new Set([...Object.keys(old), ...Object.keys(wanted)]);
  return Object.fromEntries([...keys].map((key) => [key, replacing(old[key], wanted[key])]));
}
