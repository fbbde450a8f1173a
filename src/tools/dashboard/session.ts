// The dashboard's state for the cluster of one kubeconfig context, and the topics that are served
// from that state.
import type { Clock } from '../../core/base/clock.ts';
import { silentLogger } from '../../core/base/logger.ts';
import type { Random } from '../../core/base/random.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import type { WriteStep } from '../explain/written.ts';
import type { ProgramRunner } from './actions/job.ts';
import { ClusterState } from './cluster/cluster-state.ts';
import { actionTopics } from './topics/action-topics.ts';
import { auditTopic } from './topics/audit-topic.ts';
import { lessonTopics, type LessonOnPage } from './topics/lesson-topics.ts';
import { streamTopics } from './topics/stream-topics.ts';
import type { Handlers } from './topics/topic.ts';
import { viewTopics } from './topics/view-topics.ts';

export interface ContextAccess {
  /** What the cluster is called on the page. */
  readonly context: string;
  readonly cluster: OpenCluster;
  readonly programs: ProgramRunner;
  readonly write: WriteStep;
}

interface SessionOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly contexts: readonly string[];
  readonly isOneNamespace: boolean;
  readonly lesson: LessonOnPage | undefined;
}

export interface Session {
  readonly handlers: Handlers;
  stop(): Promise<void>;
}

/** Throws when the cluster does not answer. */
export async function startSession(
  { context, cluster, programs, write }: ContextAccess,
  { clock, random, contexts, isOneNamespace, lesson }: SessionOptions,
): Promise<Session> {
  const { client, connection, namespace } = cluster;
  const logger = silentLogger;
  const state = new ClusterState({ client, clock, random, logger, namespace, isOneNamespace });
  const stopping = new AbortController();
  const { signal } = stopping;
  const handlers = {
    ...viewTopics(state, { write, context, contexts, hasLesson: lesson !== undefined }),
    ...actionTopics({ state, cluster, isOneNamespace, programs, write, signal }),
    ...auditTopic({ cluster, clock, write, isOneNamespace }),
    ...streamTopics(state, connection),
    ...lessonTopics(lesson),
  };
  const stop = async () => {
    stopping.abort();
    await state.stop();
  };
  try {
    await state.start();
  } catch (error) {
    await stop();
    throw error;
  }
  return { handlers, stop };
}
