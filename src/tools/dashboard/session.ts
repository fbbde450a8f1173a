// The dashboard's state for the cluster of one kubeconfig context, and the topics that are served
// from that state.
import type { Clock } from '../../core/base/clock.ts';
import { silentLogger } from '../../core/base/logger.ts';
import type { Random } from '../../core/base/random.ts';
import type { ClusterOptions, OpenCluster } from '../../core/client/open-cluster.ts';
import type { WriteStep } from '../explain/written.ts';
import type { CommandSettings } from './actions/action-tools.ts';
import type { BackgroundJobs } from './actions/background-jobs.ts';
import type { ProgramRunner } from './actions/job.ts';
import { ClusterState } from './cluster/cluster-state.ts';
import { VolumeUse } from './cluster/volume-use.ts';
import { actionTopics } from './topics/action-topics.ts';
import { auditOf, auditTopic } from './topics/audit-topic.ts';
import { backupTopics } from './topics/backup-topics.ts';
import { lessonTopics, type LessonOnPage } from './topics/lesson-topics.ts';
import { listTopics } from './topics/list-topics.ts';
import { planTopic } from './topics/plan-topic.ts';
import { streamTopics } from './topics/stream-topics.ts';
import type { Handlers } from './topics/topic.ts';
import { viewTopics } from './topics/view-topics.ts';

export interface ContextAccess {
  /** What the cluster is called on the page. */
  readonly context: string;
  readonly cluster: OpenCluster;
  readonly programs: ProgramRunner;
  readonly write: WriteStep;
  /** The options that select the cluster. */
  readonly flags: ClusterOptions;
  /** Reads the context from the kubeconfig again. Throws if that no longer has it. */
  reopen(): ContextAccess;
}

interface SessionOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly contexts: readonly string[];
  readonly isOneNamespace: boolean;
  readonly lesson: LessonOnPage | undefined;
  readonly settings: CommandSettings;
  readonly jobs: BackgroundJobs;
}

export interface Session {
  readonly handlers: Handlers;
  isLost(): boolean;
  stop(): Promise<void>;
}

/** Throws when the cluster does not answer. */
export async function startSession(
  { context, cluster, programs, write, flags }: ContextAccess,
  { clock, random, contexts, isOneNamespace, lesson, settings, jobs }: SessionOptions,
): Promise<Session> {
  const { client, connection, namespace } = cluster;
  const logger = silentLogger;
  const state = new ClusterState({ client, clock, random, logger, namespace, isOneNamespace });
  const stopping = new AbortController();
  const { signal } = stopping;
  const tools = { state, cluster, flags, isOneNamespace, programs, write, settings, jobs, signal };
  const audit = (scope: string | undefined) => auditOf(tools, scope);
  const views = { write, volumeUse: new VolumeUse({ cache: state.cache, clock, audit }) };
  const handlers = {
    ...viewTopics(state, { ...views, context, contexts, hasLesson: lesson !== undefined }),
    ...listTopics(state, views),
    ...actionTopics(tools),
    ...planTopic(tools),
    ...backupTopics(tools),
    ...auditTopic(tools),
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
  return { handlers, stop, isLost: () => state.cache.lost !== undefined };
}
