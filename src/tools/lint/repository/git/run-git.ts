// Runs git so that it changes nothing in the user's repository, not even the index's timestamps.
import { runTool } from '../../../../core/shell/run-tool.ts';
import { inputError, type ProcessContext } from '../../render/application-source.ts';

export interface Git extends ProcessContext {
  readonly cwd: string;
}

/** Enough to fetch one commit of a large repository. */
const GIT_MINUTES_MAX = 5;

export const gitEnvironment = ({ environment }: ProcessContext) => ({
  ...environment,
  GIT_OPTIONAL_LOCKS: '0',
  GIT_TERMINAL_PROMPT: '0',
});

async function run(args: readonly string[], git: Git) {
  const deadline = AbortSignal.timeout(GIT_MINUTES_MAX * 60_000);
  const signal = AbortSignal.any([git.signal, deadline]);
  const options = { environment: gitEnvironment(git), signal, cwd: git.cwd };
  const outcome = await runTool(['git', ...args], options).catch((error: unknown) => {
    if (!deadline.aborted) throw error;
    throw inputError(`git ${args[0]} did not finish within ${GIT_MINUTES_MAX} minutes`);
  });
  if (outcome) return outcome;
  throw inputError(
    'reading a repository needs git, which is not on the PATH',
    'install it, or specify the application with -f, -k or --chart',
  );
}

export async function runGit(args: readonly string[], git: Git): Promise<string> {
  const { exitCode, stdout, stderr } = await run(args, git);
  if (exitCode === 0) return stdout;
  throw inputError(`git ${args[0]} failed: ${stderr.replace(/^fatal: /, '')}`);
}

/** Undefined if git fails or prints nothing. */
export async function tryGitOutput(args: readonly string[], git: Git): Promise<string | undefined> {
  const { exitCode, stdout } = await run(args, git);
  return (exitCode === 0 && stdout.trim()) || undefined;
}

export const commitOf = (revision: string, git: Git) =>
  tryGitOutput(
    ['rev-parse', '--verify', '--quiet', '--end-of-options', `${revision}^{commit}`],
    git,
  );
