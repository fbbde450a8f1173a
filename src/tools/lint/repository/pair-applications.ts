// Pairs the applications of two revisions. If two roots have applications of the same name, they
// must be for different clusters, and those clusters are named after the roots' folders.
import { posix } from 'node:path';
import { cached } from './fields.ts';
import type { ApplicationTree, ApplicationNode, ApplicationRoot } from './node.ts';

export interface ApplicationTrees {
  readonly previous?: ApplicationTree | undefined;
  readonly current: ApplicationTree;
}

export interface ApplicationNodePair {
  readonly id: string;
  /** The cluster's name. Empty if the repository has only one cluster. */
  readonly cluster: string;
  previous?: ApplicationNode;
  current?: ApplicationNode;
}

export const SIDES = ['previous', 'current'] as const;

export const sidesOf = ({ previous, current }: ApplicationNodePair) =>
  [previous, current].filter((node) => node !== undefined);

export function pairApplications(deployments: ApplicationTrees): ApplicationNodePair[] {
  const clusters = clustersOf(deployments);
  const pairs = new Map<string, ApplicationNodePair>();
  for (const side of SIDES) {
    for (const root of deployments[side]?.roots ?? []) {
      const cluster = clusters.get(root) ?? '';
      for (const [key, node] of root.nodes) {
        const id = `${cluster} ${key}`.trim();
        cached(pairs, id, (): ApplicationNodePair => ({ id, cluster }))[side] = node;
      }
    }
  }
  return [...pairs.values()];
}

function clustersOf({ previous, current }: ApplicationTrees): Map<ApplicationRoot, string> {
  const lists = [previous?.roots ?? [], current.roots];
  const groups = lists.flatMap((roots) => {
    const owners = new Map<string, ApplicationRoot[]>();
    for (const root of roots.filter(({ variant }) => variant === undefined)) {
      for (const key of root.nodes.keys()) cached(owners, key, () => []).push(root);
    }
    return [...owners.values()].filter((group) => group.length > 1);
  });
  const folderOf = ({ file }: ApplicationRoot) => posix.dirname(file).replace(/\/flux-system$/, '');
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
  const nameOf = (root: ApplicationRoot) => {
    if (root.variant === undefined) {
      return files.has(root.file) ? root.file : folders.has(folderOf(root)) ? folderOf(root) : '';
    }
    const isAlone = lists
      .flat()
      .every((other) => other.variant !== root.variant || other.file === root.file);
    return isAlone ? root.variant : `${folderOf(root)} ${root.variant}`;
  };
  return withMoves(new Map(lists.flat().map((root) => [root, nameOf(root)])), lists);
}

/**
 * Detects renamed cluster folders, by pairing the roots that have the most applications in common.
 */
function withMoves(
  names: Map<ApplicationRoot, string>,
  [before = [], after = []]: readonly ApplicationRoot[][],
) {
  const only = (roots: readonly ApplicationRoot[], others: readonly ApplicationRoot[]) => {
    const known = new Set(others.map((root) => names.get(root)));
    return roots.filter((root) => !known.has(names.get(root)));
  };
  const free = new Set(only(after, before));
  const moves = new Map<string | undefined, string>();
  for (const old of only(before, after)) {
    const common = (root: ApplicationRoot) =>
      [...root.nodes.keys()].filter((key) => old.nodes.has(key)).length;
    const [best] = [...free].filter(common).sort((left, right) => common(right) - common(left));
    if (!best || moves.has(names.get(old))) continue;
    moves.set(names.get(old), names.get(best) ?? '');
    for (const root of free) if (names.get(root) === names.get(best)) free.delete(root);
  }
  for (const root of before) names.set(root, moves.get(names.get(root)) ?? names.get(root) ?? '');
  return names;
}
