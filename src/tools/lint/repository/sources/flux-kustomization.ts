// A Kustomization of Flux: a folder, the changes that its spec makes to it, and its variables.
import { posix } from 'node:path';
import ignoreFile from 'ignore';
import type { Json, KubernetesObject } from '../../../../core/api/meta/object.ts';
import { buildError } from '../../render/application-source.ts';
import { withNamespaces } from '../../render/render-source.ts';
import {
  declaredFields,
  type Application,
  type DeclaredSource,
  type RenderScope,
} from '../application.ts';
import { jsonValueAt, cached, listAt, mappingAt, once, textAt, textsAt } from '../fields.ts';
import { pathFrom, type FileTree } from '../git/file-tree.ts';
import { isManifestName } from '../manifest-index.ts';
import {
  editKustomization,
  helmChartsIn,
  kustomizationFileIn,
  kustomizationInputs,
  readKustomization,
  remoteOf,
  type Kustomization,
} from '../render/kustomization-file.ts';
import { buildKustomization } from '../render/run-kustomize.ts';
import { rootedPath, type RenderMode } from '../revision.ts';
import { kustomizeFields, mergedImages, withCommonMetadata } from './flux-patches.ts';
import { kubeConfigOf, originOf, referenceOf, resolveSource } from './flux-source.ts';
import { substitutionOf } from './flux-variables.ts';

export const fluxKustomization: DeclaredSource = {
  deployer: 'flux',
  group: 'kustomize.toolkit.fluxcd.io',
  kind: 'Kustomization',
  namespace: 'flux-system',
  fields: ['sourceRef'],
  isBranch: true,
  applications: (declaration, scope) => [applicationOf(declaration, scope)],
};

/**
 * The names that Flux ignores in every repository. Only those that could be mistaken for manifests
 * are listed.
 */
const ALWAYS_IGNORED = new Set(
  `.github .circleci .travis.yml .gitlab-ci.yml appveyor.yml .drone.yml cloudbuild.yaml
  codeship-services.yml codeship-steps.yml .goreleaser.yml .sops.yaml .flux.yaml`.split(/\s+/),
);

function applicationOf(declaration: KubernetesObject, scope: RenderScope): Application {
  const spec = mappingAt(declaration, 'spec');
  const given = referenceOf(spec['sourceRef'], declaration);
  const { reference, path } = originOf(given, rootedPath(textAt(spec, 'path')), scope);
  const source = resolveSource(reference, path, scope);
  const ignore = textAt(scope.known(reference), 'spec', 'ignore');
  const read = (tree: FileTree) => withSpec(kustomizationAt(tree, path, ignore), spec);
  const { inputs = [], kustomization } = source.isHere ? planOf(path, read, scope) : {};
  const leftOut = once(() =>
    (reference.kind === 'GitRepository' ? inputs : []).find(
      (file) =>
        isManifestName(file) && scope.tree.isFile(file) && isLeftOut(file, scope.tree, ignore),
    ),
  );
  const substitution = once(() => substitutionOf(declaration, scope));
  const build = async (mode: RenderMode = {}) => {
    if (leftOut() !== undefined)
      throw buildError(`${leftOut()} is left out of its source by .sourceignore or spec.ignore`);
    const inflating = inputs.find((file) => helmChartsIn(file, scope).length > 0);
    if (inflating !== undefined)
      throw buildError(`${inflating} has helmCharts, which Flux refuses`);
    const objects = await buildKustomization(read(await source.tree()), { ...scope, ...mode });
    return withNamespaces(objects, 'default');
  };
  const complete = once(build);
  const finished = async (built: readonly KubernetesObject[]) => {
    const variables = await substitution();
    const objects = withCommonMetadata(variables.apply(built), spec);
    return { objects, variables: variables.names };
  };
  return {
    destination: kubeConfigOf(spec),
    inputs: source.isHere ? [...inputs, ...submodulesIn(path, scope.tree)] : inputs,
    kustomization,
    branches: source.branches,
    repositories: source.repositories,
    missingSource: source.missing,
    folders: source.isHere ? [path] : [],
    settings: async () => [source.identity, leftOut(), (await substitution()).usedBy(inputs)],
    targets: () => [`namespace ${textAt(spec, 'targetNamespace') ?? ''}`],
    build: complete,
    render: async () => await finished(await complete()),
    renderAgain: async (mode) => await finished(await build(mode)),
    ...declaredFields(declaration, 'flux'),
  };
}

/**
 * The submodules below a folder without a kustomization. The kustomization that Flux generates
 * includes their manifests, if the source checks them out.
 */
const submodulesIn = (path: string, tree: FileTree) =>
  kustomizationFileIn(tree, path) === undefined
    ? tree.filesUnder(path).filter((file) => tree.submoduleOf(file))
    : [];

function planOf(path: string, read: (tree: FileTree) => Kustomization, scope: RenderScope) {
  const own = kustomizationFileIn(scope.tree, path) ?? path;
  try {
    const kustomization = read(scope.tree);
    return { inputs: [own, ...kustomizationInputs(kustomization, scope)], kustomization };
  } catch {
    // The error is ignored here, because the render fails for the same reason and reports it.
    return { inputs: [own] };
  }
}

function withSpec(kustomization: Kustomization, spec: Json): Kustomization {
  const { tree, folder, content } = kustomization;
  const components = textsAt(spec, 'components').filter((text) => {
    if (remoteOf(text) || text.startsWith('/')) {
      throw buildError(`Flux refuses the component ${text}, because it is no relative path`);
    }
    return (
      jsonValueAt(spec, 'ignoreMissingComponents') !== true || tree.isFolder(pathFrom(folder, text))
    );
  });
  const { patches, images } = kustomizeFields(spec);
  const own = images.length > 0 && { images: mergedImages(listAt(content, 'images'), images) };
  return editKustomization(
    { tree, folder, content: { ...content, ...own } },
    {
      patches,
      components,
      namespace: textAt(spec, 'targetNamespace'),
      namePrefix: textAt(spec, 'namePrefix'),
      nameSuffix: textAt(spec, 'nameSuffix'),
    },
  );
}

/** For a folder without a kustomization, Flux generates one with all manifests below it. */
function kustomizationAt(tree: FileTree, path: string, ignore: string | undefined): Kustomization {
  if (!tree.isFolder(path) || kustomizationFileIn(tree, path)) {
    return readKustomization(tree, path, { dropsUnknown: true });
  }
  const resourcesIn = (folder: string): string[] =>
    tree.list(folder).flatMap((entry) => {
      if (!tree.isFolder(entry)) return /\.ya?ml$/.test(entry) && isKept(entry) ? [entry] : [];
      const inner = kustomizationFileIn(tree, entry);
      if (inner !== undefined) return isKept(inner) ? [entry] : [];
      // Flux does not follow links to folders.
      return tree.realPath(entry) === entry ? resourcesIn(entry) : [];
    });
  const isKept = (file: string) => !isLeftOut(file, tree, ignore);
  const folder = tree.realPath(path) ?? path;
  const resources = resourcesIn(folder).map(
    (resource) => `./${posix.relative(`/${folder}`, `/${resource}`)}`,
  );
  return { tree, folder, content: { resources } };
}

const HAS_RULES = new WeakMap<FileTree, boolean>();

/**
 * Whether Flux's ignore rules exclude a file. It runs for each file of each application, so it
 * first checks whether the repository has any `.sourceignore`, which few do.
 */
function isLeftOut(file: string, tree: FileTree, ignore: string | undefined): boolean {
  const names = file.split('/');
  const hasRules = cached(HAS_RULES, tree, () =>
    [...tree.entries.keys()].some((key) => key.endsWith('.sourceignore')),
  );
  const verdicts = (hasRules ? names : []).map((_, depth) => {
    const rules = [...names.slice(0, depth), '.sourceignore'].join('/');
    return tree.entries.has(rules) && tree.isFile(rules)
      ? isIgnored(names.slice(depth).join('/'), tree.text(rules))
      : undefined;
  });
  const own = ignore === undefined ? undefined : isIgnored(file, ignore);
  return (
    own ??
    verdicts.findLast((verdict) => verdict !== undefined) ??
    names.some((name) => ALWAYS_IGNORED.has(name))
  );
}

/** `rules` are those of a .gitignore, and `path` starts at its folder. Undefined: no match. */
function isIgnored(path: string, rules: string): boolean | undefined {
  const { ignored, unignored } = ignoreFile({ ignorecase: false }).add(rules).test(path);
  return ignored || unignored ? ignored : undefined;
}
