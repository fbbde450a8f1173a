// Reads which files the commits of a branch have changed.
import { runGit, type Git } from './run-git.ts';

export interface HistoryStep {
  /** The branch's previous commit. */
  readonly parent: string;
  readonly files: readonly string[];
}

/** How far back `lint` looks for a commit in which an application could be built. */
export const HISTORY_COMMITS_MAX = 200;

/** The newest comes first. A merge is one step, because its other commits were never deployed. */
export async function gitHistoryOf(commit: string, git: Git): Promise<HistoryStep[]> {
  const options = ['--first-parent', '-m', '--name-only', '--no-renames', '--no-show-signature'];
  const format = ['--format=%x01%P', '-z', `--max-count=${HISTORY_COMMITS_MAX}`];
  const log = await runGit(['log', ...options, ...format, commit, '--'], git);
  return log.split('\x01').flatMap((record) => {
    const [parents = '', ...files] = record.split(/\0\n?/);
    const [parent] = parents.split(' ');
    return parent ? { parent, files: files.filter(Boolean) } : [];
  });
}
