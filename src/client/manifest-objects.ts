// The objects of a manifest: several documents, and lists.
import { isJsonObject, type Json, type KubernetesObject } from '../api/meta/object.ts';
import { parseYaml } from '../api/meta/parse-yaml.ts';
import { errorMessage, OrdinalError } from '../base/errors.ts';

/** The objects of a text; `file` is for errors. */
export function objectsOf(text: string, file: string): KubernetesObject[] {
  return text.split(/^---(?=\s|$)/m).flatMap((document) => {
    try {
      return flatten(parseYaml(document).value);
    } catch (cause) {
      throw manifestError(`${file}: ${errorMessage(cause)}`, cause);
    }
  });
}

function flatten(value: Json): KubernetesObject[] {
  if (value === null) return [];
  if (!isJsonObject(value) || typeof value['kind'] !== 'string' || !value['apiVersion']) {
    throw new Error('a document is not an object with apiVersion and kind');
  }
  const { items } = value;
  if (value['kind'].endsWith('List') && Array.isArray(items)) return items.flatMap(flatten);
  const metadata = value['metadata'];
  if (isJsonObject(metadata) && typeof metadata['name'] === 'string') {
    return [value as unknown as KubernetesObject];
  }
  throw new Error(`a ${value['kind']} has no name`);
}

/** `ORD_MANIFEST`. */
export function manifestError(message: string, cause: unknown): OrdinalError {
  const action = 'specify files, directories or - with -f, as for kubectl apply';
  return new OrdinalError('ORD_MANIFEST', message, { action, cause });
}
