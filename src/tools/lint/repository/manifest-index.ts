// Knows which files of a revision have objects of which kinds. Files are read only on demand.
import { isJsonObject, type Json, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { parseYaml } from '../../../core/api/meta/parse-yaml.ts';
import { splitDocuments } from '../../../core/api/meta/yaml-documents.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { buildError } from '../render/application-source.ts';
import { cached, listAt, once, orElse, textAt } from './fields.ts';
import { pathFrom, type FileTree } from './git/file-tree.ts';
import { computeOnce, type Workspace } from './workspace.ts';

export interface ManifestIndex {
  /** Empty for the templates of charts. */
  kindsIn(file: string): readonly string[];
  /**
   * Both methods return an empty result if the file cannot be read. `objectsIn` also does so if the
   * file cannot be parsed.
   */
  readText(file: string): string;
  objectsIn(file: string): readonly KubernetesObject[];
  objectsOfKind(kind: string): readonly (readonly [file: string, object: KubernetesObject])[];
}

export const isManifestName = (path: string) => /\.(ya?ml|json)$/.test(path);

export const groupOf = ({ apiVersion }: KubernetesObject) => apiVersion.split('/').at(-2) ?? '';

export function documentsIn(text: string, file: string): Json[] {
  try {
    return splitDocuments(text).map((document) => parseYaml(document).value);
  } catch (error) {
    throw buildError(`${file}: ${errorMessage(error)}`);
  }
}

/** Documents that are no objects are left out, as Argo CD does. */
export const objectsAmong = (documents: readonly Json[]) => documents.flatMap(flatten);

export const objectsIn = (text: string, file: string) => objectsAmong(documentsIn(text, file));

function flatten(value: Json): KubernetesObject[] {
  const kind = textAt(value, 'kind');
  if (!isJsonObject(value) || !kind || typeof value['apiVersion'] !== 'string') return [];
  if (kind.endsWith('List') && 'items' in value) return listAt(value, 'items').flatMap(flatten);
  const { metadata } = value;
  const isNamed = ['name', 'generateName'].some((field) => textAt(metadata, field) !== undefined);
  if (!isJsonObject(metadata) || !isNamed) return [];
  const names = ['name', 'namespace'].flatMap((field) =>
    field in metadata ? [[field, textAt(metadata, field) ?? '']] : [],
  );
  const object = { ...value, kind, metadata: { ...metadata, ...Object.fromEntries(names) } };
  return [object as unknown as KubernetesObject];
}

/**
 * Finds the kinds of a file's objects without parsing it. References have a `kind` too, but only
 * objects have it at the start of a line.
 */
function kindsInText(text: string): string[] {
  const named = (pattern: RegExp) => Array.from(text.matchAll(pattern), ([, kind = '']) => kind);
  const outer = named(/^kind: *["']?(\w+)/gm);
  const isPlain = outer.length > 0 && !outer.includes('List') && !/^(--- *)?\{/m.test(text);
  return [...new Set(isPlain ? outer : named(/\bkind["']? *: *["']?(\w+)/g))];
}

function isTemplate(file: string, tree: FileTree): boolean {
  const [, chart] = /^(.*?)(?:^|\/)(?:templates|crds)\//.exec(file) ?? [];
  return chart !== undefined && tree.isFile(pathFrom(chart || '.', 'Chart.yaml'));
}

export function manifestIndex(tree: FileTree, workspace: Workspace): ManifestIndex {
  /** Files with the same content share the result, also between revisions. */
  const byContent = <T>(what: string, compute: (file: string) => T) => {
    const results = computeOnce(workspace, what, () => new Map<string, T>());
    return (file: string) => cached(results, tree.idOf(file), () => compute(file));
  };
  const readText = byContent('texts', (file) => orElse(() => tree.text(file), ''));
  const objectsOfFile = byContent('objects', (file) =>
    orElse(() => objectsIn(readText(file), file), []),
  );
  const kindsOfText = byContent('kinds', (file) => kindsInText(readText(file)));
  const kinds = new Map<string, readonly string[]>();
  const kindsIn = (file: string) =>
    cached(kinds, file, () =>
      isManifestName(file) && !isTemplate(file, tree) ? kindsOfText(file) : [],
    );
  const files = once(() => {
    const byKind = new Map<string, string[]>();
    for (const file of [...tree.entries.keys()].sort()) {
      for (const kind of kindsIn(file)) cached(byKind, kind, () => []).push(file);
    }
    return byKind;
  });
  const objects = new Map<string, ReturnType<ManifestIndex['objectsOfKind']>>();
  return {
    kindsIn,
    readText,
    objectsIn: objectsOfFile,
    objectsOfKind: (kind) =>
      cached(objects, kind, () =>
        (files().get(kind) ?? []).flatMap((file) =>
          objectsOfFile(file).flatMap((object) =>
            object.kind === kind ? [[file, object] as const] : [],
          ),
        ),
      ),
  };
}
