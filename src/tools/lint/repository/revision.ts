// One revision of the user's repository, and the resolution of its URLs to files.
import { jsonValueAt, listAt, once, textAt } from './fields.ts';
import { pathFrom, type FileTree } from './git/file-tree.ts';
import { commitTree } from './git/read-trees.ts';
import { isPinned, remoteTree, repositoryName } from './git/remote-tree.ts';
import { commitOf } from './git/run-git.ts';
import { manifestIndex, type ManifestIndex } from './manifest-index.ts';
import { computeOnce, type Workspace } from './workspace.ts';

/** A folder or a file in some git repository. */
export interface GitLocation {
  /** Absent for the user's repository. */
  readonly url?: string | undefined;
  /** A branch, a tag or a commit. */
  readonly revision?: string | undefined;
  readonly path: string;
}

export interface RenderMode {
  /** Charts and bases that must be downloaded are left out, and so are forbidden plugins. */
  readonly isPartial?: boolean;
  /** Charts are rendered anew, which shows the values that they generate. */
  readonly isRepeat?: boolean;
}

export interface Revision extends RenderMode {
  readonly tree: FileTree;
  readonly index: ManifestIndex;
  readonly workspace: Workspace;
  /** The clone's remotes, as `repositoryName` gives them. */
  readonly remotes: readonly string[];
  /**
   * Whether the place is in `tree`. Any branch of this repository counts, because the change is
   * assumed to be merged into it.
   */
  isHere(place: GitLocation): boolean;
  treeOf(place: GitLocation): Promise<FileTree>;
}

export interface Clone {
  /** The URLs of its remotes. */
  readonly remotes: readonly string[];
  readonly tags: readonly string[];
}

export function revisionsOf(
  trees: readonly FileTree[],
  { remotes, tags }: Clone,
  workspace: Workspace,
): Revision[] {
  const indexes = trees.map((tree) => [tree, manifestIndex(tree, workspace)] as const);
  const exists = (path: string) =>
    path !== '.' && trees.some((tree) => tree.realPath(path) ?? tree.submoduleOf(path));
  // The manifests of a fork, a mirror or a copy name another URL than its remote. Such a URL counts
  // as this repository if the paths that it is used with exist here.
  const ownNames = once(() => {
    const proven = indexes
      .flatMap(([, index]) => namedPlaces(index))
      .filter(({ path }) => exists(path));
    return new Set([...remotes, ...proven.flatMap(({ url }) => url ?? [])].map(repositoryName));
  });
  const isOwn = ({ url, path }: GitLocation) =>
    url === undefined || exists(path) || ownNames().has(repositoryName(url));
  const isHere = (place: GitLocation) =>
    isOwn(place) && !isPinned(place.revision ?? '') && !tags.includes(place.revision ?? '');
  const otherTree = async (place: GitLocation) => {
    const { url = remotes[0] ?? '', revision = 'HEAD' } = place;
    const git = { ...workspace, cwd: workspace.root };
    const isClone = remotes.map(repositoryName).includes(repositoryName(url));
    const commit = isOwn(place) ? await commitOf(revision, git) : undefined;
    const local = commit === undefined ? undefined : await commitTree(commit, git);
    if (local && (isClone || local.realPath(place.path))) return local;
    return await remoteTree(url, revision, workspace);
  };
  return indexes.map(([tree, index]) => ({
    tree,
    index,
    workspace,
    remotes: remotes.map(repositoryName),
    isHere,
    treeOf: async (place) =>
      isHere(place)
        ? tree
        : await computeOnce(workspace, `tree ${place.url} ${place.revision} ${isOwn(place)}`, () =>
            otherTree(place),
          ),
  }));
}

/** The name of the branch, or an empty string for the usual names of the default branch. */
export const branchOf = ({ revision = '' }: GitLocation) =>
  revision.replace(/^refs\/heads\//, '').replace(/^(HEAD|main|master)$/, '');

/** A path in a manifest of Argo CD or Flux, which starts at the root even with a slash. */
export const rootedPath = (path = '.') => pathFrom('.', path.replace(/^\/+/, '') || '.');

function namedPlaces(index: ManifestIndex): GitLocation[] {
  const specs = (kind: string) =>
    index.objectsOfKind(kind).map(([, one]) => jsonValueAt(one, 'spec'));
  const ofArgo = specs('Application')
    .flatMap((spec) => [jsonValueAt(spec, 'source'), ...listAt(spec, 'sources')])
    .filter((source) => !isPinned(textAt(source, 'targetRevision') ?? ''))
    .map((source) => ({ url: textAt(source, 'repoURL'), path: textAt(source, 'path') }));
  const ofValues = specs('Application').flatMap((spec) => valuePlaces(listAt(spec, 'sources')));
  return [...ofArgo, ...ofValues].map(({ url, path }) => ({ url, path: rootedPath(path) }));
}

function valuePlaces(sources: readonly unknown[]) {
  const files = sources.flatMap((source) => listAt(source, 'helm', 'valueFiles'));
  return files.flatMap((file) => {
    const [, ref, path] = /^\$([^/]+)\/(.+)$/.exec(textAt(file) ?? '') ?? [];
    const source = ref && sources.find((candidate) => textAt(candidate, 'ref') === ref);
    return source ? [{ url: textAt(source, 'repoURL'), path }] : [];
  });
}
