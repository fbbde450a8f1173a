// Renders the chosen applications, and gives them the form that the rules take.
import { posix } from 'node:path';
import type {
  RenderedApplication,
  ApplicationsByRevision,
} from '../plan/repository/rendered-application.ts';
import { inParallel } from './deployment.ts';
import { mappingsAt, orElse, textAt } from './fields.ts';
import { submoduleChangeText } from './gaps.ts';
import { isWithin, pathFrom } from './git/file-tree.ts';
import { missingApplicationCause } from './missing-application-cause.ts';
import { ancestorsOf, nodesOf, type ApplicationNode } from './node.ts';
import {
  SIDES,
  sidesOf,
  type ApplicationTrees,
  type ApplicationNodePair,
} from './pair-applications.ts';
import { filesOf, sourceLocationOf } from './places.ts';
import { providersOfStorage, usersOfSecrets } from './related-applications.ts';
import { failedRenderResult, renderPair, type RenderResult } from './render-pair.ts';
import { readMapping } from './render/assemble-chart.ts';
import { helmChartsIn } from './render/kustomization-file.ts';
import type { Revision } from './revision.ts';
import { unknownValuesIn } from './unknown-values.ts';

export interface ApplicationSelection {
  readonly pairs: readonly ApplicationNodePair[];
  /** These are judged. Their parents are added. */
  readonly chosen: readonly ApplicationNodePair[];
  /** These may have taken objects from the chosen ones. */
  readonly context: readonly ApplicationNodePair[];
  readonly changedFiles: readonly string[];
}

type Results = Map<
  ApplicationNodePair,
  Partial<Record<keyof ApplicationTrees, RenderResult | undefined>>
>;

export const displayName = (pair: ApplicationNodePair) => {
  const name = sidesOf(pair).at(-1)?.application.name ?? '';
  const isPlain = sidesOf(pair).every(({ application }) => application.deployer === 'helm');
  return pair.cluster === '' || isPlain ? name : `${name} (${pair.cluster})`;
};

type PairOf = ReadonlyMap<ApplicationNode, ApplicationNodePair>;

/** Renders the chosen applications, and those that the rules need beside them. */
async function renderNeeded(
  choice: ApplicationSelection,
  deployments: ApplicationTrees,
  pairOf: PairOf,
) {
  const { revision } = deployments.current;
  const chosen = new Set(choice.chosen);
  const results: Results = new Map();
  const render = async (pairs: readonly (ApplicationNodePair | undefined)[]) => {
    const open = [...new Set(pairs)].flatMap((pair) => (pair && !results.has(pair) ? pair : []));
    const each = async (pair: ApplicationNodePair) =>
      [pair, await renderPair(pair, revision, { isJudged: chosen.has(pair) })] as const;
    for (const [pair, result] of await inParallel(open, each)) results.set(pair, result);
  };
  const nodes = choice.chosen.flatMap(sidesOf);
  const twins = nodes.flatMap(({ twin }) => twin ?? []);
  const around = [...nodes.flatMap(ancestorsOf), ...twins];
  await render([...choice.chosen, ...choice.context, ...around.map((node) => pairOf.get(node))]);
  if (deployments.previous) {
    const changed = choice.chosen.map((pair) => ({
      previous: results.get(pair)?.previous?.objects ?? [],
      current: results.get(pair)?.current?.objects ?? [],
    }));
    const others = choice.pairs.flatMap((pair) => (results.has(pair) ? [] : (pair.current ?? [])));
    const users = await usersOfSecrets(changed, others, deployments.current);
    const providers = providersOfStorage(changed, deployments.current);
    await render([...users, ...providers].map((node) => pairOf.get(node)));
    around.push(...users);
  }
  // A related application that fails to render is judged too: a parent may patch the chosen
  // applications, and the change may harm the others.
  for (const pair of around.flatMap((node) => pairOf.get(node) ?? [])) {
    if (results.get(pair)?.current?.failure !== undefined) chosen.add(pair);
  }
  return { chosen, results };
}

export async function renderRevisions(
  choice: ApplicationSelection,
  deployments: ApplicationTrees,
): Promise<ApplicationsByRevision & { readonly unused: readonly string[] }> {
  const { revision } = deployments.current;
  const pairOf = new Map(choice.pairs.flatMap((pair) => sidesOf(pair).map((node) => [node, pair])));
  const { chosen, results } = await renderNeeded(choice, deployments, pairOf);
  const unused = [...results]
    .filter(([pair, result]) => isUnused(pair, result, { deployments, ...choice }))
    .map(([pair]) => pair);
  for (const [pair, result] of results) {
    const isGuess = sidesOf(pair).every(({ root }) => root.isGuess);
    const hasNoRender = Object.values(result).every(
      (renderResult) => !renderResult || renderResult.failure,
    );
    const isLeftOver = sidesOf(pair).every((node) =>
      unused.some((nodePair) => sidesOf(nodePair).some(({ root }) => root === node.root)),
    );
    if ((isGuess && hasNoRender) || isLeftOver || isRetiredChart(pair, deployments))
      results.delete(pair);
  }
  addUnread(results, { deployments, pairOf, ...choice });
  const list = (side: keyof ApplicationTrees) =>
    [...results].flatMap(([pair, result]): RenderedApplication[] => {
      const written = pair[side] ? side : otherSide(side);
      const node = pair[written];
      const rendered = result[side];
      const own = deployments[written]?.revision;
      if (!node || !rendered || !own) return [];
      const { deployer, declaration, generator } = node.application;
      const marked = unknownValuesIn(
        [...rendered.objects, ...(declaration ? [declaration] : [])],
        own.workspace,
      );
      const cluster = [pair.cluster, node.destination];
      return [
        {
          ...rendered,
          id: pair.id,
          name: displayName(pair),
          deployer,
          cluster: cluster.filter(Boolean).join(' ') || undefined,
          destination: node.destination || undefined,
          declaration,
          generator,
          parent: node.parent && pairOf.get(node.parent)?.id,
          twin: node.twin && pairOf.get(node.twin)?.id,
          leftBehind: side === 'current' ? leftBehind(pair, revision) : undefined,
          place: sourceLocationOf(node, own),
          unknown: [...(rendered.unknown ?? []), ...marked],
          targets: () => targetsOf(node, own),
          files: () => filesOf(node, own),
          isContext: !chosen.has(pair),
        },
      ];
    });
  return {
    previous: deployments.previous && list('previous'),
    current: list('current'),
    unused: unused.map((pair) => sidesOf(pair)[0]?.application.name ?? ''),
  };
}

const otherSide = (side: keyof ApplicationTrees) => (side === 'current' ? 'previous' : 'current');

/** Records what the renders do not show, because a submodule or a declaration is not read. */
function addUnread(
  results: Results,
  surroundings: ApplicationSelection & {
    readonly deployments: ApplicationTrees;
    readonly pairOf: PairOf;
  },
): void {
  const { deployments, changedFiles, pairOf } = surroundings;
  for (const [pair, result] of results) {
    const gap = submoduleChangeText(pair, deployments);
    for (const side of SIDES) {
      const rendered = result[side];
      const deployment = deployments[side];
      const other = pair[otherSide(side)];
      if (rendered && gap !== undefined) result[side] = { ...rendered, gap: rendered.gap ?? gap };
      const blocker =
        !pair[side] &&
        other &&
        deployment &&
        missingApplicationCause(other, deployment, changedFiles);
      if (!blocker) continue;
      result[side] = failedRenderResult(blocker.error, deployment.revision);
      // The entry for the unreadable file is dropped, because its applications are reported
      // instead.
      const ofFile = blocker.node?.application.key.startsWith('file ') && pairOf.get(blocker.node);
      if (ofFile && !ofFile[otherSide(side)]) results.delete(ofFile);
    }
  }
}

/** A manifest that is still in a folder from which a root has moved away. */
function leftBehind(
  { previous, current }: ApplicationNodePair,
  { tree, index }: Revision,
): string | undefined {
  if (!previous || previous.parent) return undefined;
  const { folders = [], inputs } = previous.application;
  const to = [...(current?.application.folders ?? []), ...(current?.application.inputs ?? [])];
  // Of a directory, Argo CD reads only the top level by default.
  return [
    ...folders.flatMap((folder) => tree.filesUnder(folder)),
    ...inputs.flatMap((input) => tree.list(input)),
  ].find((file) => index.kindsIn(file).length > 0 && !to.some((folder) => isWithin(file, folder)));
}

interface ChangedDeployments {
  readonly deployments: ApplicationTrees;
  readonly changedFiles: readonly string[];
}

const isDeclared = ({ application }: ApplicationNode) => application.declaration !== undefined;

/** A chart whose last declaration the change removes. Nothing deploys it any more. */
function isRetiredChart({ previous, current }: ApplicationNodePair, trees: ApplicationTrees) {
  if (previous || current?.application.deployer !== 'helm') return false;
  const { file } = current.root;
  const readers = trees.previous?.readers.get(file) ?? [];
  return posix.basename(file) === 'Chart.yaml' && readers.some(isDeclared);
}

/** Recognizes a leftover kustomization: nothing declares it, and nobody can build it. */
function isUnused(
  pair: ApplicationNodePair,
  renders: Partial<Record<keyof ApplicationTrees, RenderResult | undefined>>,
  { deployments, changedFiles }: ChangedDeployments,
): boolean {
  const nodes = sidesOf(pair);
  // A kustomization that declares applications is the entry point of a cluster.
  const isPlain = nodes.every((node) => node.application.deployer === 'kubectl' && !node.isBranch);
  const [first, ...rest] = [renders.previous, renders.current].filter(
    (result) => result !== undefined,
  );
  if (!isPlain || !(rest[0] ?? first)?.cannotBeBuilt) return false;
  const all = [deployments.previous ?? [], deployments.current].flat();
  const readersOfChanges = changedFiles
    .map((file) => all.flatMap(({ readers }) => readers.get(file) ?? []))
    .filter((readers) => readers.some((node) => nodes.includes(node)));
  /**
   * Whether each changed file that this folder reads is also read by another application, so that
   * the change reaches the folder only through shared files.
   */
  const isFor = (isOther: (node: ApplicationNode) => boolean) =>
    readersOfChanges.length > 0 && readersOfChanges.every((readers) => readers.some(isOther));
  const wasBroken = deployments.previous === undefined || renders.previous?.cannotBeBuilt === true;
  if (!wasBroken) return isFor(isDeclared);
  const hasDeployer = nodesOf(deployments.current).some((node) => node.application.folders?.length);
  return hasDeployer || isFor((node) => !nodes.includes(node));
}

/** What an application installs and where, as far as that is known without rendering it. */
function targetsOf({ application, destination }: ApplicationNode, revision: Revision): string[] {
  const charts = application.inputs.flatMap((file) =>
    orElse(() => [...helmChartsIn(file, revision), ...dependenciesIn(file, revision)], []),
  );
  return [
    `cluster ${destination}`,
    ...orElse(() => application.targets?.() ?? [], []),
    ...charts.map((chart) =>
      ['namespace', 'releaseName', 'alias', 'name'].map((field) => textAt(chart, field)).join(),
    ),
  ];
}

/** The dependencies of a vendored subchart are left out, because they change with its version. */
function dependenciesIn(file: string, { tree }: Revision) {
  const outer = pathFrom(posix.dirname(file), '../../Chart.yaml');
  if (posix.basename(file) !== 'Chart.yaml' || tree.isFile(outer)) return [];
  return mappingsAt(readMapping(file, tree.text(file)), 'dependencies');
}
