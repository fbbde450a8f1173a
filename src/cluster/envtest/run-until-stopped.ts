// Runs the programs `etcd` and `kube-apiserver`: starts them, stops them on request, and sets their
// exit code.
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { tolerateUnreadOutput } from '../host/unread-output.ts';

const PARENT_CHECK_MS = 1000;

/**
 * envtest puts both programs into process groups of their own, so Ctrl-C does not reach them. They
 * stop when their parent is gone, so that an interrupted or crashed test leaves nothing running.
 */
function untilStopRequested(): Promise<void> {
  const parent = process.ppid;
  return new Promise((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => resolve());
    setInterval(() => {
      if (process.ppid !== parent) resolve();
    }, PARENT_CHECK_MS);
  });
}

export interface RunningProgram {
  stop(): Promise<void>;
}

/** Starts the program, stops it on request, and ends the process. */
export async function runUntilStopped(
  name: string,
  start: () => Promise<RunningProgram>,
): Promise<never> {
  tolerateUnreadOutput();
  const requested = untilStopRequested();
  try {
    const started = await start();
    await requested;
    await started.stop();
  } catch (error) {
    const { action, code } = error instanceof OrdinalError ? error : { action: '', code: '' };
    const details = `${action ? ` (${action})` : ''}${code ? ` [${code}]` : ''}`;
    process.stderr.write(`${name} (Ordinal): ${errorMessage(error)}${details}\n`);
    process.exit(1);
  }
  process.exit(0);
}

/** Prints warnings on standard error. */
export function printWarnings(name: string, warnings: readonly string[]): void {
  for (const warning of warnings) process.stderr.write(`${name} (Ordinal): warning: ${warning}\n`);
}
