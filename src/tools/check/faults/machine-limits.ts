// Explains a scenario that this machine cannot run. If root could run it, it says how to get root.
import { runsPlainProcesses } from '../observe/node-runtime.ts';
import { RunSkippedError, type Run } from '../run/run.ts';

/** sudo has a PATH of its own, which often lacks Node.js, this program and helm. */
const WITH_SUDO = 'put `sudo env "PATH=$PATH"` before the command';

export function skipForMissingDisks({ application }: Run, problem: string): RunSkippedError {
  return new RunSkippedError(
    application.cluster.isRootless
      ? `it needs root, to give each volume its own file system; ${WITH_SUDO}`
      : problem,
  );
}

/**
 * Returns the error that skips a run because of `problem`. If pods run as plain processes for lack
 * of root, it says how to get a sandbox instead.
 */
export async function skipForMissingSandbox(run: Run, problem: string): Promise<RunSkippedError> {
  const isForRoot = run.application.cluster.isRootless && (await runsPlainProcesses(run.client));
  return new RunSkippedError(
    isForRoot
      ? `it needs root or user namespaces, to sandbox the pods; ${WITH_SUDO}, or see \`ordinal doctor\``
      : problem,
  );
}
