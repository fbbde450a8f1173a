// Per-member overrides of an OrdinalSet (OS-204), which are patches to its pod and claim templates.
import type { Embedded, PersistentVolumeClaim, PodTemplateSpec } from '../generated/types.ts';
import { compareBytewise } from '../meta/canonical-json.ts';
import { fnv32 } from '../meta/fnv.ts';
import { nameOf, type Json, type JsonObject } from '../meta/object.ts';
import { applyStrategicMerge } from '../meta/patch/strategic-merge.ts';
import { builtinTypes, type TypeRef } from '../meta/type-model.ts';
import type { AnySet, AnySetOverride } from './any-set.ts';
import { parseRanges, type Range, rangeContaining } from './ordinal-ranges.ts';

/** The pod annotation whose value is the member's `overrideMark`. */
export const OVERRIDE_ANNOTATION = 'apps.ordinal.dev/override';

/** Caches parsed ranges, because every plan looks them up for every member. */
const parsed = new WeakMap<AnySetOverride['ordinals'], readonly Range[]>();

function overridesOf({ spec }: AnySet, ordinal: number): readonly AnySetOverride[] {
  return (spec?.overrides ?? []).filter(({ ordinals }) => {
    const ranges = parsed.get(ordinals) ?? parseRanges(ordinals);
    parsed.set(ordinals, ranges);
    return rangeContaining(ranges, ordinal) !== undefined;
  });
}

function merged<T>(original: T, patch: object, type: string): T {
  const options = { type, model: builtinTypes };
  return applyStrategicMerge(original as JsonObject, patch as Json, options) as T;
}

/** Throws StatusError for an invalid patch. */
export const mergeTemplate = (template: PodTemplateSpec, patch: object): PodTemplateSpec =>
  merged(template, patch, 'PodTemplateSpec');

/** The template of the pod of an ordinal; the later of two overrides wins. */
export function memberTemplate(
  set: AnySet,
  ordinal: number,
  template: PodTemplateSpec,
): PodTemplateSpec {
  return overridesOf(set, ordinal).reduce(
    (result, override) => mergeTemplate(result, override.template ?? {}),
    template,
  );
}

/** The claim templates of an ordinal; an override changes those that it names. */
export function memberClaims(
  set: AnySet,
  ordinal: number,
): readonly Embedded<PersistentVolumeClaim>[] {
  const templates = set.spec?.volumeClaimTemplates ?? [];
  const patches = overridesOf(set, ordinal).flatMap(
    (override) => override.volumeClaimTemplates ?? [],
  );
  if (patches.length === 0) return templates;
  return templates.map((template) =>
    patches
      .filter((patch) => nameOf(patch) === nameOf(template))
      .reduce((result, patch) => merged(result, patch, 'PersistentVolumeClaim'), template),
  );
}

/**
 * Identifies the overrides and fencing that apply to a member; empty if there are none. The order
 * of keys does not count (OS-205).
 */
export function overrideMark(set: AnySet, ordinal: number): string {
  return markOf(markedParts(set, ordinal).map(withSortedKeys));
}

/** The mark of earlier versions, which did not sort keys. */
export function legacyOverrideMark(set: AnySet, ordinal: number): string {
  return markOf(markedParts(set, ordinal));
}

function markedParts(set: AnySet, ordinal: number): unknown[] {
  const patches = overridesOf(set, ordinal).flatMap(({ template }) => template ?? []);
  const { fencing } = set.spec ?? {};
  return fencing ? [...patches, { fencing }] : patches;
}

const markOf = (parts: readonly unknown[]) =>
  parts.length === 0 ? '' : fnv32(JSON.stringify(parts)).toString(16);

function withSortedKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedKeys);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).toSorted(([a], [b]) => compareBytewise(a, b));
  return Object.fromEntries(entries.map(([key, member]) => [key, withSortedKeys(member)]));
}

/**
 * OS-206: returns a message for each unknown field in an override. The API server cannot report
 * these fields, because a patch has no schema.
 */
export function unknownOverrideFields({ spec }: AnySet): string[] {
  return (spec?.overrides ?? []).flatMap(({ template, volumeClaimTemplates = [] }, at) => [
    ...unknownIn(template, { form: 'object', name: 'PodTemplateSpec' }, `[${at}].template`),
    ...volumeClaimTemplates.flatMap((claim, index) =>
      unknownIn(
        claim,
        { form: 'object', name: 'PersistentVolumeClaim' },
        `[${at}].volumeClaimTemplates[${index}]`,
      ),
    ),
  ]);
}

function unknownIn(value: unknown, type: TypeRef, path: string): string[] {
  if (typeof value !== 'object' || value === null || type.form === 'scalar') return [];
  return Object.entries(value).flatMap(([key, member]) => {
    if (key.startsWith('$')) return []; // a directive of the patch
    if (type.form === 'list') return unknownIn(member, type.item, `${path}[${key}]`);
    const known =
      type.form === 'map' ? type.value : builtinTypes.type(type.name)?.fields.get(key)?.type;
    const place = `${path}.${key}`;
    return known ? unknownIn(member, known, place) : [`unknown field "spec.overrides${place}"`];
  });
}
