// Finds the repository, and the commit with which its working tree is compared.
import { errorMessage } from '../../../../core/base/errors.ts';
import { inputError, type ProcessContext } from '../../render/application-source.ts';
import { tryGitOutput, commitOf, runGit, type Git } from './run-git.ts';

export interface BaseCommit {
  readonly commit: string;
  /** For sentences: `the merge base with origin/main`. */
  readonly name: string;
}

/** The target of a pull request in GitHub Actions and in GitLab CI. */
const TARGET_VARIABLES = ['GITHUB_BASE_REF', 'CI_MERGE_REQUEST_TARGET_BRANCH_NAME'];
const USUAL_BRANCHES = ['main', 'master', 'trunk'];
const FETCH = 'fetch the history (in GitHub Actions, with `fetch-depth: 0`)';

export async function repositoryRoot(cwd: string, tools: ProcessContext): Promise<string> {
  try {
    return (await runGit(['rev-parse', '--show-toplevel'], { ...tools, cwd })).replace(/\n$/, '');
  } catch (error) {
    if (!errorMessage(error).includes('not a git repository')) throw error;
    throw inputError(
      'specify the application with exactly one of -f, -k and --chart, or run this in a git repository',
    );
  }
}

/** Undefined in a repository that has no commit yet. */
export async function findBase(
  since: string | undefined,
  git: Git,
): Promise<BaseCommit | undefined> {
  if (since !== undefined) {
    const commit = await commitOf(since, git);
    if (commit !== undefined) return { commit, name: since };
    throw inputError(`--since ${since} is no commit of this repository`, `check it, or ${FETCH}`);
  }
  const format = '--format=%(refname) %(symref)';
  const listed = await tryGitOutput(['for-each-ref', format, 'refs/heads', 'refs/remotes'], git);
  if (listed === undefined && (await commitOf('HEAD', git)) === undefined) return undefined;
  const branch = defaultBranch(listed?.split('\n') ?? [], git.environment);
  const action = `${FETCH}, or name the base with --since`;
  if (branch === undefined) throw inputError('cannot find the default branch', action);
  const name = branch.replace(/^refs\/(heads|remotes)\//, '');
  const commit = await tryGitOutput(['merge-base', 'HEAD', branch], git);
  if (commit === undefined) throw inputError(`HEAD has no merge base with ${name}`, action);
  return { commit, name: `the merge base with ${name}` };
}

function defaultBranch(lines: readonly string[], environment: NodeJS.ProcessEnv) {
  const refs = new Map(lines.map((line) => line.split(' ') as [string, string | undefined]));
  const named = (branch: string) =>
    [`refs/remotes/origin/${branch}`, `refs/heads/${branch}`].find((ref) => refs.has(ref));
  // If CI names a target branch, there is no fallback, because comparing with another branch could
  // hide the changes of the pull request.
  const target = TARGET_VARIABLES.map((name) => environment[name]).find(Boolean);
  if (target !== undefined) return named(target);
  const [only, ...others] = refs.keys();
  return (
    refs.get('refs/remotes/origin/HEAD') ||
    [environment['CI_DEFAULT_BRANCH'] ?? [], USUAL_BRANCHES].flat().map(named).find(Boolean) ||
    (others.length === 0 && only?.startsWith('refs/heads/') ? only : undefined)
  );
}
