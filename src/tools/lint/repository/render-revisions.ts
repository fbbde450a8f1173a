// Renders the chosen applications, and gives them the form that the rules take.
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { RenderedApplication, Revisions } from '../plan/repository/rendered-application.ts';
import { inParallel } from './deployment.ts';
import { isWithin } from './git/file-tree.ts';
import { ancestorsOf, nodesOf, type Node } from './node.ts';
import { sidesOf, type Deployments, type Pair } from './pair-applications.ts';
import { filesOf, placeOf } from './places.ts';
import { providersOfClaims, usersOfSecrets } from './related-applications.ts';
import { failed, renderPair, type Rendered } from './render-pair.ts';
import type { Revision } from './revision.ts';
import { targetsOf } from './targets.ts';
import { unknownIn } from './unknown-values.ts';

export interface Choice {
  readonly pairs: readonly Pair[];
  /** These are judged. Their parents are added. */
  readonly chosen: readonly Pair[];
  /** These may have taken objects from the chosen ones. */
  readonly context: readonly Pair[];
}

type Results = Map<Pair, Partial<Record<keyof Deployments, Rendered | undefined>>>;

export const displayName = (pair: Pair) => {
  const name = sidesOf(pair).at(-1)?.application.name ?? '';
  const isPlain = sidesOf(pair).every(({ application }) => application.deployer === 'helm');
  return pair.cluster === '' || isPlain ? name : `${name} (${pair.cluster})`;
};

type PairOf = ReadonlyMap<Node, Pair>;

/** Renders the chosen applications, and those that the rules need beside them. */
async function renderNeeded(choice: Choice, deployments: Deployments, pairOf: PairOf) {
  const { revision } = deployments.current;
  const chosen = new Set(choice.chosen);
  const results: Results = new Map();
  const render = async (pairs: readonly (Pair | undefined)[]) => {
    const open = [...new Set(pairs)].flatMap((pair) => (pair && !results.has(pair) ? pair : []));
    const each = async (pair: Pair) =>
      [pair, await renderPair(pair, revision, { isJudged: chosen.has(pair) })] as const;
    for (const [pair, result] of await inParallel(open, each)) results.set(pair, result);
  };
  const nodes = choice.chosen.flatMap(sidesOf);
  const twins = nodes.flatMap(({ twin }) => twin ?? []);
  const around = [...nodes.flatMap(ancestorsOf), ...twins];
  await render([...choice.chosen, ...choice.context, ...around.map((one) => pairOf.get(one))]);
  if (deployments.previous) {
    const changed = choice.chosen.map((pair) => ({
      previous: results.get(pair)?.previous?.objects ?? [],
      current: results.get(pair)?.current?.objects ?? [],
    }));
    const others = choice.pairs.flatMap((pair) => (results.has(pair) ? [] : (pair.current ?? [])));
    const users = await usersOfSecrets(changed, others, deployments.current);
    const providers = providersOfClaims(changed, deployments.current);
    await render([...users, ...providers].map((one) => pairOf.get(one)));
    around.push(...users);
  }
  // A parent may patch the chosen ones, and the change may harm the others, so a failure counts.
  for (const pair of around.flatMap((one) => pairOf.get(one) ?? [])) {
    if (results.get(pair)?.current?.failure !== undefined) chosen.add(pair);
  }
  return { chosen, results };
}

export async function renderRevisions(
  choice: Choice,
  deployments: Deployments,
): Promise<Revisions> {
  const { revision } = deployments.current;
  const pairOf = new Map(choice.pairs.flatMap((pair) => sidesOf(pair).map((node) => [node, pair])));
  const { chosen, results } = await renderNeeded(choice, deployments, pairOf);
  for (const [pair, result] of results) {
    const isGuess = sidesOf(pair).every(({ root }) => root.isGuess);
    if (isGuess && Object.values(result).every((one) => !one || one.failure)) results.delete(pair);
    const blocker = !pair.current && pair.previous && blockerOf(pair.previous, deployments);
    if (blocker) result.current = failed(blocker, revision);
  }
  const list = (side: keyof Deployments) =>
    [...results].flatMap(([pair, result]): RenderedApplication[] => {
      const [node, rendered] = [pair[side] ?? pair.previous, result[side]];
      const own = (pair[side] ? deployments[side] : deployments.previous)?.revision;
      if (!node || !rendered || !own) return [];
      const { deployer, declaration, generator } = node.application;
      const marked = unknownIn(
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
          place: placeOf(node, own),
          unknown: [...(rendered.unknown ?? []), ...marked],
          targets: () => targetsOf(node, own),
          files: () => filesOf(node, own),
          isContext: !chosen.has(pair),
        },
      ];
    });
  return { previous: deployments.previous && list('previous'), current: list('current') };
}

/** A manifest that is still in a folder from which a root has moved away. */
function leftBehind({ previous, current }: Pair, { tree, index }: Revision): string | undefined {
  if (!previous || previous.parent) return undefined;
  const { folders = [], inputs } = previous.application;
  const to = [...(current?.application.folders ?? []), ...(current?.application.inputs ?? [])];
  // Of a directory, Argo CD reads only the top level by default.
  return [
    ...folders.flatMap((folder) => tree.filesUnder(folder)),
    ...inputs.flatMap((one) => tree.list(one)),
  ].find((file) => index.kindsIn(file).length > 0 && !to.some((one) => isWithin(file, one)));
}

/** An application is not removed if its file or its generator merely cannot be read any more. */
function blockerOf({ application: { generator }, root }: Node, { current }: Deployments) {
  const keys = [
    `file ${root.file}`,
    ...(generator ? [`${generator.kind}/${namespaceOf(generator)}/${nameOf(generator)}`] : []),
  ];
  const blocker = nodesOf(current).find(
    ({ application, root: own }) =>
      keys.includes(application.key) &&
      own.variant === root.variant &&
      (application.declaration ?? application.inputs[0]),
  );
  return blocker?.result instanceof OrdinalError ? blocker.result : undefined;
}
