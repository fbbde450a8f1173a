// The process behind the page: joins what is known of a cluster, the topics, and the server.
import type { Clock } from '../base/clock.ts';
import { silentLogger } from '../base/logger.ts';
import type { Random } from '../base/random.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import type { WriteStep } from '../explain/written.ts';
import type { Programs } from './actions/job.ts';
import { ClusterState } from './cluster/cluster-state.ts';
import type { PageServer } from './server/page-server.ts';
import { servePages } from './server/page-socket.ts';
import { actionTopics } from './topics/action-topics.ts';
import { lessonTopics, type LessonOnPage } from './topics/lesson-topics.ts';
import { streamTopics } from './topics/stream-topics.ts';
import { viewTopics } from './topics/view-topics.ts';

export interface DashboardOptions {
  /** Stopped with the dashboard. */
  readonly server: PageServer;
  readonly random: Random;
  readonly cluster: OpenCluster;
  /** What the cluster is called on the page. */
  readonly context: string;
  /** Only the cluster's `namespace` is shown. */
  readonly isOneNamespace: boolean;
  readonly clock: Clock;
  readonly programs: Programs;
  readonly write: WriteStep;
  /** Only where the cluster is the lesson's own. */
  readonly lesson: LessonOnPage | undefined;
}

/** Resolves when the cluster has answered. Throws when the cluster does not answer. */
export async function startDashboard(options: DashboardOptions): Promise<Pick<PageServer, 'stop'>> {
  const { server, cluster, context, isOneNamespace, clock, random, programs, write } = options;
  const { client, connection, namespace } = cluster;
  const logger = silentLogger;
  const state = new ClusterState({ client, clock, random, logger, namespace, isOneNamespace });
  const stopping = new AbortController();
  const { signal } = stopping;
  const handlers = {
    ...viewTopics(state, { write, context, hasLesson: options.lesson !== undefined }),
    ...actionTopics({ state, cluster, isOneNamespace, programs, write, signal }),
    ...streamTopics(state, connection),
    ...lessonTopics(options.lesson),
  };
  const stop = async () => {
    stopping.abort();
    await Promise.all([server.stop(), state.stop()]);
  };
  try {
    await state.start();
  } catch (error) {
    await stop();
    throw error;
  }
  server.onSocket(servePages(handlers));
  return { stop };
}
