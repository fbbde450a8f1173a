// Finds the line of a manifest that an error of the API server is about.
import { isMap, isScalar, isSeq, LineCounter, parseAllDocuments, type Node } from 'yaml';
import { isBuiltIn } from '../../core/api/meta/built-in.ts';
import { DecodeError, type ValuePath } from '../../core/api/meta/decode-context.ts';
import { decodeObject } from '../../core/api/meta/decode.ts';
import { nameOf, type JsonObject, type KubernetesObject } from '../../core/api/meta/object.ts';
import { builtinTypes } from '../../core/api/meta/type-model.ts';

/**
 * The line of the field that `problem` names. If the manifest lacks that field, it is the line of
 * the closest one above it, or else that of the object.
 */
export function manifestLineOfProblem(
  text: string,
  manifest: KubernetesObject,
  problem: string,
): number {
  const lineCounter = new LineCounter();
  const roots = parseAllDocuments(text, { lineCounter, uniqueKeys: false }).flatMap(
    ({ contents }): unknown[] => {
      const items = isMap(contents) ? contents.get('items') : undefined;
      return isSeq(items) ? items.items : [contents];
    },
  );
  const isMeant = (candidate: unknown) =>
    isMap(candidate) &&
    candidate.get('kind') === manifest.kind &&
    candidate.getIn(['metadata', 'name']) === nameOf(manifest) &&
    (candidate.getIn(['metadata', 'namespace']) ?? '') === (manifest.metadata.namespace ?? '');
  let value = roots.find(isMeant);
  let found = value;
  for (const segment of undecodablePath(manifest) ?? pathIn(problem)) {
    const child = childOf(value, segment);
    if (!child) break;
    ({ value, start: found } = child);
  }
  return Math.max(lineCounter.linePos((found as Node | undefined)?.range?.[0] ?? 0).line, 1);
}

/** A list item is named by its position or by its name. */
function childOf(parent: unknown, segment: ValuePath[number]) {
  if (isMap(parent)) {
    const pair = parent.items.find(
      ({ key }) => isScalar(key) && String(key.value) === String(segment),
    );
    return pair && { start: pair.key, value: pair.value };
  }
  if (!isSeq(parent)) return undefined;
  const isNamed = (item: unknown) =>
    isMap(item) && (item.get('name') ?? item.getIn(['metadata', 'name'])) === segment;
  const item = parent.items.find(isNamed) ?? parent.items[Number(segment)];
  return item === undefined ? undefined : { start: item, value: item };
}

/** The server's message for a value of the wrong type does not say which list item has it. */
function undecodablePath(manifest: KubernetesObject): ValuePath | undefined {
  if (!isBuiltIn(manifest) || !builtinTypes.type(manifest.kind)) return undefined;
  try {
    decodeObject(manifest as unknown as JsonObject, { type: manifest.kind });
    return undefined;
  } catch (error) {
    if (error instanceof DecodeError) return error.path;
    throw error;
  }
}

/** `unknown field "spec.replica"`, `is invalid: [spec.ports[0].port: Required value`, `spec.x`. */
const FIELD = /unknown field "([^"]+)"|is invalid: \[?(\S+):|^(spec\.\S+)$/;

function pathIn(problem: string): ValuePath {
  const field = FIELD.exec(problem)?.slice(1).find(Boolean) ?? '';
  return Array.from(field.matchAll(/\[([^\]]*)\]|[^.[]+/g), ([whole, inner]) => inner ?? whole);
}
