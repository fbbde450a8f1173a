// Other git repositories that applications refer to. One commit is fetched, and kept in the cache.
import { join } from 'node:path';
import { errorMessage } from '../../../../core/base/errors.ts';
import { withoutLogin } from '../../../catalog/plan/hide-secrets.ts';
import { inputError } from '../../render/application-source.ts';
import { digestOf } from '../fields.ts';
import { cacheFolder, notCachedError, computeOnce, type Workspace } from '../workspace.ts';
import type { FileTree } from './file-tree.ts';
import { commitTree } from './read-trees.ts';
import { commitOf, runGit } from './run-git.ts';

/**
 * Matches the URLs that may be fetched. Other forms would read a folder of this machine, or start
 * one of git's helper programs.
 */
const NETWORK_URL = /^((https?|ssh|git):\/\/\w|\w[\w.-]*@\w[\w.-]*:)/;
/** The variables that a git hook sets for the user's repository. */
const OF_ONE_REPOSITORY = /^GIT_(DIR|WORK_TREE|INDEX_FILE|COMMON_DIR|OBJECT_DIRECTORY|PREFIX)$/;

/** A commit or a version, as opposed to a branch. */
export const isPinned = (revision: string) =>
  /^[\da-f]{7,64}$|^refs\/tags\/|^v\d+(\.\d+)?$|(^|[-/])v?\d+\.\d+\.\d+/.test(revision);

/** Normalizes the different spellings of a repository's URL. */
export const repositoryName = (url: string) =>
  url
    .toLowerCase()
    .replace(/^([\w+]+:\/\/)?([^@/]+@)?/, '')
    .replace(/:(\d+\/)?/, '/')
    .replace(/(\.git)?\/*$/, '');

export function remoteTree(url: string, revision: string, workspace: Workspace) {
  return computeOnce(workspace, `git ${url} ${revision}`, async (): Promise<FileTree> => {
    const what = withoutLogin(`${revision} of the repository ${url}`);
    if (!NETWORK_URL.test(url)) throw inputError(`${withoutLogin(url)} is no URL of a git server`);
    if (!/^\w[\w./@+-]*$/.test(revision)) throw inputError(`${what} is no branch, tag or commit`);
    const variables = Object.entries(workspace.environment);
    const environment = Object.fromEntries(variables.filter(([n]) => !OF_ONE_REPOSITORY.test(n)));
    const parent = cacheFolder('repositories', workspace);
    const cwd = join(parent, digestOf(`${url} ${revision}`));
    await runGit(['init', '--quiet', '--bare', cwd], { ...workspace, environment, cwd: parent });
    const git = { ...workspace, environment: { ...environment, GIT_DIR: cwd }, cwd };
    const known = await commitOf('refs/fetched', git);
    if (known !== undefined && (workspace.offline || isPinned(revision))) {
      return await commitTree(known, git);
    }
    if (workspace.offline) throw notCachedError(what);
    const args = ['fetch', '--quiet', '--depth=1', '--', url, `+${revision}:refs/fetched`];
    await runGit(args, git).catch((error: unknown) => {
      workspace.signal.throwIfAborted();
      throw inputError(`cannot get ${what}: ${withoutLogin(errorMessage(error))}`);
    });
    return await commitTree('refs/fetched', git);
  });
}
