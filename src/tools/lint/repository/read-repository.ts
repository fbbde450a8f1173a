// Finds the applications of the git repository around a folder, and those that a change affects.
import { realpathSync } from 'node:fs';
import { relative, resolve, sep } from 'node:path';
import type { ApplicationsByRevision } from '../plan/repository/rendered-application.ts';
import {
  inputError,
  type Capabilities,
  type ProcessContextWithFolder,
} from '../render/application-source.ts';
import { servedKindsOf } from '../render/cluster-apis.ts';
import { startEarlyBuild } from './early-build.ts';
import { findAffected, type AffectedApplications } from './find-affected.ts';
import { findApplicationTree } from './find-roots.ts';
import { isWithin } from './git/file-tree.ts';
import { findBase, repositoryRoot } from './git/find-base.ts';
import { changedPaths, commitTree, workingTree } from './git/read-trees.ts';
import { tryGitOutput, type Git } from './git/run-git.ts';
import { withLastBuilds, type GitHistory } from './last-build.ts';
import {
  SIDES,
  sidesOf,
  type ApplicationTrees,
  type ApplicationNodePair,
} from './pair-applications.ts';
import { pathsOf } from './places.ts';
import { renderRevisions } from './render-revisions.ts';
import { revisionsOf, type Clone } from './revision.ts';
import type { RenderPermissions, Workspace } from './workspace.ts';

export interface RepositoryOptions extends RenderPermissions, Capabilities {
  readonly cwd: string;
  /** Without it, the merge base with the default branch. */
  readonly since?: string | undefined;
}

export interface Repository {
  readonly deployments: ApplicationTrees;
  readonly changedFiles: readonly string[];
  /** The base's name in messages. Undefined if there is no commit yet. */
  readonly baseName: string | undefined;
  /** Absent if nothing differs from the base. */
  readonly past?: GitHistory | undefined;
}

export async function readRepository(
  options: RepositoryOptions,
  given: ProcessContextWithFolder,
): Promise<Repository> {
  const { cwd, since, offline, allowExec, kubeVersion, apiVersions } = options;
  servedKindsOf(options);
  // With --offline, all git protocols are forbidden, because a partial clone would otherwise fetch
  // the files that it lacks.
  const environment = { ...given.environment, ...(offline && { GIT_ALLOW_PROTOCOL: 'none' }) };
  const tools = { ...given, environment };
  const root = await repositoryRoot(cwd, tools);
  const git = { ...tools, cwd: root };
  const results = new Map<string, unknown>();
  const workspace: Workspace = {
    ...tools,
    root,
    results,
    offline,
    allowExec,
    kubeVersion,
    apiVersions,
  };
  const finding = findBase(since, git);
  const reading = workingTree(git);
  const describing = cloneOf(git);
  const [base, tree, clone, old, earlyBuild] = await Promise.all([
    finding,
    reading,
    describing,
    finding.then((found) => found && commitTree(found.commit, git, reading)),
    Promise.all([reading, describing, finding]).then(([files, known]) =>
      startEarlyBuild(files, known, workspace),
    ),
  ]);
  const changedFiles = old ? changedPaths(old, tree) : [];
  const trees = old && changedFiles.length > 0 ? [tree, old] : [tree];
  const [current, previous] = await Promise.all(
    revisionsOf(trees, clone, workspace).map(findApplicationTree),
  );
  await earlyBuild?.ended;
  if (!current || current.roots.length + (previous?.roots.length ?? 0) === 0) {
    throw inputError(
      `${root} has no application of Argo CD, Flux or helmfile, no kustomization, no chart and no manifests`,
      'specify the application with -f, -k or --chart',
    );
  }
  const past = base && previous && { commit: base.commit, git, clone };
  return { deployments: { previous, current }, changedFiles, baseName: base?.name, past };
}

async function cloneOf(git: Git): Promise<Clone> {
  const [remotes, tags] = await Promise.all([
    tryGitOutput(['config', '--get-regexp', '^remote\\..*\\.url$'], git),
    tryGitOutput(['tag', '--list'], git),
  ]);
  return {
    remotes: remotes?.split('\n').map((line) => line.slice(line.indexOf(' ') + 1)) ?? [],
    tags: tags?.split('\n') ?? [],
  };
}

export interface RenderedRepository extends Pick<AffectedApplications, 'unread'> {
  readonly revisions: ApplicationsByRevision;
  /** The folders that are left out, because nothing deploys them and they cannot be built. */
  readonly unused: readonly string[];
}

/** `paths` narrow it to the applications that have files there. They start at `cwd`. */
export async function renderRepository(
  { deployments, changedFiles, past }: Repository,
  { paths, cwd }: { readonly paths: readonly string[]; readonly cwd: string },
): Promise<RenderedRepository> {
  const { pairs, changed, unread } = await findAffected(deployments, changedFiles);
  const { root } = deployments.current.revision.workspace;
  const places = paths.map(
    (path) => relative(root, resolve(realpathSync(cwd), path)).replaceAll(sep, '/') || '.',
  );
  const isAt = (pair: ApplicationNodePair, place: string) =>
    SIDES.some((side) => {
      const node = pair[side];
      const deployment = deployments[side];
      return (
        node &&
        deployment &&
        pathsOf(node, deployment.revision).some((path) => isWithin(path, place))
      );
    });
  for (const [index, place] of places.entries()) {
    if (pairs.some((pair) => isAt(pair, place))) continue;
    throw inputError(
      `no application has a file in ${paths[index]}`,
      'check the path, or leave it out',
    );
  }
  const isChosen = (pair: ApplicationNodePair) =>
    places.length === 0 || places.some((place) => isAt(pair, place));
  const chosen = [...changed].filter(isChosen);
  const context = [...changed].filter((pair) => sidesOf(pair).every(({ result }) => result));
  const { unused, ...revisions } = await renderRevisions(
    { pairs, chosen, context: deployments.previous ? context : [], changedFiles },
    deployments,
  );
  const comparison = { revisions, pairs, deployments, changedFiles };
  return {
    revisions: past ? await withLastBuilds(comparison, past) : revisions,
    unused,
    unread: unread.filter(
      (file) => places.length === 0 || places.some((place) => isWithin(file, place)),
    ),
  };
}
