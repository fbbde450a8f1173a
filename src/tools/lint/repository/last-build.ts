// If an application cannot be built in the base revision, the cluster still runs an earlier commit
// of it. A change that repairs it is therefore compared with that commit. All other applications
// are still compared with the base.
import { repairedApplicationIds } from '../plan/repository/pairs.ts';
import type {
  RenderedApplication,
  ApplicationsByRevision,
} from '../plan/repository/rendered-application.ts';
import { findAffected } from './find-affected.ts';
import { findApplicationTree } from './find-roots.ts';
import { isWithin } from './git/file-tree.ts';
import { gitHistoryOf } from './git/read-history.ts';
import { changedPaths, commitEntries, storedTree } from './git/read-trees.ts';
import type { Git } from './git/run-git.ts';
import { ancestorsOf, type ApplicationNode } from './node.ts';
import {
  SIDES,
  sidesOf,
  type ApplicationTrees,
  type ApplicationNodePair,
} from './pair-applications.ts';
import { pathsOf, referredPaths } from './places.ts';
import { renderRevisions } from './render-revisions.ts';
import { revisionsOf, type Clone } from './revision.ts';

export interface GitHistory {
  /** The base. */
  readonly commit: string;
  readonly git: Git;
  readonly clone: Clone;
}

interface Comparison {
  readonly revisions: ApplicationsByRevision;
  readonly pairs: readonly ApplicationNodePair[];
  readonly deployments: ApplicationTrees;
  readonly changedFiles: readonly string[];
}

/** An application that the change repairs. */
interface Repair {
  readonly id: string;
  /** The application's own files. */
  readonly paths: ReadonlySet<string>;
  /**
   * The files of the applications that this application declares. Their tool has kept deploying
   * them while the parent was broken.
   */
  readonly pathsBelow: readonly string[];
}

/**
 * The maximum number of earlier commits to try, because each takes as long as a run of `lint`. Only
 * commits that touch the application are tried.
 */
const ATTEMPTS_MAX = 10;

export async function withLastBuilds(
  first: Comparison,
  past: GitHistory,
): Promise<ApplicationsByRevision> {
  let { revisions } = first;
  let repairs = repairsIn(first);
  let history = repairs.length > 0 ? await gitHistoryOf(past.commit, past.git) : [];
  for (let attempt = 0; attempt < ATTEMPTS_MAX && repairs.length > 0; attempt++) {
    // The files of the repair are watched too, because they usually include the one that broke the
    // build, even outside the application's folder.
    const watched = new Set([...first.changedFiles, ...repairs.flatMap(({ paths }) => [...paths])]);
    const index = history.findIndex(({ files }) => files.some((file) => watched.has(file)));
    const commit = history[index]?.parent;
    if (commit === undefined) break;
    const earlier = await compareWith(commit, repairs, { ...past, first });
    const stillBroken = repairsIn(earlier);
    const open = repairs.filter(({ id }) => stillBroken.some((repair) => repair.id === id));
    const built = new Set(repairs.filter((repair) => !open.includes(repair)).map(({ id }) => id));
    revisions = replaced(revisions, earlier.revisions, { ids: built, commit });
    // Once a parent can be built, it may reveal a child that is broken too.
    const left = new Set(repairedApplicationIds(revisions));
    const children = stillBroken.filter(
      ({ id }) => left.has(id) && !repairs.some((repair) => repair.id === id),
    );
    repairs = [...open, ...children];
    history = history.slice(children.length > 0 ? index : index + 1);
  }
  return revisions;
}

function repairsIn({ revisions, pairs, deployments }: Comparison): Repair[] {
  const ids = new Set(repairedApplicationIds(revisions));
  const pathsIn = (pair: ApplicationNodePair) =>
    SIDES.flatMap((side) => {
      const node = pair[side];
      const revision = deployments[side]?.revision;
      return node && revision ? [...pathsOf(node, revision), ...referredPaths(node, revision)] : [];
    });
  return pairs
    .filter(({ id }) => ids.has(id))
    .map((pair) => ({
      id: pair.id,
      paths: new Set(pathsIn(pair)),
      pathsBelow: pairs
        .flatMap(sidesOf)
        .filter((node) => isBelow(node, [pair]))
        .flatMap(({ application: { inputs, folders = [] } }) => [...inputs, ...folders]),
    }));
}

const isBelow = (node: ApplicationNode, pairs: readonly ApplicationNodePair[]) =>
  ancestorsOf(node).some((ancestor) => pairs.some((pair) => sidesOf(pair).includes(ancestor)));

async function compareWith(
  commit: string,
  repairs: readonly Repair[],
  { first, git, clone, commit: base }: GitHistory & { readonly first: Comparison },
): Promise<Comparison> {
  const { tree, workspace } = first.deployments.current.revision;
  const below = [...new Set(repairs.flatMap(({ pathsBelow }) => pathsBelow))];
  const isOfBase = (path: string) =>
    !repairs.some(({ paths }) => paths.has(path)) && below.some((folder) => isWithin(path, folder));
  const [old, recent] = await Promise.all([commitEntries(commit, git), commitEntries(base, git)]);
  const entries = new Map([
    ...[...old].filter(([path]) => !isOfBase(path)),
    ...[...recent].filter(([path]) => isOfBase(path)),
  ]);
  const deployed = storedTree(entries, git, tree);
  const [current = first.deployments.current, previous] = await Promise.all(
    revisionsOf([tree, deployed], clone, workspace).map(findApplicationTree),
  );
  const deployments = { previous, current };
  const changedFiles = changedPaths(deployed, tree);
  const { pairs, changed } = await findAffected(deployments, changedFiles);
  const own = pairs.filter((pair) => repairs.some(({ id }) => id === pair.id));
  const isOwn = (pair: ApplicationNodePair) => sidesOf(pair).some((node) => isBelow(node, own));
  const chosen = [...new Set([...own, ...[...changed].filter(isOwn)])];
  const choice = { pairs, chosen, context: [], changedFiles };
  const revisions = await renderRevisions(choice, deployments);
  return { revisions, pairs, deployments, changedFiles };
}

/** Takes the applications with the `ids`, and those that they declare, from `earlier`. */
function replaced(
  revisions: ApplicationsByRevision,
  earlier: ApplicationsByRevision,
  { ids, commit }: { readonly ids: ReadonlySet<string>; readonly commit: string },
): ApplicationsByRevision {
  const listed = ({ previous = [], current }: ApplicationsByRevision) => [...previous, ...current];
  const known = new Set(listed(earlier).map(({ id }) => id));
  const all = [...listed(revisions), ...listed(earlier)];
  // An application that is missing in the earlier commit had another name there or was never
  // deployed, so it is not replaced.
  const isLost = (id: string) =>
    !known.has(id) && revisions.current.some((application) => application.id === id);
  const family = new Set([...ids].filter((id) => !isLost(id)));
  for (const id of family)
    for (const application of all) if (application.parent === id) family.add(application.id);
  const present = new Set(listed(revisions).map(({ id }) => id));
  const merge = (own: readonly RenderedApplication[], other: readonly RenderedApplication[]) => [
    ...own.filter(({ id }) => !family.has(id)),
    ...other
      .filter(({ id, isContext }) => family.has(id) || (isContext && !present.has(id)))
      .map((application) =>
        ids.has(application.id) ? { ...application, comparedWith: commit } : application,
      ),
  ];
  return {
    previous: merge(revisions.previous ?? [], earlier.previous ?? []),
    current: merge(revisions.current, earlier.current),
  };
}
