// Reads a kustomization, and finds every file, folder and URL that it refers to.
import { posix } from 'node:path';
import { isJsonObject, type Json, type JsonObject } from '../../../../core/api/meta/object.ts';
import { buildError } from '../../render/application-source.ts';
import { cached, listAt, mappingsAt, textAt, textsAt } from '../fields.ts';
import { pathFrom, type FileTree } from '../git/file-tree.ts';
import { documentsIn } from '../manifest-index.ts';
import { rootedPath, type GitLocation, type Revision } from '../revision.ts';
import { chartInputs, readMapping } from './assemble-chart.ts';

export interface Kustomization {
  readonly tree: FileTree;
  /** Without symbolic links. */
  readonly folder: string;
  readonly content: JsonObject;
}

const KUSTOMIZATION_NAMES = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];

export const isKustomizationFile = (file: string) =>
  KUSTOMIZATION_NAMES.includes(posix.basename(file));

/** The fields whose entries are files, folders or URLs. */
const RESOURCE_FIELDS = ['resources', 'bases', 'components', 'crds', 'configurations'];
/** The fields whose entries are objects with paths. */
const OBJECT_FIELDS = `patches patchesJson6902 replacements configMapGenerator secretGenerator
  openapi`.split(/\s+/);
/** The fields whose entries configure plugins, either inline or through a path. */
export const PLUGIN_FIELDS = ['generators', 'transformers', 'validators'];
const OTHER_FIELDS = `apiVersion kind metadata namePrefix nameSuffix namespace commonLabels labels
  commonAnnotations patchesStrategicMerge images imageTags replicas vars sortOptions helmGlobals
  helmCharts generatorOptions buildMetadata`.split(/\s+/);

/** Folds the case of a field name, because Go's JSON decoder matches names case-insensitively. */
const folded = (name: string) => name.toUpperCase().toLowerCase();
const FIELDS = new Map(
  [RESOURCE_FIELDS, OBJECT_FIELDS, PLUGIN_FIELDS, OTHER_FIELDS]
    .flat()
    .map((field) => [folded(field), field]),
);

const FILES = new WeakMap<FileTree, Map<string, readonly string[]>>();

const kustomizationFilesIn = (tree: FileTree, folder: string) =>
  cached(
    cached(FILES, tree, () => new Map<string, readonly string[]>()),
    folder,
    () => KUSTOMIZATION_NAMES.map((name) => pathFrom(folder, name)).filter((f) => tree.isFile(f)),
  );

export const kustomizationFileIn = (tree: FileTree, folder: string) =>
  kustomizationFilesIn(tree, folder).at(0);

const CONTENTS = new WeakMap<Buffer, ReturnType<typeof contentOf>>();

/**
 * Reads the kustomization in a folder. `dropsUnknown` ignores unknown fields, as Flux does when it
 * rewrites the top-level kustomization.
 */
export function readKustomization(
  tree: FileTree,
  folder: string,
  { dropsUnknown = false } = {},
): Kustomization {
  if (!tree.isFolder(folder)) throw tree.missing(folder);
  const [file, other] = kustomizationFilesIn(tree, folder);
  if (file === undefined) throw buildError(`${folder} has no kustomization.yaml`);
  if (other !== undefined) throw buildError(`kustomize refuses ${other} beside ${file}`);
  const bytes = tree.read(file);
  const { content, unknown } = cached(CONTENTS, bytes, () => contentOf(file, tree));
  if (unknown !== undefined && !dropsUnknown) {
    throw buildError(`${file} has the unknown field "${unknown}"`);
  }
  return { tree, folder: tree.realPath(folder) ?? folder, content };
}

function contentOf(file: string, tree: FileTree) {
  const all = readMapping(file, tree.text(file));
  const entries = Object.entries(all).flatMap(([name, value]) => {
    const field = FIELDS.get(folded(name));
    return field === undefined ? [] : [[field, value] as const];
  });
  const unknown = Object.keys(all).find((name) => !FIELDS.has(folded(name)));
  return { content: Object.fromEntries(entries), unknown };
}

/** The entries of `helmCharts` in a file, with the file's namespace as their default. */
export function helmChartsIn(file: string, { tree, index }: Revision): JsonObject[] {
  if (!isKustomizationFile(file) || !index.readText(file).includes('helmCharts')) return [];
  const { content } = readKustomization(tree, posix.dirname(file), { dropsUnknown: true });
  const namespace = content['namespace'] ?? null;
  return mappingsAt(content, 'helmCharts').map((chart) => ({ namespace, ...chart }));
}

export const isInline = (entry: string) => /\n|^\s*\{/.test(entry);

type Replace = (reference: string) => string;

const mapEntries = (list: Json, replace: Replace): Json =>
  Array.isArray(list)
    ? list.map((item) => (typeof item === 'string' ? replace(item) : item))
    : list;

/** Replaces the references in all fields but those of plugins and charts. */
export function mapReferences(content: JsonObject, replace: Replace): JsonObject {
  const mapField = (field: string, value: Json) => {
    if ([...RESOURCE_FIELDS, 'patchesStrategicMerge'].includes(field)) {
      return mapEntries(value, replace);
    }
    if (!OBJECT_FIELDS.includes(field)) return value;
    const mapOne = (item: Json) => mapPaths(item, replace);
    return Array.isArray(value) ? value.map(mapOne) : mapOne(value);
  };
  return Object.fromEntries(Object.entries(content).map(([f, value]) => [f, mapField(f, value)]));
}

/** Replaces the references in a patch, a generator, or the configuration of a built-in plugin. */
export function mapPaths(object: Json, replace: Replace): Json {
  if (!isJsonObject(object)) return object;
  const withKey = (entry: string) => {
    const [, key = posix.basename(entry), path = entry] = /^([^=]+)=(.*)$/s.exec(entry) ?? [];
    return `${key}=${replace(path)}`;
  };
  const mapField = (field: string, value: Json): Json => {
    if (['path', 'env', 'targetfilepath'].includes(field)) {
      return typeof value === 'string' && value !== '' ? replace(value) : value;
    }
    if (field === 'replacements' && Array.isArray(value)) {
      return value.map((item) => mapPaths(item, replace));
    }
    if (field === 'files') return mapEntries(value, withKey);
    return ['envs', 'paths'].includes(field) ? mapEntries(value, replace) : value;
  };
  return Object.fromEntries(
    Object.entries(object).map(([name, value]) => [name, mapField(folded(name), value)]),
  );
}

const REMOTE = /^(git::)?([a-z][\w+]*:\/\/|[\w.-]+@[\w.-]+:|github\.com[/:])/i;

/** What a reference means that is no path: the URL of a file, or a folder in a git repository. */
export function remoteOf(reference: string): string | GitLocation | undefined {
  if (!REMOTE.test(reference)) return undefined;
  const [address = '', query] = reference.replace(/^git::/, '').split('?');
  const parameters = new URLSearchParams(query);
  const revision = parameters.get('ref') ?? parameters.get('version') ?? undefined;
  const isFile = /^https?:.*(\.(ya?ml|json)$|\/releases\/|\/\/raw\.)/.test(address);
  if (isFile && revision === undefined) return reference;
  const full = address.replace(/^github\.com[/:]/, 'https://github.com/');
  const [, url = full, path] =
    /^(.+?\/_git\/[^/]+)(.*)$/.exec(full) ??
    /^(.+?[^:/])\/\/(.*)$/.exec(full) ??
    /^(.+?\.git)(\/.*)?$/.exec(full) ??
    /^((?:\w+:\/\/[^/]+\/|[^:]+:)[^/]+\/[^/]+)(.*)$/.exec(full) ??
    [];
  return { url, revision, path: rootedPath(path) };
}

/** Where the chart of an entry of `helmCharts` is if the repository has it. */
export function chartHomeOf({ folder, content }: Kustomization, chart: JsonObject): string {
  const home = pathFrom(folder, textAt(content, 'helmGlobals', 'chartHome') ?? 'charts');
  const [name = '', repo, version] = ['name', 'repo', 'version'].map((field) =>
    textAt(chart, field),
  );
  return pathFrom(home, repo && version ? `${name}-${version}/${name}` : name);
}

const valuesFilesOf = (chart: JsonObject) => [
  ...[textAt(chart, 'valuesFile') ?? []].flat(),
  ...textsAt(chart, 'additionalValuesFiles'),
];

const INPUTS = new WeakMap<Revision['tree'], Map<string, readonly string[]>>();

/** All files that building a folder reads. A broken kustomization contributes only its own file. */
export function folderInputs(folder: string, revision: Revision): readonly string[] {
  const { tree } = revision;
  const known = cached(INPUTS, tree, () => new Map<string, readonly string[]>());
  const real = tree.realPath(folder) ?? folder;
  return cached(known, real, () => {
    const file = kustomizationFileIn(tree, real) ?? real;
    // This ends a cycle.
    known.set(real, [file]);
    try {
      return [file, ...kustomizationInputs(readKustomization(tree, real), revision)];
    } catch {
      return [file];
    }
  });
}

export function kustomizationInputs(kustomization: Kustomization, revision: Revision): string[] {
  const { tree, folder, content } = kustomization;
  const inputs = new Set<string>();
  const add = (reference: string) => {
    const remote = remoteOf(reference);
    const isElsewhere = typeof remote === 'string' || (remote && !revision.isHere(remote));
    if (isInline(reference) || isElsewhere) return reference;
    const path = remote?.path ?? pathFrom(folder, reference);
    for (const file of tree.isFolder(path) ? folderInputs(path, revision) : [path])
      inputs.add(file);
    return reference;
  };
  for (const entry of PLUGIN_FIELDS.flatMap((field) => textsAt(content, field))) add(entry);
  const inline = PLUGIN_FIELDS.flatMap((field) => textsAt(content, field)).filter(isInline);
  for (const text of [...inline, ...[...inputs].map((file) => revision.index.readText(file))]) {
    for (const configuration of documentsIn(text, folder)) mapPaths(configuration, add);
  }
  mapReferences(content, add);
  for (const chart of mappingsAt(content, 'helmCharts')) {
    for (const file of valuesFilesOf(chart)) add(file);
    for (const file of chartInputs(tree, chartHomeOf(kustomization, chart))) inputs.add(file);
  }
  return [...inputs];
}

/** Adds to the lists of a kustomization and replaces its other fields, like `kustomize edit`. */
export function editKustomization(
  kustomization: Kustomization,
  edits: Record<string, Json | undefined>,
) {
  const content = { ...kustomization.content };
  for (const [field, value] of Object.entries(edits)) {
    if (Array.isArray(value)) {
      const isKept = (old: Json) =>
        !['images', 'replicas'].includes(field) ||
        !value.some((item) => textAt(item, 'name') === textAt(old, 'name'));
      if (value.length > 0) content[field] = [...listAt(content, field).filter(isKept), ...value];
    } else if (value !== undefined) content[field] = value;
  }
  return { ...kustomization, content };
}
