// The dashboard's backend, which serves each browser tab from the session of its kubeconfig
// context.
import type { Clock } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Random } from '../../core/base/random.ts';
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
}

/** Resolves when the first cluster has answered. Throws when it does not answer. */
export async function startDashboard(options: DashboardOptions): Promise<Pick<PageServer, 'stop'>> {
  const { server, first, contexts, openContext } = options;
  // A session outlives its browser tabs, because its backups and port-forwards keep running.
  const sessions = new Map<string, Promise<Session>>();
  const stop = async () => {
    const stopping = [...sessions.values()].map(async (session) => (await session).stop());
    await Promise.all([server.stop(), Promise.allSettled(stopping)]);
  };
  const start = async (name: string) =>
    await startSession(name === first.context ? first : openContext(name), options);
  const sessionOf = (name: string) => {
    const session = sessions.get(name) ?? start(name);
    sessions.set(name, session);
    // A failed session is forgotten, so that the next page that connects tries again.
    session.catch(() => sessions.delete(name));
    return session;
  };
  try {
    await sessionOf(first.context);
  } catch (error) {
    await stop();
    throw error;
  }
  const handlersOf = async (context = first.context) => {
    try {
      return (await sessionOf(context)).handlers;
    } catch (error) {
      return unavailable({ context, contexts, unavailable: errorMessage(error) });
    }
  };
  server.onSocket(servePages(handlersOf));
  return { stop };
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
