// An Application of Argo CD, with one source or several.
import { nameOf, type JsonObject, type KubernetesObject } from '../../../api/meta/object.ts';
import { identityOf } from '../../../lint/plan/object-names.ts';
import { inputError } from '../../application/application-source.ts';
import { withNamespaces } from '../../application/render-source.ts';
import { declared, type Application, type DeclaredSource, type Scope } from '../application.ts';
import { at, mappingAt, mappingsAt, merged, textAt } from '../fields.ts';
import { pathFrom, type FileTree } from '../git/file-tree.ts';
import { repositoryName } from '../git/remote-tree.ts';
import { readMapping } from '../render/assemble-chart.ts';
import { kustomizationFileIn } from '../render/kustomization-file.ts';
import { branchOf, type RenderMode } from '../revision.ts';
import { argoDirectory } from './argo-directory.ts';
import { argoHelm } from './argo-helm.ts';
import { argoKustomize } from './argo-kustomize.ts';
import { placeOf, type ArgoSource, type SourceTool } from './argo-source.ts';

export const argoApplication: DeclaredSource = {
  group: 'argoproj.io',
  kind: 'Application',
  namespace: 'argocd',
  fields: ['source', 'sources', 'sourceHydrator'],
  isBranch: true,
  applications: (declaration, scope) => [argoApplicationOf(declaration, scope)],
};

const OWN_CLUSTER = /^(in-cluster|https:\/\/kubernetes\.default\.svc.*)$/;

export function argoApplicationOf(declaration: KubernetesObject, scope: Scope): Application {
  const spec = mappingAt(declaration, 'spec');
  const single = at(spec, 'source') ?? at(spec, 'sourceHydrator', 'drySource');
  const several = mappingsAt(spec, 'sources');
  const all = several.length > 0 ? several : [mappingAt(single)];
  const namespace = textAt(spec, 'destination', 'namespace') ?? 'default';
  const cluster = textAt(spec, 'destination', 'name') ?? textAt(spec, 'destination', 'server');
  // A source with only a `ref` provides values for the others.
  const sources = all
    .filter((one) => textAt(one, 'path') ?? textAt(one, 'chart') ?? several.length === 0)
    .map((fields): ArgoSource => ({ fields, all, application: declaration, namespace, scope }));
  const planned = sources.map(planOf);
  const places = all.map(placeOf).filter((place) => scope.isHere(place));
  const renderAgain = async (mode: RenderMode = {}) => {
    const isOwn = (one: ArgoSource) => !isPackaged(one) && scope.isHere(placeOf(one.fields));
    const outputs = [];
    for (const source of mode.omitsRemote ? sources.filter(isOwn) : sources) {
      outputs.push(await renderSource({ ...source, scope: { ...scope, ...mode } }));
    }
    const objects = withNamespaces(outputs.flat(), namespace);
    // Of objects with the same name, the last counts.
    const distinct = new Map(
      objects.map((one, index) => [nameOf(one) ? identityOf(one) : index, one]),
    );
    return { objects: [...distinct.values()] };
  };
  return {
    ...declared(declaration, 'argocd'),
    destination: OWN_CLUSTER.test(cluster ?? '') ? undefined : cluster,
    inputs: planned.flatMap(({ inputs }) => inputs),
    branches: places.map(branchOf),
    repositories: places.flatMap(({ url }) => url ?? []).map(repositoryName),
    folders: planned.flatMap(({ folder }) => folder ?? []),
    mayDeclare: planned.some(({ mayDeclare }) => mayDeclare),
    build: async () => (await renderAgain()).objects,
    render: () => renderAgain(),
    renderAgain,
  };
}

/** Argo CD Image Updater writes these. */
const overrideFiles = ({ fields, application }: ArgoSource) =>
  ['.argocd-source.yaml', `.argocd-source-${nameOf(application)}.yaml`].map((name) =>
    pathFrom(placeOf(fields).path, name),
  );

function withOverrides(source: ArgoSource, tree: FileTree): ArgoSource {
  const files = overrideFiles(source).filter((file) => tree.isFile(file));
  const overrides = files.map((file) => {
    const { helm, kustomize, directory } = readMapping(file, tree.text(file));
    return {
      ...(helm && { helm }),
      ...(kustomize && { kustomize }),
      ...(directory && { directory }),
    };
  });
  return { ...source, fields: merged(source.fields, ...(overrides as JsonObject[])) };
}

const isPackaged = ({ fields }: ArgoSource) =>
  textAt(fields, 'chart') !== undefined || textAt(fields, 'repoURL')?.startsWith('oci://') === true;

function toolOf({ fields }: ArgoSource, tree: FileTree): SourceTool {
  const { path } = placeOf(fields);
  if (!tree.isFolder(path)) throw tree.missing(path);
  if (fields['kustomize']) return argoKustomize;
  if (fields['directory']) return argoDirectory;
  if (fields['helm'] ?? tree.isFile(pathFrom(path, 'Chart.yaml'))) return argoHelm;
  return kustomizationFileIn(tree, path) ? argoKustomize : argoDirectory;
}

function planOf(source: ArgoSource): ReturnType<SourceTool['plan']> {
  const { fields, scope } = source;
  const place = placeOf(fields);
  if (isPackaged(source) || !scope.isHere(place)) return argoHelm.plan(source, undefined);
  const own = [place.path, ...overrideFiles(source)];
  try {
    const complete = withOverrides(source, scope.tree);
    const planned = toolOf(complete, scope.tree).plan(complete, scope.tree);
    const ofPlugin = fields['plugin'] ? scope.tree.filesUnder(place.path) : [];
    return { ...planned, inputs: [...own, ...planned.inputs, ...ofPlugin] };
  } catch {
    // The render fails for the same reason.
    return { inputs: [...own, ...scope.tree.filesUnder(place.path)] };
  }
}

async function renderSource(source: ArgoSource) {
  const { fields, scope } = source;
  if (isPackaged(source)) return await argoHelm.render(source, undefined);
  const plugin = fields['plugin'] && (textAt(fields, 'plugin', 'name') ?? '');
  if (typeof plugin === 'string' && !isKustomizePlugin(plugin, scope)) {
    throw inputError(
      `it needs the plugin ${plugin || 'that Argo CD discovers'}, which only Argo CD can run`,
    );
  }
  const tree = await scope.treeOf(placeOf(fields));
  const complete = withOverrides(source, tree);
  return await toolOf(complete, tree).render(complete, tree);
}

/** Many repositories define a plugin only to give kustomize the option `--enable-helm`. */
function isKustomizePlugin(name: string, { tree, index }: Scope): boolean {
  const command = /\bkustomize build( +(\.|--[\w-]+(=\w+)?|LoadRestrictionsNone))* *["']? *\]? *$/m;
  return (
    name.includes('kustomize') &&
    [...tree.entries.keys()].some((file) => {
      const definition = /\.ya?ml$/.test(file) ? index.textOf(file).split(name).slice(1) : [];
      const start = definition.map((text) => /generate:(.*\n){1,6}/.exec(text.slice(0, 500))?.[0]);
      return start.some(
        (text) => text && command.test(text) && !/[|&;] *\w/.test(text.replaceAll(/\|\n/g, '')),
      );
    })
  );
}
