// Pairs the applications of two revisions. If two roots have applications of the same name, they
// must be for different clusters, and those clusters are named after the roots' folders.
import { posix } from 'node:path';
import type { Deployment, Node, Root } from './node.ts';
import { cached } from './fields.ts';

export interface Deployments {
  readonly previous?: Deployment | undefined;
  readonly current: Deployment;
}

export interface Pair {
  readonly id: string;
  /** The cluster's name. Empty if the repository has only one cluster. */
  readonly cluster: string;
  previous?: Node;
  current?: Node;
}

export const SIDES = ['previous', 'current'] as const;

export const sidesOf = ({ previous, current }: Pair) =>
  [previous, current].filter((node) => node !== undefined);

export function pairApplications(deployments: Deployments): Pair[] {
  const clusters = clustersOf(deployments);
  const pairs = new Map<string, Pair>();
  for (const side of SIDES) {
    for (const root of deployments[side]?.roots ?? []) {
      const cluster = clusters.get(root) ?? '';
      for (const [key, node] of root.nodes) {
        const id = `${cluster} ${key}`.trim();
        cached(pairs, id, (): Pair => ({ id, cluster }))[side] = node;
      }
    }
  }
  return [...pairs.values()];
}

function clustersOf({ previous, current }: Deployments): Map<Root, string> {
  const lists = [previous?.roots ?? [], current.roots];
  const groups = lists.flatMap((roots) => {
    const owners = new Map<string, Root[]>();
    for (const root of roots.filter(({ variant }) => variant === undefined)) {
      for (const key of root.nodes.keys()) cached(owners, key, () => []).push(root);
    }
    return [...owners.values()].filter((group) => group.length > 1);
  });
  const folderOf = ({ file }: Root) => posix.dirname(file).replace(/\/flux-system$/, '');
  const folders = new Set(groups.flat().map(folderOf));
  const files = new Set(
    groups.flatMap((group) =>
      group
        .filter((root) =>
          group.some((other) => other !== root && folderOf(other) === folderOf(root)),
        )
        .map(({ file }) => file),
    ),
  );
  const nameOf = (root: Root) => {
    if (root.variant === undefined) {
      return files.has(root.file) ? root.file : folders.has(folderOf(root)) ? folderOf(root) : '';
    }
    const isAlone = lists
      .flat()
      .every((one) => one.variant !== root.variant || one.file === root.file);
    return isAlone ? root.variant : `${folderOf(root)} ${root.variant}`;
  };
  return withMoves(new Map(lists.flat().map((root) => [root, nameOf(root)])), lists);
}

/**
 * Detects renamed cluster folders, by pairing the roots that have the most applications in common.
 */
function withMoves(names: Map<Root, string>, [before = [], after = []]: readonly Root[][]) {
  const only = (roots: readonly Root[], others: readonly Root[]) => {
    const known = new Set(others.map((root) => names.get(root)));
    return roots.filter((root) => !known.has(names.get(root)));
  };
  const free = new Set(only(after, before));
  const moves = new Map<string | undefined, string>();
  for (const old of only(before, after)) {
    const common = (root: Root) =>
      [...root.nodes.keys()].filter((key) => old.nodes.has(key)).length;
    const [best] = [...free].filter(common).sort((left, right) => common(right) - common(left));
    if (!best || moves.has(names.get(old))) continue;
    moves.set(names.get(old), names.get(best) ?? '');
    for (const root of free) if (names.get(root) === names.get(best)) free.delete(root);
  }
  for (const root of before) names.set(root, moves.get(names.get(root)) ?? names.get(root) ?? '');
  return names;
}
