// `ordinal ui`: serves the page for a cluster, prints its link, and ends with Ctrl-C.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { systemClock } from '../../base/clock.ts';
import { systemRandom } from '../../base/random.ts';
import type { KubeconfigConnection } from '../../client/kubeconfig.ts';
import type { ClusterOptions } from '../../client/open-cluster.ts';
import { openCluster } from '../../host/cluster/open-cluster.ts';
import { startDashboard } from '../../ui/dashboard.ts';
import type { LessonOnPage } from '../../ui/topics/lesson-topics.ts';
import { stepWriter } from '../explain/write-step.ts';
import { PROGRAM } from '../pasteable.ts';
import { untilInterrupted } from '../until-interrupted.ts';
import { clusterPrograms, isInPath } from './cluster-programs.ts';

export interface PageOptions {
  readonly port: number;
  readonly open: boolean;
}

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
  const dashboard = await startDashboard({
    cluster,
    programs,
    port: options.port,
    clock: systemClock,
    random: systemRandom,
    context: lesson ? 'your lesson' : (context ?? 'this cluster'),
    lesson,
    isOneNamespace: options.namespace !== undefined,
    write: stepWriter(pinned),
    readFile,
  });
  const interrupted = untilInterrupted();
  const invite = () => `${dashboard.invite()}${place}`;
  const link = invite();
  process.stdout.write(`${link}\n`);
  // A job in the background would be stopped for reading its terminal.
  const takesEnter = process.stdin.isTTY && isInForeground();
  const again = takesEnter ? ' Enter prints another one.' : '';
  process.stderr.write(`The link opens once.${again} Ctrl-C ends the page.\n`);
  if (takesEnter) {
    const lines = createInterface({ input: process.stdin, terminal: false });
    lines.on('line', () => process.stdout.write(`${invite()}\n`));
  }
  if (options.open) openBrowser(link);
  await once(interrupted, 'abort');
  await dashboard.stop();
  await programs.ended();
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
      process.stderr.write(`${opener} can't be started: open the link yourself.\n`),
    )
    .unref();
}
