// Encodes a pod template as ControllerRevision data, from which revisions are compared and hashed
// (section 7 of the rules).
import type { ControllerRevision, PodTemplateSpec } from '../../api/generated/types.ts';
import { canonicalJson } from '../../api/meta/canonical-json.ts';
import { fnv32, safeEncode } from '../../api/meta/fnv.ts';
import { nameOf, type JsonObject } from '../../api/meta/object.ts';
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
