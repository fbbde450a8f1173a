// The objects of a manifest: several documents, and lists.
import { contentStart, parseJsonSequence } from '../api/meta/json-sequence.ts';
import { isJsonObject, type Json, type KubernetesObject } from '../api/meta/object.ts';
import { parseYaml } from '../api/meta/parse-yaml.ts';
import { splitDocuments } from '../api/meta/yaml-documents.ts';
import { errorMessage, OrdinalError } from '../base/errors.ts';

/**
 * Detects an unrendered Helm template by Helm's built-in objects and functions. `{{` alone is not
 * enough, because rendered manifests contain other Go templates, such as `{{ $labels.pod }}` in
 * Prometheus alerts.
 */
const HELM_ACTION =
  /\{\{[^}\n]*(\.(Values|Release|Chart|Capabilities|Files)\b|\b(include|toYaml|tpl) )/;

/** The objects of a text; `file` is for errors. Throws OrdinalError `ORD_MANIFEST`. */
export function objectsOf(
  text: string,
  file: string,
  { generatesNames = false } = {},
): KubernetesObject[] {
  const documents = splitDocuments(text);
  return documents.flatMap((document, index) => {
    try {
      return valuesOf(document).flatMap((value) => flatten(value, generatesNames));
    } catch (cause) {
      // The parser counts lines from the start of the document.
      const linesBefore = documents.slice(0, index).join('').split('\n').length - 1;
      const problem = errorMessage(cause).replace(
        /(?<=^(?:yaml|json): line )\d+/,
        (line) => `${Number(line) + linesBefore}`,
      );
      const action = yamlHint(cause, document);
      throw new OrdinalError('ORD_MANIFEST', `${file}: ${problem}`, { action, cause });
    }
  });
}

/** Like the API server's, the parser of YAML would ignore whatever follows a closing brace. */
function valuesOf(document: string): Json[] {
  const refusesRest = document[contentStart(document, 0)] === '{';
  return parseJsonSequence(document) ?? [parseYaml(document, { refusesRest }).value];
}

function flatten(value: Json, generatesNames: boolean): KubernetesObject[] {
  if (value === null) return [];
  if (
    !isJsonObject(value) ||
    typeof value['kind'] !== 'string' ||
    typeof value['apiVersion'] !== 'string' ||
    !value['apiVersion']
  ) {
    throw new OrdinalError('ORD_MANIFEST', 'a document is not an object with apiVersion and kind', {
      action: 'pass only Kubernetes manifests, without values or other YAML files',
    });
  }
  const { items } = value;
  if (value['kind'].endsWith('List') && Array.isArray(items)) {
    return items.flatMap((item) => flatten(item, generatesNames));
  }
  const { name, generateName } = isJsonObject(value['metadata']) ? value['metadata'] : {};
  if (typeof name === 'string' || (generatesNames && typeof generateName === 'string')) {
    return [value as unknown as KubernetesObject];
  }
  const action = 'give each object a metadata.name';
  throw new OrdinalError('ORD_MANIFEST', `a ${value['kind']} has no name`, { action });
}

/** What to do about a text that `parseYaml` or `objectsOf` refuses. */
export function yamlHint(error: unknown, text: string): string {
  const problem = errorMessage(error);
  if (problem.includes('aliasing')) return 'use fewer YAML aliases';
  if (problem.includes('max depth')) return 'nest the values less deeply';
  if (problem.startsWith('json: ')) return 'correct the JSON object that begins in that line';
  if (HELM_ACTION.test(text)) return 'this looks like a Helm template; render it first';
  if (error instanceof OrdinalError && error.action) return error.action;
  return /^ *\t/m.test(text) ? 'indent with spaces, not with tabs' : 'correct the YAML syntax';
}
