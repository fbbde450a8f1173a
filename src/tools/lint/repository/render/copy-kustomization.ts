// Copies a kustomization with all that it refers to, and rewrites each reference to a name in its
// own folder. kustomize then builds the copy with its load restrictor on, and needs no network.
import { posix } from 'node:path';
import type { Json, JsonObject } from '../../../../core/api/meta/object.ts';
import { buildError, inputError } from '../../render/application-source.ts';
import { jsonText, mappingsAt, textAt, textsAt } from '../fields.ts';
import { pathFrom, type FileTree } from '../git/file-tree.ts';
import { documentsIn } from '../manifest-index.ts';
import type { Revision } from '../revision.ts';
import { execNotAllowedError } from '../workspace.ts';
import { downloadFile } from './download.ts';
import { inflateChart } from './inflate-chart.ts';
import {
  chartHomeOf,
  isInline,
  mapPaths,
  mapReferences,
  PLUGIN_FIELDS,
  readKustomization,
  remoteOf,
  type Kustomization,
} from './kustomization-file.ts';

export interface KustomizationCopy {
  readonly files: Map<string, Buffer | string>;
  /** What each name in the copy stands for, for errors. */
  readonly origins: Map<string, string>;
  /** The files that are programs of plugins. */
  readonly programs: Set<string>;
  hasPlugins: boolean;
}

interface Step {
  readonly copy: KustomizationCopy;
  readonly revision: Revision;
  /** Builds a folder that has the configurations of plugins. */
  readonly build: (kustomization: Kustomization, parents: Step['parents']) => Promise<string>;
  /** The path of this kustomization's folder in the copy. It is empty or ends with a slash. */
  readonly prefix: string;
  readonly parents: readonly Kustomization[];
}

/**
 * Limits the size of a copy, because kustomizations that include each other several times can
 * multiply endlessly.
 */
const FILES_MAX = 20_000;
const DEPTH_MAX = 40;
const JOINED_MIN = 50;

/** Since 5.8, kustomize leaves the namespace of an object with this annotation to its chart. */
export const HELM_GENERATED = 'internal.config.kubernetes.io/helm-generated';
const OF_CHART = jsonText({
  resources: ['output'],
  transformers: [
    jsonText({
      apiVersion: 'builtin',
      kind: 'AnnotationsTransformer',
      metadata: { name: 'chart' },
      annotations: { [HELM_GENERATED]: 'true' },
      fieldSpecs: [{ path: 'metadata/annotations', create: true }],
    }),
  ],
});

export async function copyKustomization(kustomization: Kustomization, step: Step): Promise<void> {
  const { copy, prefix, parents } = step;
  const { tree, folder } = kustomization;
  if (
    parents.some((parent) => parent.tree === tree && parent.folder === folder) ||
    parents.length > DEPTH_MAX
  ) {
    throw buildError(`the kustomization in ${folder} includes itself`);
  }
  const inner = { ...step, parents: [...parents, kustomization] };
  const own = step.revision.isPartial
    ? withoutRemote(kustomization, step.revision)
    : kustomization.content;
  const pending: (() => Promise<unknown>)[] = [];
  const add = (origin: string, fill: (path: string) => Promise<unknown>) => {
    if (copy.origins.size > FILES_MAX)
      throw inputError(`${folder} has more than ${FILES_MAX} files`);
    const name = `copy-${copy.origins.size}-`;
    copy.origins.set(name, origin);
    pending.push(() => fill(`${prefix}${name}`));
    return name;
  };
  const addText = (origin: string, text: () => string | Promise<string>) =>
    add(origin, async (path) => copy.files.set(path, await text()));
  const replace = (reference: string) =>
    isInline(reference)
      ? addText(folder, () => reference)
      : add(remoteOf(reference) ? reference : pathFrom(folder, reference), (path) =>
          copyReference(reference, kustomization, { ...inner, prefix: path }),
        );
  const {
    helmCharts: _,
    helmGlobals: __,
    ...content
  } = mapReferences(joined(own, kustomization), replace);
  for (const field of PLUGIN_FIELDS.filter((candidate) => candidate in content)) {
    const found = await configurationsOf(textsAt(content, field), kustomization, inner);
    const usable = found.flatMap((plugin) =>
      usablePlugin(plugin, { kustomization, replace, step }),
    );
    content[field] = usable.map((plugin) =>
      addText(`the ${field} of ${folder}`, () => jsonText(plugin)),
    );
  }
  const namespace = inner.parents
    .map((parent) => textAt(parent.content, 'namespace'))
    .findLast(Boolean);
  const charts = mappingsAt(own, 'helmCharts').map((entry) =>
    add(`the chart ${textAt(entry, 'name')}`, async (path) => {
      const text = await inflateChart(entry, { ...kustomization, namespace }, step.revision);
      copy.files.set(`${path}/output`, text);
      copy.files.set(`${path}/kustomization.yaml`, OF_CHART);
    }),
  );
  // `resources` is always written, because kustomize refuses a kustomization without any field.
  const resources = [...textsAt(content, 'resources'), ...charts];
  copy.files.set(`${prefix}kustomization.yaml`, jsonText({ ...content, resources }));
  for (const fill of pending) await fill();
}

/**
 * Joins many resource files into one. kustomize reads one file much faster than hundreds, but its
 * errors then cannot name the original file.
 */
function joined(content: JsonObject, { tree, folder }: Kustomization): JsonObject {
  const resources = textsAt(content, 'resources');
  const isFile = (reference: string) => tree.isFile(pathFrom(folder, reference));
  const files = resources.filter(isFile);
  if (files.length < JOINED_MIN) return content;
  const text = files.map((file) => tree.text(pathFrom(folder, file))).join('\n---\n');
  return {
    ...content,
    resources: [`---\n${text}`, ...resources.filter((resource) => !isFile(resource))],
  };
}

function withoutRemote(kustomization: Kustomization, revision: Revision): JsonObject {
  const { tree, content } = kustomization;
  const isOwn = (reference: string) => {
    const remote = remoteOf(reference);
    return remote === undefined || (typeof remote !== 'string' && revision.isHere(remote));
  };
  return {
    ...content,
    resources: textsAt(content, 'resources').filter(isOwn),
    helmCharts: mappingsAt(content, 'helmCharts').filter((object) =>
      tree.isFolder(chartHomeOf(kustomization, object)),
    ),
  };
}

async function locate(reference: string, from: Kustomization, revision: Revision) {
  const remote = remoteOf(reference);
  if (typeof remote === 'string') {
    return revision.isPartial ? Buffer.alloc(0) : await downloadFile(remote, revision.workspace);
  }
  const tree: FileTree = remote ? await revision.treeOf(remote) : from.tree;
  const path = remote?.path ?? pathFrom(from.folder, reference);
  return tree.isFolder(path) ? readKustomization(tree, path) : tree.read(path);
}

async function copyReference(reference: string, from: Kustomization, step: Step): Promise<void> {
  const found = await locate(reference, from, step.revision);
  if (Buffer.isBuffer(found)) step.copy.files.set(step.prefix, found);
  else await copyKustomization(found, { ...step, prefix: `${step.prefix}/` });
}

async function configurationsOf(entries: readonly string[], from: Kustomization, step: Step) {
  const configurations: Json[] = [];
  for (const entry of entries) {
    const found = isInline(entry) ? Buffer.from(entry) : await locate(entry, from, step.revision);
    const text = Buffer.isBuffer(found) ? found.toString() : await step.build(found, step.parents);
    configurations.push(...documentsIn(text, entry).filter((document) => document !== null));
  }
  return configurations;
}

interface PluginContext {
  readonly kustomization: Kustomization;
  readonly replace: (reference: string) => string;
  readonly step: Step;
}

function usablePlugin(
  configuration: Json,
  { kustomization, replace, step }: PluginContext,
): Json[] {
  const { tree, folder } = kustomization;
  const kind = textAt(configuration, 'kind') ?? '';
  const annotations = jsonText((configuration as JsonObject)['metadata']);
  const isBuiltIn = textAt(configuration, 'apiVersion') === 'builtin' && !/List$|^Helm/.test(kind);
  if (isBuiltIn && !annotations.includes('/function')) return [mapPaths(configuration, replace)];
  // These plugins only decrypt Secrets, so they are skipped. The Secrets are then unknown, like
  // those that only the cluster has.
  if (/^(ksops|SopsSecretGenerator)$/.test(kind)) return [];
  if (!step.revision.workspace.allowExec) {
    if (step.revision.isPartial) return [];
    throw execNotAllowedError(`${folder} uses the plugin ${kind}`);
  }
  step.copy.hasPlugins = true;
  // Nothing says which files a plugin reads, so it gets those of its folder.
  for (const file of tree.filesUnder(folder).filter((path) => tree.isFile(path))) {
    const path = `${step.prefix}${posix.relative(`/${folder}`, `/${file}`)}`;
    if (/\/?[Kk]ustomization(\.ya?ml)?$/.test(path)) continue;
    step.copy.files.set(path, tree.read(file));
    step.copy.programs.add(path);
  }
  return [configuration];
}
