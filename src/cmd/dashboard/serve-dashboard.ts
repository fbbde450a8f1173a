// `ordinal ui`: serves the dashboard for a cluster and prints its link, until the user presses
// Ctrl-C.
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { openCluster } from '../../cluster/host/connection/open-cluster.ts';
import { systemClock } from '../../core/base/clock.ts';
import { systemRandom } from '../../core/base/random.ts';
import type { KubeconfigConnection } from '../../core/client/connection/kubeconfig.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { clusterPrograms, commandsEnded } from '../../tools/dashboard/host/cluster-programs.ts';
import { openBrowser } from '../../tools/dashboard/host/open-browser.ts';
import { isInForeground, isListening, readPageFile } from '../../tools/dashboard/host/page-host.ts';
import { startPageServer } from '../../tools/dashboard/server/page-server.ts';
import type { ContextAccess } from '../../tools/dashboard/session.ts';
import type { LessonOnPage } from '../../tools/dashboard/topics/lesson-topics.ts';
import { stepWriter } from '../../tools/explain/write-step.ts';
import { untilInterrupted } from '../until-interrupted.ts';

export interface DashboardServerOptions {
  readonly port: number;
  readonly open: boolean;
}

export interface UiOptions extends ClusterOptions, DashboardServerOptions {}

/**
 * Serves the dashboard until it is interrupted. `place` is the route that the printed links open.
 * Throws OrdinalError, or StatusError if the cluster does not know the user.
 */
export async function serveDashboard(
  options: UiOptions,
  { lesson, place = '' }: { lesson?: LessonOnPage; place?: string } = {},
): Promise<void> {
  const open = (context = options.context) =>
    openContext(context === undefined ? options : { ...options, context });
  const first = open();
  const { cluster } = first;
  const interrupted = once(untilInterrupted(), 'abort').then(() => undefined);
  // Only a foreground job reads stdin, because a background job would be suspended for reading the
  // terminal.
  const takesEnter = process.stdin.isTTY && isInForeground();
  const server = await startPageServer({
    takesEnter,
    port: options.port,
    random: systemRandom,
    readFile: readPageFile,
  });
  const invite = () => `${server.invite()}${place}`;
  // Prints the link early, because loading the dashboard code and its first request take twice as
  // long as the startup so far.
  let link = (await isListening(cluster.connection)) ? printLink(invite) : undefined;
  const { startDashboard } = await import('../../tools/dashboard/dashboard.ts');
  const { commandSettings } = await import('./command-settings.ts');
  const starting = startDashboard({
    server,
    first: lesson ? { ...first, context: 'your lesson' } : first,
    contexts: lesson ? [] : first.contexts,
    openContext: open,
    clock: systemClock,
    random: systemRandom,
    lesson,
    settings: commandSettings,
    isOneNamespace: options.namespace !== undefined,
  });
  const dashboard = await Promise.race([starting, interrupted]);
  if (!dashboard) return;
  link ??= printLink(invite);
  const again = takesEnter ? ' Press Enter for a new link.' : '';
  process.stderr.write(`The link works only once.${again} Press Ctrl-C to stop the dashboard.\n`);
  if (takesEnter) {
    createInterface({ input: process.stdin, terminal: false }).on('line', () => printLink(invite));
  }
  if (options.open) openBrowser(link);
  await interrupted;
  await dashboard.stop();
  await commandsEnded();
}

function openContext(options: ClusterOptions): ContextAccess & { contexts: readonly string[] } {
  const cluster = openCluster(options);
  // Pins the context by name, because the current context may change while the dashboard is open.
  const { context, contexts = [] } = cluster.connection as KubeconfigConnection;
  const pinned = { ...options, ...(context === undefined ? {} : { context }) };
  return {
    context: context ?? 'this cluster',
    contexts,
    cluster,
    programs: clusterPrograms(pinned),
    write: stepWriter(pinned),
    flags: pinned,
    reopen: () => openContext(pinned),
  };
}

function printLink(invite: () => string): string {
  const link = invite();
  process.stdout.write(`${link}\n`);
  return link;
}
