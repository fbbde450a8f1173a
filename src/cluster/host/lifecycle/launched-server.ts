// The launcher's supervision of a server: signal handling during and after startup, and cleanup
// after it exits.
import type { ChildProcess } from 'node:child_process';
import { INTERRUPTED, onStopSignal } from '../../../core/base/until-stopped.ts';
import { printMessage } from '../../../core/shell/terminal-message.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import { readServerRecord } from '../directory/server-record.ts';
import { removeUnusedNamespace } from '../directory/unused-namespace.ts';
import { signalProcess } from '../process/known-process.ts';
import { uninstallContexts } from './cluster-context.ts';
import { launch, type LaunchOptions } from './launch.ts';
import type { ReadyMessage } from './serve.ts';
import { unshareFromSudoCaller } from './sudo-handover.ts';

export interface LaunchedServer {
  readonly ready: ReadyMessage;
  /** Waits for the server to exit, and resolves with the exit code for `up`. */
  untilEnd(): Promise<number>;
  /** Leaves the server running on its own. */
  leave(): void;
  /** Kills the server. Its pods keep running. */
  kill(): void;
}

/**
 * Resolves when the server is ready. If the user presses Ctrl-C before that, the server is stopped
 * as soon as that is safe, and this process exits. If the server cannot start, cleans up and throws
 * OrdinalError.
 */
export async function launchServer(
  options: LaunchOptions,
  directory: DataDirectory,
): Promise<LaunchedServer> {
  let started: ChildProcess | undefined;
  let ended = Promise.resolve(0);
  const onStart = (child: ChildProcess) => {
    started = child;
    ended = exitCode(child);
    options.onStart(child);
  };
  let isAsked = false;
  let isInsisted = false;
  const signals = onStopSignal(
    () => {
      isAsked = true;
      printMessage(
        'ordinal: the cluster will stop as soon as it has started (press Ctrl-C again to exit now)',
      );
    },
    () => {
      isInsisted = true;
      started?.kill('SIGKILL');
    },
  );
  try {
    const { ready, child } = await launch({ ...options, onStart });
    if (isAsked) {
      const record = readServerRecord(directory)?.record;
      if (record?.process.witness) signalProcess(record.process, 'SIGTERM');
      else child.kill('SIGTERM');
      await ended;
      await tidy(directory);
      process.exit(INTERRUPTED);
    }
    if (options.detachedLog === undefined) passSignalsOn(child);
    return {
      ready,
      async untilEnd() {
        const code = await ended;
        await tidy(directory);
        return code;
      },
      leave: () => child.unref(),
      kill: () => void child.kill('SIGKILL'),
    };
  } catch (error) {
    await ended;
    removeUnusedNamespace(directory.runtime);
    if (isInsisted) process.exit(INTERRUPTED);
    throw error;
  } finally {
    signals.stop();
  }
}

/** Forwards SIGINT and SIGTERM to a foreground server, which handles them itself. */
function passSignalsOn(child: ChildProcess): void {
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.kill(signal));
}

function exitCode(child: ChildProcess): Promise<number> {
  return new Promise((resolve) => {
    child.once('exit', (code, signal) => resolve(code ?? (signal === 'SIGTERM' ? 0 : 1)));
    child.once('error', () => resolve(1));
  });
}

/**
 * Cleans up after the server exits. If the server was killed, its pods keep running and its
 * kubeconfig context is kept.
 */
async function tidy(directory: DataDirectory): Promise<void> {
  removeUnusedNamespace(directory.runtime);
  if (readServerRecord(directory)) return;
  await uninstallContexts(directory);
  unshareFromSudoCaller(directory);
}
