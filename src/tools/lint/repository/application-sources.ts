// One application of a repository and its previous version, as `ordinal check` installs them.
import { hookEventsOf } from '../../../core/api/helm-hooks.ts';
import { isBuiltIn } from '../../../core/api/meta/built-in.ts';
import { namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { identityOf, listText } from '../plan/object-names.ts';
import type { ControllerName } from '../plan/repository/rendered-application.ts';
import { inputError, type ApplicationSource } from '../render/application-source.ts';
import { renderSource } from '../render/render-source.ts';
import type { ApplicationSources } from '../render/resolve-sources.ts';
import { isRelease } from './application.ts';
import { renderDescendants } from './deployment.ts';
import { findAffected } from './find-affected.ts';
import { groupOf } from './manifest-index.ts';
import {
  ancestorsOf,
  nodesOf,
  objectsOf,
  type ApplicationTree,
  type ApplicationNode,
} from './node.ts';
import { pairApplications, SIDES, sidesOf, type ApplicationNodePair } from './pair-applications.ts';
import type { Repository } from './read-repository.ts';
import { displayName } from './render-revisions.ts';

/** The maximum number of names to list in an error, because more would bury the message. */
const NAMES_MAX = 8;

export async function sourcesOfApplication(
  name: string,
  { deployments, changedFiles }: Repository,
): Promise<ApplicationSources & { readonly leftOut: readonly string[] }> {
  const { changed } = await findAffected(deployments, changedFiles);
  const changedNodes = new Set([...changed].flatMap(sidesOf));
  const last = name.replace(/ \(.*/, '').split('/').at(-1) ?? '';
  for (const deployment of SIDES.flatMap((side) => deployments[side] ?? [])) {
    const mentions = ({ application }: ApplicationNode) =>
      !application.isRelease &&
      (application.name.includes(last) ||
        application.inputs.some((file) => deployment.revision.index.readText(file).includes(last)));
    await renderDescendants(nodesOf(deployment).filter(mentions), deployment);
  }
  const pair = chosenPair(name, pairApplications(deployments));
  const [previous, current] = SIDES.map((side) => {
    const node = pair[side];
    const deployment = deployments[side];
    return node && deployment && { parts: partsOf(node, deployment), deployment };
  });
  if (!current) throw inputError(`the change removes the application ${name}`);
  const isChanged = [current, previous].some((render) =>
    render?.parts.some((node) => changedNodes.has(node)),
  );
  const leftOut = new Set<string>();
  const old = previous && isChanged ? await sourceOf(previous, leftOut) : undefined;
  const next = await sourceOf(current, leftOut);
  if (!old || old.kind === next.kind)
    return { current: next, ...(old && { previous: old }), leftOut: [...leftOut] };
  const [before, after] = await Promise.all(
    [previous ?? current, current].map((render) => manifestsOf(render, leftOut)),
  );
  return { current: after ?? next, ...(before && { previous: before }), leftOut: [...leftOut] };
}

function chosenPair(name: string, pairs: readonly ApplicationNodePair[]): ApplicationNodePair {
  const namesOf = (pair: ApplicationNodePair) => {
    const { name: own, declaration } = sidesOf(pair).at(-1)?.application ?? {};
    // Users usually name an Application by its destination namespace.
    const spec = declaration as {
      spec?: { destination?: { namespace?: string }; targetNamespace?: string };
    };
    const target = spec?.spec?.destination?.namespace ?? spec?.spec?.targetNamespace;
    return [
      displayName(pair),
      own,
      `${target}/${declaration?.metadata.name}`,
      declaration?.metadata.name,
    ];
  };
  const matching = [0, 1, 2, 3]
    .map((form) => pairs.filter((pair) => namesOf(pair)[form] === name))
    .find((found) => found.length > 0);
  const listed = (some: readonly ApplicationNodePair[]) => {
    const names = [...new Set(some.map(displayName))];
    return listText([
      ...names.slice(0, NAMES_MAX),
      ...(names.length > NAMES_MAX ? ['others'] : []),
    ]);
  };
  if (!matching)
    throw inputError(`the repository has no application ${name}`, `it has ${listed(pairs)}`);
  // A Kustomization often has the same name as its HelmRelease, so the outermost match is used.
  const nodes = matching.flatMap(sidesOf);
  const outer = matching.filter(
    (pair) =>
      !sidesOf(pair)
        .flatMap(ancestorsOf)
        .some((node) => nodes.includes(node)),
  );
  const existing = outer.filter(({ current }) => current);
  const [only, ...others] = existing.length > 0 ? existing : outer;
  if (only && others.length === 0) return only;
  throw inputError(`${name} stands for several applications`, `choose one of ${listed(outer)}`);
}

const childrenOf = (parent: ApplicationNode, deployment: ApplicationTree) =>
  nodesOf(deployment).filter((node) => node.parent === parent);

/**
 * The applications that are installed together: a Kustomization with its releases, or a release
 * with its parent if it is the only child.
 */
function partsOf(node: ApplicationNode, deployment: ApplicationTree): ApplicationNode[] {
  const { parent, application } = node;
  if (!application.isRelease) {
    return [node, ...childrenOf(node, deployment).filter((child) => child.application.isRelease)];
  }
  return parent && childrenOf(parent, deployment).length === 1 ? [parent, node] : [node];
}

interface Version {
  readonly parts: readonly ApplicationNode[];
  readonly deployment: ApplicationTree;
}

async function resultOf(node: ApplicationNode) {
  const result = await node.render();
  if (!(result instanceof OrdinalError)) return result;
  throw inputError(`cannot render the application ${node.application.name}: ${result.message}`);
}

const OWN_GROUPS: Record<ControllerName, RegExp> = {
  argocd: /^argoproj\.io$/,
  flux: /\bfluxcd(\.controlplane)?\.io$/,
};

/**
 * Whether the object is a Flux or Argo CD resource. Such objects are left out, because neither tool
 * runs in the cluster of a check.
 */
const isOfDeployer = (object: KubernetesObject) =>
  Object.values(OWN_GROUPS).some((pattern) => pattern.test(groupOf(object)));

/**
 * Returns the chart if Helm can install the release on its own. If the release needs other objects
 * or a post-renderer, returns the rendered manifests instead.
 */
async function sourceOf(version: Version, leftOut: Set<string>): Promise<ApplicationSource> {
  const results = await Promise.all(version.parts.map(resultOf));
  const [release, ...others] = results.filter(isRelease);
  const beside = version.parts
    .flatMap(objectsOf)
    .filter((object) => !isOfDeployer(object) && object.kind !== 'Namespace');
  const isAlone = others.length === 0 && beside.length === 0 && !release?.postRender;
  return release && isAlone ? release.source : await manifestsOf(version, leftOut);
}

async function manifestsOf(
  { parts, deployment }: Version,
  leftOut: Set<string>,
): Promise<ApplicationSource> {
  const lists = await Promise.all(
    parts.map(async (node) => {
      const result = await resultOf(node);
      if (!isRelease(result)) return result.objects;
      const objects = await renderSource(result.source, deployment.revision.workspace);
      return (await result.postRender?.(objects)) ?? objects;
    }),
  );
  const all = [...new Map(lists.flat().map((object) => [identityOf(object), object])).values()]
    .filter((object) => !isOfDeployer(object) && object.metadata.name !== undefined)
    .filter((object) => hookEventsOf(object).every((on) => /install$|upgrade$/.test(on)));
  const objects = all.filter((object) => isBuiltIn(object) || !ACCESSORY.test(groupOf(object)));
  for (const object of all) if (!objects.includes(object)) leftOut.add(object.kind);
  return {
    kind: 'manifests',
    objects,
    namespace: objects.map(namespaceOf).find(Boolean) ?? 'default',
  };
}

/** The groups of monitoring, routing and backup operators, which no pod waits for. */
const ACCESSORY =
  /^(monitoring\.coreos\.com|grafana\.integreatly\.org|volsync\.backube|traefik\.io|cilium\.io)$/;
