// The cluster that the user has chosen for the one command that this process runs.
import type { Command } from 'commander';
import type { KubeconfigConnection } from '../core/client/connection/kubeconfig.ts';
import type { OpenCluster } from '../core/client/open-cluster.ts';
import { type CommandWriter, commandWriter } from '../core/shell/command-writer.ts';
import { printStartMessage } from './first-line.ts';

let running: Command | undefined;

/** Keeps the command and not its options, because an options file may still add to them. */
export function rememberChosenCluster(program: Command): void {
  program.hook('preAction', (_, command) => void (running = command));
}

/** Writes the commands in an error or a warning for that cluster. */
export const chosenWriter = (): CommandWriter => commandWriter(running?.optsWithGlobals() ?? {});

/** `context staging (https://…)`. In a pod, there is only the server. */
export function contextText({ connection }: Pick<OpenCluster, 'connection'>): string {
  const { context, server } = connection as KubeconfigConnection;
  return context === undefined ? server : `context ${context} (${server})`;
}

/** Names the cluster on standard error. A command calls this before it changes anything. */
export function announceChange(activity: string, cluster: Pick<OpenCluster, 'connection'>): void {
  printStartMessage(`${activity} in ${contextText(cluster)}`);
}
