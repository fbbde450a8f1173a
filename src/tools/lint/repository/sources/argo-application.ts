// An Application of Argo CD, with one source or several.
import { posix } from 'node:path';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { identityOf } from '../../plan/object-names.ts';
import { buildError, inputError } from '../../render/application-source.ts';
import { withNamespaces } from '../../render/render-source.ts';
import {
  declaredFields,
  type Application,
  type DeclaredSource,
  type RenderScope,
} from '../application.ts';
import { jsonValueAt, mappingAt, mappingsAt, textAt } from '../fields.ts';
import { pathFrom, type FileTree } from '../git/file-tree.ts';
import { repositoryName } from '../git/remote-tree.ts';
import { kustomizationFileIn } from '../render/kustomization-file.ts';
import { branchOf, type RenderMode } from '../revision.ts';
import { argoDirectory } from './argo-directory.ts';
import { argoHelm } from './argo-helm.ts';
import { argoKustomize } from './argo-kustomize.ts';
import { checkAnnotations } from './argo-manifests.ts';
import { withUnknownSecrets, behaviourOfPlugin, type PluginBehaviour } from './argo-plugin.ts';
import { gitLocationOf, type ArgoSource, type SourceTool } from './argo-source.ts';
import {
  namedTool,
  overrideFiles,
  withoutEmptyOptions,
  withOverrides,
} from './argo-tool-options.ts';

export const argoApplication: DeclaredSource = {
  deployer: 'argocd',
  group: 'argoproj.io',
  kind: 'Application',
  namespace: 'argocd',
  fields: ['source', 'sources', 'sourceHydrator'],
  isBranch: true,
  applications: (declaration, scope) => [argoApplicationOf(declaration, scope)],
};

const OWN_CLUSTER = /^(in-cluster|https:\/\/kubernetes\.default\.svc.*)$/;

export function argoApplicationOf(declaration: KubernetesObject, scope: RenderScope): Application {
  const spec = mappingAt(declaration, 'spec');
  const single = jsonValueAt(spec, 'source') ?? jsonValueAt(spec, 'sourceHydrator', 'drySource');
  const several = mappingsAt(spec, 'sources');
  const all = several.length > 0 ? several : [withoutEmptyOptions(mappingAt(single))];
  const namespace = textAt(spec, 'destination', 'namespace') ?? 'default';
  const cluster = textAt(spec, 'destination', 'name') ?? textAt(spec, 'destination', 'server');
  // A source with only a `ref` provides values for the others.
  const sources = all
    .filter((object) => textAt(object, 'path') ?? textAt(object, 'chart') ?? several.length === 0)
    .map((fields): ArgoSource => ({ fields, all, application: declaration, namespace, scope }));
  const planned = sources.map(planOf);
  const places = all.map(gitLocationOf).filter((place) => scope.isHere(place));
  const renderAgain = async (mode: RenderMode = {}) => {
    const isOwn = (source: ArgoSource) =>
      !isPackaged(source) && scope.isHere(gitLocationOf(source.fields));
    const outputs = [];
    for (const source of mode.isPartial ? sources.filter(isOwn) : sources) {
      outputs.push(await renderSource({ ...source, scope: { ...scope, ...mode } }));
    }
    const objects = withNamespaces(outputs.flat(), namespace);
    for (const object of objects) checkAnnotations(object);
    // Of objects with the same name, the last counts.
    const distinct = new Map(
      objects.map((object, index) => [nameOf(object) ? identityOf(object) : index, object]),
    );
    const shadowed = objects.filter(
      (object) => nameOf(object) && distinct.get(identityOf(object)) !== object,
    );
    return { objects: [...distinct.values()], shadowed };
  };
  return {
    destination: OWN_CLUSTER.test(cluster ?? '') ? undefined : cluster,
    inputs: planned.flatMap(({ inputs }) => inputs),
    kustomization: planned.find((plan) => plan.kustomization)?.kustomization,
    branches: places.map(branchOf),
    repositories: places.flatMap(({ url }) => url ?? []).map(repositoryName),
    folders: planned.flatMap(({ folder }) => folder ?? []),
    mayDeclare: planned.some(({ mayDeclare }) => mayDeclare),
    targets: () => [`namespace ${namespace}`, ...sources.map(releaseOf)],
    build: async () => (await renderAgain()).objects,
    render: () => renderAgain(),
    renderAgain,
    ...declaredFields(declaration, 'argocd'),
  };
}

const isPackaged = ({ fields }: ArgoSource) =>
  textAt(fields, 'chart') !== undefined || textAt(fields, 'repoURL')?.startsWith('oci://') === true;

/** The path is left out, because moving a folder changes nothing in the cluster. */
function releaseOf(source: ArgoSource): string {
  const { fields, application } = source;
  const chart = textAt(fields, 'chart') ?? (isPackaged(source) ? textAt(fields, 'repoURL') : '');
  const release = textAt(fields, 'helm', 'releaseName') ?? nameOf(application);
  return `release ${release} of ${posix.basename(chart ?? '')}`;
}

function toolOf(source: ArgoSource, tree: FileTree): SourceTool {
  const { path } = gitLocationOf(source.fields);
  if (!tree.isFolder(path)) throw tree.missing(path);
  const named = namedTool(source);
  if (named === 'kustomize') return argoKustomize;
  if (named === 'directory') return argoDirectory;
  if (named === 'helm') return argoHelm;
  if (kustomizationFileIn(tree, path)) return argoKustomize;
  return tree.isFile(pathFrom(path, 'Chart.yaml')) ? argoHelm : argoDirectory;
}

function planOf(source: ArgoSource): ReturnType<SourceTool['plan']> {
  const { fields, scope } = source;
  const place = gitLocationOf(fields);
  if (isPackaged(source) || !scope.isHere(place)) return argoHelm.plan(source, undefined);
  const own = [place.path, ...overrideFiles(source)];
  try {
    const complete = withOverrides(source, scope.tree);
    const planned = toolOf(complete, scope.tree).plan(complete, scope.tree);
    const ofPlugin = complete.fields['plugin'] ? scope.tree.filesUnder(place.path) : [];
    return { ...planned, inputs: [...own, ...planned.inputs, ...ofPlugin] };
  } catch {
    // The error is ignored here, because the render fails for the same reason and reports it.
    return { inputs: [...own, ...scope.tree.filesUnder(place.path)] };
  }
}

async function renderSource(source: ArgoSource) {
  const { fields, scope } = source;
  checkPlugin(source);
  if (isPackaged(source)) return await argoHelm.render(source, undefined);
  const path = textAt(fields, 'path');
  if (path === undefined) throw buildError('its source has neither a path nor a chart');
  if (path.startsWith('/')) throw buildError(`its path ${path} is absolute, which Argo CD refuses`);
  const tree = await scope.treeOf(gitLocationOf(fields));
  const complete = withOverrides(source, tree);
  const work = checkPlugin(complete);
  const objects = await toolOf(complete, tree).render(complete, tree);
  if (work !== 'fills-secrets') return objects;
  return objects.map((object) => withUnknownSecrets(object, scope.workspace));
}

/** Returns what its plugin does, if it has one. Throws if that is unknown. */
function checkPlugin(source: ArgoSource): PluginBehaviour | undefined {
  if (namedTool(source) !== 'plugin') return undefined;
  const plugin = textAt(source.fields, 'plugin', 'name') ?? '';
  const work = behaviourOfPlugin(plugin, source.scope);
  if (work) return work;
  throw inputError(
    `it needs the plugin ${plugin || 'that Argo CD discovers'}, which only Argo CD can run`,
  );
}
