// Finds the line of a manifest that an error of the API server is about.
import { isBuiltIn } from '../../core/api/meta/built-in.ts';
import { DecodeError, type ValuePath } from '../../core/api/meta/decode-context.ts';
import { decodeObject } from '../../core/api/meta/decode.ts';
import { type JsonObject, type KubernetesObject } from '../../core/api/meta/object.ts';
import { builtinTypes } from '../../core/api/meta/type-model.ts';
import { fieldLocation, writtenObjectsIn } from '../lint/plan/manifest-lines.ts';

/**
 * The line of the field that `problem` names. If the manifest lacks that field, it is the line of
 * the closest one above it, or else that of the object.
 */
export function manifestLineOfProblem(
  text: string,
  manifest: KubernetesObject,
  problem: string,
): number {
  const path = presentPart(undecodablePath(manifest) ?? pathIn(problem), manifest);
  return fieldLocation({ object: manifest, path }, writtenObjectsIn({ path: '', text }))?.line ?? 1;
}

/** As much of the path as the value has. A list item is named by its position or by its name. */
function presentPart([segment, ...rest]: ValuePath, value: unknown): ValuePath {
  if (segment === undefined || typeof value !== 'object' || value === null) return [];
  const isNamed = (item?: { name?: string; metadata?: { name?: string } }) =>
    (item?.name ?? item?.metadata?.name) === segment;
  const named = Array.isArray(value) ? value.findIndex(isNamed) : undefined;
  const key = named === undefined ? segment : named < 0 ? Number(segment) : named;
  return Object.hasOwn(value, key) ? [key, ...presentPart(rest, Reflect.get(value, key))] : [];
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
