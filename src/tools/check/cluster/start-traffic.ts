// Starts the workloads of an application, and lets them write data before the first fault.
import type { Secret } from '../../../core/api/generated/types.ts';
import { sleep, systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { poll } from '../../../core/client/poll.ts';
import { secretsInSecrets } from '../../catalog/plan/hide-secrets.ts';
import type { CheckOptions } from '../check-options.ts';
import type { Application } from '../observe/application.ts';
import type { Ids } from '../plan/id-ranges.ts';
import { groupLayouts, type ApplicationLayout } from '../plan/layout.ts';
import type { MemberRead } from '../plan/traffic.ts';
import { acknowledgedOf, compareReads } from '../plan/write-outcome.ts';
import { startWorkloads } from '../workload/start-workloads.ts';
import type { Workload } from '../workload/workload.ts';

/** The workloads run this long before the first fault, besides the window of `--max-loss`. */
const WARM_UP_MS = 700;
/**
 * How long to wait for all members to have the first writes, because a replica may still be in its
 * initial sync.
 */
const FIRST_SYNC_MS_MAX = 15_000;

export interface Traffic {
  readonly workloads: readonly Workload[];
  readonly layout: ApplicationLayout;
  /** What the members of each database had before the first fault. */
  readonly firstReads: ReadonlyMap<Workload, { members: readonly MemberRead[]; awaited: Ids }>;
  /** The databases whose members disagreed even before the first fault. */
  readonly lagging: ReadonlySet<Workload>;
}

/** Throws OrdinalError if a workload that the user has asked for cannot write. */
export async function startTraffic(
  application: Application,
  options: CheckOptions,
  timeoutMs: number,
): Promise<Traffic> {
  const { workload: choice, signal, limits } = options;
  const { cluster } = application;
  const readSubject = () => application.readSubject();
  const subject = await readSubject();
  const secrets = subject.objects.filter((object): object is Secret => object.kind === 'Secret');
  for (const password of secretsInSecrets(secrets)) options.secrets.add(password);
  options.onProgress?.('starting the workloads');
  const { workloads, refused } = await startWorkloads({
    cluster,
    readSubject,
    choice,
    node: cluster.clientNode,
    timeoutMs,
    signal,
  });
  try {
    const isNamed = (choice.workload ?? choice.commands) !== undefined;
    // A given password may be meant for only one of several databases, so it counts as wrong only
    // if no workload could start.
    const isPasswordUseless =
      (choice.password ?? choice.passwordSecret) !== undefined && workloads.length === 0;
    const wanted = refused.find(
      ({ database }) => isNamed || isPasswordUseless || database.workload === 'http',
    );
    if (wanted) throw new OrdinalError('ORD_CHECK_WORKLOAD', `before any fault, ${wanted.reason}`);
    if (limits.maxDowntimeMs !== undefined && workloads.length === 0) {
      const cause = refused[0]?.reason ?? 'no database was detected';
      const action = 'choose one with --workload, or give --write and --read';
      const message = `--max-downtime needs a workload that writes, but ${cause}`;
      throw new OrdinalError('ORD_CHECK_WORKLOAD', message, { action });
    }
    // The warm-up outlasts `--max-loss`, so that some writes are too old to be lost. Otherwise a
    // total loss would look like an accepted one.
    const warmUpMs = WARM_UP_MS + (limits.maxLossMs ? limits.maxLossMs + WARM_UP_MS : 0);
    if (workloads.length > 0) await sleep(systemClock, warmUpMs, signal);
    const synced = await Promise.all(
      workloads.map((workload) => firstSync(workload, options, timeoutMs)),
    );
    const databases = synced.map(({ workload: { database, endpoint }, reads }) => {
      return {
        ...database,
        endpoint,
        hasUnreplicatedShard: reads.some((read) => 'ids' in read && read.hasOnlyCopy),
        members: reads.filter((read) => 'ids' in read).map(({ member }) => member),
      };
    });
    const layout = {
      groups: groupLayouts(subject, [...databases, ...refused.map(({ database }) => database)]),
      databases,
      refused: refused.map(({ database, reason }) => ({ database, cause: reason })),
    };
    return {
      workloads,
      layout,
      firstReads: new Map(
        synced.map(({ workload, reads, awaited }) => [workload, { members: reads, awaited }]),
      ),
      lagging: new Set(synced.filter(({ isLagging }) => isLagging).map(({ workload }) => workload)),
    };
  } catch (error) {
    for (const workload of workloads) workload.close();
    throw error;
  }
}

/** Waits until every member has what was acknowledged so far. */
async function firstSync(workload: Workload, { signal }: CheckOptions, limitMs: number) {
  const acknowledged = acknowledgedOf(workload.writes);
  const hasAll = (reads: readonly MemberRead[]) =>
    reads.every((read) => 'ids' in read && compareReads(acknowledged, [read]).lost.length === 0);
  const timeoutMs = Math.min(limitMs, FIRST_SYNC_MS_MAX);
  const { last: reads, timedOut } = await poll(() => workload.read(), hasAll, {
    timeoutMs,
    signal,
  });
  const { readable, unreadable } = compareReads(acknowledged, reads);
  if (readable.length === 0) {
    const message = `before any fault, no member of ${workload.database.name} could be read: ${unreadable[0]?.error}`;
    throw new OrdinalError('ORD_CHECK_WORKLOAD', message, {
      action: '--workload files checks it without writes',
    });
  }
  // Reject a `read` request that finds no IDs now, because it would later make every write look
  // lost.
  if (workload.database.workload === 'http' && readable.every(({ ids }) => ids.length === 0)) {
    const message = `before any fault, http.read did not list the acknowledged ID ${acknowledged[0]?.[0]} (${workload.lastAnswer})`;
    const remedy =
      'in the options file, `read` must list all IDs, and the regular expression `ids` must find them in its answer';
    throw new OrdinalError('ORD_CHECK_WORKLOAD', `${message}; ${remedy}`);
  }
  return { workload, reads, awaited: acknowledged, isLagging: timedOut };
}
