// Encodes a pod template as ControllerRevision data, from which revisions are compared and hashed
// (section 7 of the rules).
import type { ControllerRevision, PodTemplateSpec } from '../../api/generated/types.ts';
import { canonicalJson } from '../../api/meta/canonical-json.ts';
import { fnv32, safeEncode } from '../../api/meta/fnv.ts';
import { deepFreeze, nameOf, type JsonObject } from '../../api/meta/object.ts';
import { applyStrategicMerge } from '../../api/meta/patch/strategic-merge.ts';
import { builtinTypes } from '../../api/meta/type-model.ts';
import type { AnySet } from '../../api/ordinal/any-set.ts';
import { memoizedPair } from '../../base/pure/memoize.ts';
import { compareText } from '../../base/pure/text.ts';

const canonicalData = new WeakMap<object, string>();

/**
 * Builds revision data that holds only the template, as a patch that replaces it (SS-511). The keys
 * are sorted, because kubectl compares the data with the current template byte by byte.
 */
export function templateData(template: PodTemplateSpec | undefined): JsonObject {
  const text = canonicalJson({ spec: { template: { ...template, $patch: 'replace' } } });
  const data = JSON.parse(text) as JsonObject;
  canonicalData.set(data, text);
  return data;
}

/**
 * The canonical text of a revision's data (SS-512), from which equality (SS-519) and the hash are
 * computed.
 */
export function dataText(data: unknown): string {
  if (typeof data !== 'object' || data === null) return canonicalJson(data ?? null);
  let text = canonicalData.get(data);
  if (text === undefined) {
    text = canonicalJson(data);
    canonicalData.set(data, text);
  }
  return text;
}

/** SS-513: the FNV-1 hash of the data and the collision count, safe-encoded for names. */
export function revisionHash(text: string, collisionCount: number): string {
  return safeEncode(String(fnv32(text + String(collisionCount))));
}

/** Ascending by revision, creation time, name (SS-518). */
export function sortRevisions(revisions: readonly ControllerRevision[]): ControllerRevision[] {
  return [...revisions].sort(
    (a, b) =>
      Number(a.revision) - Number(b.revision) ||
      compareText(a.metadata.creationTimestamp ?? '', b.metadata.creationTimestamp ?? '') ||
      compareText(nameOf(a), nameOf(b)),
  );
}

/** The live set with the revision's data merged over it (SS-529). */
export function setAtRevision(set: AnySet, revision: ControllerRevision): AnySet {
  const merged = applyStrategicMerge(set as unknown as JsonObject, revision.data as JsonObject, {
    type: 'StatefulSet',
    model: builtinTypes,
  });
  return merged as unknown as AnySet;
}

/** The pod template that pods of a revision are built from; frozen, as it is shared. */
export const templateAtRevision = memoizedPair(
  (set: AnySet, revision: ControllerRevision): PodTemplateSpec =>
    deepFreeze(structuredClone(setAtRevision(set, revision).spec?.template ?? {})),
);

export const ROLLOUT_FAILED = 'apps.ordinal.dev/rollout-failed';

/** Why the last rollout of the revision failed; undefined if none is known to have failed. */
export function recordedFailure({ metadata }: ControllerRevision): string | undefined {
  return metadata.annotations?.[ROLLOUT_FAILED];
}
