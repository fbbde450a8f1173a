// Chooses the kubeconfig that gets the cluster's context: the `--kubeconfig` file, or the user's
// default kubeconfig if neither `--kubeconfig` nor `--data-dir` is given, so that kubectl works at
// once.
import { existsSync } from 'node:fs';
import { OrdinalError } from '../../../core/base/errors.ts';
import { printMessage } from '../../../core/shell/terminal-message.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import type { AddedContext } from '../kubeconfig/user-kubeconfig.ts';

export interface ContextOptions {
  readonly directory: DataDirectory;
  /** `--kubeconfig`, absolute. */
  readonly kubeconfig: string | undefined;
  /** Neither `--data-dir` nor `--kubeconfig` was given. */
  readonly isPlain: boolean;
}

/**
 * Throws OrdinalError `ORD_KUBECONFIG` if a context called `name` cannot be added to the
 * `--kubeconfig` file. Call this before anything is started.
 */
export async function assertContextCanBeAdded(path: string, name: string): Promise<void> {
  const { assertKubeconfigAcceptsContext } = await import('../kubeconfig/user-kubeconfig.ts');
  assertKubeconfigAcceptsContext(path, name);
}

/** True if there is a file that gets the context. */
function hasContextToPlace({ directory, kubeconfig, isPlain }: ContextOptions): boolean {
  return kubeconfig === undefined ? isPlain : kubeconfig !== directory.kubeconfig;
}

/** Preloads the kubeconfig code, which takes some milliseconds, while the server starts. */
export function preloadKubeconfigModule(options: ContextOptions): void {
  if (hasContextToPlace(options)) void import('../kubeconfig/user-kubeconfig.ts');
}

/**
 * Adds the context to the chosen kubeconfig, or returns undefined if there is none. A problem with
 * the user's default kubeconfig is only a warning.
 */
export async function installContext(options: ContextOptions): Promise<AddedContext | undefined> {
  const { directory, kubeconfig } = options;
  if (!hasContextToPlace(options)) return undefined;
  const { addContext, userKubeconfigs } = await import('../kubeconfig/user-kubeconfig.ts');
  if (kubeconfig !== undefined) {
    return await addContext({ directory, files: [kubeconfig], makesFolder: false });
  }
  try {
    const files = userKubeconfigs(process.env);
    return await addContext({ directory, files, makesFolder: true });
  } catch (error) {
    if (!(error instanceof OrdinalError)) throw error;
    say('kubectl was not configured', error);
    return undefined;
  }
}

/**
 * Removes the context from all kubeconfigs that got it, and reports files that cannot be changed.
 */
export async function uninstallContexts(directory: DataDirectory): Promise<void> {
  if (!existsSync(directory.contextsFile)) return;
  const { removeContexts } = await import('../kubeconfig/user-kubeconfig.ts');
  await removeContexts(directory, (error) =>
    say('the context could not be removed from a kubeconfig', error),
  );
}

function say(what: string, { message, action }: OrdinalError): void {
  printMessage(`ordinal: ${what}: ${message}`, action);
}
