// The dashboard's backend, which serves each browser tab from the session of its kubeconfig
// context.
import { sleep, type Clock } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Random } from '../../core/base/random.ts';
import type { CommandSettings } from './actions/action-tools.ts';
import { BackgroundJobs } from './actions/background-jobs.ts';
import type { ClusterView } from './protocol.ts';
import type { PageServer } from './server/page-server.ts';
import { servePages } from './server/page-socket.ts';
import { startSession, type ContextAccess, type Session } from './session.ts';
import type { LessonOnPage } from './topics/lesson-topics.ts';
import type { Handlers } from './topics/topic.ts';

export interface DashboardOptions {
  /** Stopped with the dashboard. */
  readonly server: PageServer;
  readonly random: Random;
  readonly clock: Clock;
  /** The cluster that a page shows unless it names another context. */
  readonly first: ContextAccess;
  /** The contexts that the user can choose from. */
  readonly contexts: readonly string[];
  readonly openContext: (name: string) => ContextAccess;
  /** Only the cluster's `namespace` is shown. */
  readonly isOneNamespace: boolean;
  /** Set only for a cluster that was started for the lesson. */
  readonly lesson: LessonOnPage | undefined;
  readonly settings: CommandSettings;
}

/** How often the kubeconfig is read again, because a cluster may return at another address. */
const REREAD_MS = 2000;

interface OpenContext {
  access: ContextAccess;
  session: Session;
  readonly jobs: BackgroundJobs;
}

/** Resolves when the first cluster has answered. Throws when it does not answer. */
export async function startDashboard(options: DashboardOptions): Promise<Pick<PageServer, 'stop'>> {
  const { server, first, contexts, openContext, clock } = options;
  const stopping = new AbortController();
  const { signal } = stopping;
  // A session outlives its browser tabs, because its backups and port-forwards keep running.
  const opened = new Map<string, Promise<OpenContext>>();
  const start = async (name: string): Promise<OpenContext> => {
    const access = name === first.context ? first : openContext(name);
    const jobs = new BackgroundJobs(clock, signal);
    const open = { access, jobs, session: await startSession(access, { ...options, jobs }) };
    void followKubeconfig(open, { options, signal, onMoved: () => pages.reconnect(name) });
    return open;
  };
  const contextOf = (name: string) => {
    const open = opened.get(name) ?? start(name);
    opened.set(name, open);
    // A failed session is forgotten, so that the next page that connects tries again.
    open.catch(() => opened.delete(name));
    return open;
  };
  const pages = servePages(first.context, async (context) => {
    try {
      return (await contextOf(context)).session.handlers;
    } catch (error) {
      return unavailable({ context, contexts, unavailable: errorMessage(error) });
    }
  });
  const stop = async () => {
    stopping.abort();
    pages.dismiss();
    const sessions = [...opened.values()].map(async (open) => (await open).session.stop());
    await Promise.all([server.stop(), Promise.allSettled(sessions)]);
  };
  try {
    await contextOf(first.context);
  } catch (error) {
    await stop();
    throw error;
  }
  server.onSocket(pages.onSocket);
  return { stop };
}

/**
 * Replaces the session when its context names another server, as the commands of the buttons would
 * use that one. New credentials matter only if the old ones have stopped working.
 */
async function followKubeconfig(
  open: OpenContext,
  {
    options,
    signal,
    onMoved,
  }: { options: DashboardOptions; signal: AbortSignal; onMoved: () => void },
): Promise<void> {
  while (!signal.aborted) {
    await sleep(options.clock, REREAD_MS, signal);
    if (signal.aborted) return;
    try {
      const access = { ...open.access.reopen(), context: open.access.context };
      const [before, now] = [open.access.cluster.connection, access.cluster.connection];
      const isRenewed = open.session.isLost() && JSON.stringify(before) !== JSON.stringify(now);
      if (before.server === now.server && !isRenewed) continue;
      const session = await startSession(access, { ...options, jobs: open.jobs });
      if (signal.aborted) return await session.stop();
      const old = open.session;
      Object.assign(open, { access, session });
      onMoved();
      await old.stop();
    } catch {
      // The context is missing or its cluster is down, which the old session reports.
    }
  }
}

/**
 * Serves a context that cannot be opened: the page shows the reason and offers the other contexts.
 */
function unavailable(
  view: Pick<ClusterView, 'context' | 'contexts' | 'unavailable'>,
): Partial<Handlers> {
  const nothing = { namespace: undefined, namespaces: [], lost: undefined, unread: [] };
  return { cluster: (_, channel) => channel.send({ ...view, ...nothing, hasLesson: false }) };
}
