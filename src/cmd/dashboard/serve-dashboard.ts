// `ordinal ui`: serves the page for a cluster, prints its link, and ends with Ctrl-C.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { systemClock } from '../../base/clock.ts';
import { systemRandom } from '../../base/random.ts';
import type { HttpConnection } from '../../client/connection/http-transport.ts';
import type { KubeconfigConnection } from '../../client/connection/kubeconfig.ts';
import type { ClusterOptions } from '../../client/open-cluster.ts';
import { openCluster } from '../../host/cluster/open-cluster.ts';
import { startPageServer } from '../../dashboard/server/page-server.ts';
import type { LessonOnPage } from '../../dashboard/topics/lesson-topics.ts';
import { stepWriter } from '../../host/shell/write-step.ts';
import { PROGRAM } from '../../host/shell/printed-commands.ts';
import { untilInterrupted } from '../until-interrupted.ts';
import { clusterPrograms, isInPath } from '../../host/dashboard/cluster-programs.ts';

export interface PageOptions {
  readonly port: number;
  readonly open: boolean;
}

const LISTENING_MS = 1000;

export interface UiOptions extends ClusterOptions, PageOptions {}

/**
 * Resolves when it was interrupted; `place` is where on the page its links lead. Throws
 * OrdinalError, and StatusError for a user whom the cluster does not know.
 */
export async function servePage(
  options: UiOptions,
  { lesson, place = '' }: { lesson?: LessonOnPage; place?: string } = {},
): Promise<void> {
  const cluster = openCluster(options);
  // By its name: the current context may become another one while the page is open.
  const { context } = cluster.connection as KubeconfigConnection;
  const pinned = { ...options, ...(context === undefined ? {} : { context }) };
  const programs = clusterPrograms(pinned);
  const interrupted = once(untilInterrupted(), 'abort').then(() => undefined);
  const server = await startPageServer({ port: options.port, random: systemRandom, readFile });
  const invite = () => `${server.invite()}${place}`;
  // Loading the rest and the first request take twice as long as all before them.
  let link = (await isListening(cluster.connection)) ? printLink(invite) : undefined;
  const { startDashboard } = await import('../../dashboard/dashboard.ts');
  const starting = startDashboard({
    server,
    cluster,
    programs,
    clock: systemClock,
    random: systemRandom,
    context: lesson ? 'your lesson' : (context ?? 'this cluster'),
    lesson,
    isOneNamespace: options.namespace !== undefined,
    write: stepWriter(pinned),
  });
  const dashboard = await Promise.race([starting, interrupted]);
  if (!dashboard) return;
  link ??= printLink(invite);
  // A job in the background would be stopped for reading its terminal.
  const takesEnter = process.stdin.isTTY && isInForeground();
  const again = takesEnter ? ' Press Enter for a new link.' : '';
  process.stderr.write(`The link works only once.${again} Press Ctrl-C to stop the dashboard.\n`);
  if (takesEnter) {
    createInterface({ input: process.stdin, terminal: false }).on('line', () => printLink(invite));
  }
  if (options.open) openBrowser(link);
  await interrupted;
  await dashboard.stop();
  await programs.ended();
}

function printLink(invite: () => string): string {
  const link = invite();
  process.stdout.write(`${link}\n`);
  return link;
}

/** A cluster that is down gets its error without a link before it. */
function isListening({ server, proxyUrl }: HttpConnection): Promise<boolean> {
  const { hostname, port, protocol } = new URL(proxyUrl ?? server);
  const host = hostname.replace(/^\[|\]$/g, '');
  const usual = protocol === 'https:' ? 443 : 80;
  const socket = connect({ host, port: Number(port || usual), timeout: LISTENING_MS });
  return new Promise<boolean>((resolve) => {
    socket.on('connect', () => resolve(true));
    socket.on('error', () => resolve(false)).on('timeout', () => resolve(false));
  }).finally(() => socket.destroy());
}

function readFile(name: string): Buffer | undefined {
  const path = join(dirname(PROGRAM), '../dist/ui', `${name}.gz`);
  return existsSync(path) ? readFileSync(path) : undefined;
}

function isInForeground(): boolean {
  if (!existsSync('/proc/self/stat')) return true;
  const [, , group, , , foreground] =
    readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)?.split(' ') ?? [];
  return group === foreground;
}

/** The program that opens a link, with its first arguments. */
function browserOpener(): readonly string[] {
  const { BROWSER, DISPLAY, WAYLAND_DISPLAY } = process.env;
  if (BROWSER) return [BROWSER];
  // `start` would have cmd read the link.
  if (process.platform === 'win32') return ['rundll32', 'url.dll,FileProtocolHandler'];
  const known = process.platform === 'darwin' ? ['open'] : ['wslview'];
  // Without a screen it would start a browser for terminals, which uses the link up.
  const all = [...known, ...(DISPLAY || WAYLAND_DISPLAY ? ['xdg-open'] : [])];
  return all.filter(isInPath).slice(0, 1);
}

/** Where there is none, the link has been printed. */
function openBrowser(link: string): void {
  const [opener, ...args] = browserOpener();
  if (opener === undefined) return;
  spawn(opener, [...args, link], { detached: true, stdio: 'ignore' })
    .on('error', () =>
      process.stderr.write(`Cannot start ${opener}. Open the link in your browser.\n`),
    )
    .unref();
}
