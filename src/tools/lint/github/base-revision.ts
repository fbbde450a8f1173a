// Finds the revision with which the checkout of a workflow is compared, and fetches it if needed.
import { spawnSync } from 'node:child_process';
import { HISTORY_COMMITS_MAX } from '../repository/git/read-history.ts';

/** The parts of the event's payload that are read. */
export interface WorkflowEvent {
  readonly pull_request?: {
    readonly number: number;
    readonly base: { readonly sha: string };
    readonly head: { readonly sha: string };
  };
  readonly merge_group?: { readonly base_sha: string };
  /** For a push: the previous commit. */
  readonly before?: string;
}

/**
 * The time limit of a git command, in case the server does not answer. It is long because fetching
 * a large repository's history takes minutes.
 */
const GIT_TIMEOUT_MS = 600_000;

function git(...args: string[]): string {
  const { status, stdout, stderr, error } = spawnSync('git', args, {
    encoding: 'utf8',
    timeout: GIT_TIMEOUT_MS,
  });
  if (status === 0) return stdout.trim();
  throw new Error(
    `Cannot find the base revision, because git ${args[0]} failed: ${error?.message ?? stderr.trim()}. Run actions/checkout first, with fetch-depth: 0.`,
  );
}

function fetched(commit: string): string {
  if (spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`]).status === 0) return commit;
  // `--depth` is passed only for a shallow clone, because it would make a complete clone shallow.
  git('fetch', '--quiet', '--no-tags', ...(isShallow() ? ['--depth=1'] : []), 'origin', commit);
  return commit;
}

/**
 * Fetches more history, which is needed if the change repairs a base that cannot be built. Returns
 * whether more history was fetched.
 */
export function fetchHistory(base: string): boolean {
  const args = ['fetch', '--quiet', '--no-tags', `--depth=${HISTORY_COMMITS_MAX + 1}`, 'origin'];
  return isShallow() && spawnSync('git', [...args, base], { timeout: GIT_TIMEOUT_MS }).status === 0;
}

const isShallow = () => git('rev-parse', '--is-shallow-repository') === 'true';

/** Returns the commit to compare with, or undefined to let `ordinal lint` choose it. */
export function baseRevision(event: WorkflowEvent): string | undefined {
  if (!event.pull_request) {
    const commit = event.merge_group?.base_sha ?? event.before;
    // For a new branch, the previous commit is all zeros.
    return commit !== undefined && /[^0]/.test(commit) ? fetched(commit) : undefined;
  }
  const { base, head } = event.pull_request;
  // `cat-file` is used because other git commands hide a commit's parents in a shallow clone.
  const [header = ''] = git('cat-file', 'commit', 'HEAD').split('\n\n');
  const [first, second] = header.match(/(?<=^parent )\w+/gm) ?? [];
  // The first parent of GitHub's merge commit is preferred, because it may be newer than the base
  // that the event names.
  if (first !== undefined && second === head.sha) return fetched(first);
  if (spawnSync('git', ['merge-base', '--is-ancestor', head.sha, 'HEAD']).status !== 0) {
    throw new Error(
      'The checkout does not have the pull request, so there is nothing to examine. Use the event pull_request, or give actions/checkout the head of the pull request as its ref.',
    );
  }
  if (isShallow())
    git('fetch', '--quiet', '--no-tags', '--unshallow', 'origin', base.sha, head.sha);
  return git('merge-base', fetched(base.sha), 'HEAD');
}
