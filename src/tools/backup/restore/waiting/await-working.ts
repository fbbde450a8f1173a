// Waits until a restored application works, and reports what is in the way.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { humanDuration } from '../../../../core/api/meta/duration.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../../core/api/meta/status-error.ts';
import { monotonicMs, systemClock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { poll } from '../../../../core/client/poll.ts';
import {
  type OperationContext,
  timeoutOf,
} from '../../../../core/volume-copy/operation-context.ts';
import { dataContainerOf } from '../../../../core/volume-copy/plan/member.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { errorLineIn } from '../../../../core/workload/plan/log-complaint.ts';
import {
  isUp,
  MIN_READY_MS,
  nextStabilityState,
  type StabilityState,
} from '../../../../core/workload/plan/working-pods.ts';
import { serversOfPod } from '../../../catalog/plan/data/servers.ts';
import type { SetName } from '../../objects/set-name.ts';
import { unreadyClauses } from './await-operators.ts';

/** How often the wait reports its obstacles. A normal start is faster, and so prints nothing. */
const REPORT_INTERVAL_MS = 10_000;

/** A pod that has to work, or a clause that says what is missing. */
export type ExpectedPod = Pod | string;

interface Awaited {
  readonly subject: SetName;
  /** Receives all pods of the namespace. */
  readonly find: (pods: readonly Pod[]) => Promise<ExpectedPod[]>;
}

/** Returns the pods. Throws OrdinalError `ORD_TIMEOUT`, also early if they keep crashing. */
export async function awaitWorkingPods(
  { client }: OpenCluster,
  { subject, find }: Awaited,
  work: OperationContext,
): Promise<readonly Pod[]> {
  const { minReadyMs = MIN_READY_MS, signal } = work;
  const deadlineMs = monotonicMs(systemClock) + timeoutOf(work);
  const report = obstacleReporter(work);
  let probation: StabilityState | undefined;
  const look = async () => {
    const expected = await find(await listPods(client, subject.namespace));
    const pods = expected.filter((pod) => typeof pod !== 'string');
    const obstacles = [
      ...pods.filter((pod) => !isUp(pod)).map((pod) => `${nameOf(pod)} ${stateOf(pod)}`),
      ...expected.filter((pod) => typeof pod === 'string'),
      ...(await ownerObstacles(client, subject)),
    ].join('; ');
    const nowMs = monotonicMs(systemClock);
    // An application that is scaled to zero has nothing to observe.
    const period = { nowMs, minReadyMs: pods.length > 0 ? minReadyMs : 0 };
    probation = nextStabilityState(probation, { pods, isComplete: !obstacles, ...period });
    const { state, sinceMs } = probation;
    if (state === 'ready' && sinceMs === nowMs)
      work.warn(`the pods are ready; checking that they stay so for ${humanDuration(minReadyMs)}`);
    if (obstacles) report(obstacles, nowMs);
    // Pods that became ready before the deadline may finish their `minReadyMs` after it.
    return {
      state,
      pods,
      obstacles,
      isOver: state === 'works' || state === 'crashing' || sinceMs > deadlineMs,
    };
  };
  const { last } = await poll(look, ({ isOver }) => isOver, { timeoutMs: Infinity, signal });
  if (last.state === 'works') return last.pods;
  const what =
    last.state === 'crashing'
      ? 'the restored pods keep crashing'
      : `timed out after ${humanDuration(timeoutOf(work))} waiting until the restored members are ready`;
  throw new OrdinalError('ORD_TIMEOUT', `${what}: ${last.obstacles || 'they did not stay ready'}`);
}

/**
 * Returns a caveat if a container with restored data has no readiness or startup probe, and
 * otherwise undefined.
 */
export function missingProbeCaveat(pods: readonly Pod[]): string | undefined {
  const names = pods
    .filter((pod) => {
      const [server] = serversOfPod(pod.spec ?? {});
      const container = server?.container ?? dataContainerOf({ name: nameOf(pod), template: pod });
      return !container?.readinessProbe && !container?.startupProbe;
    })
    .map(nameOf);
  if (names.length === 0) return undefined;
  return `there is no readiness probe in ${abbreviatedList(names)}, so this shows only that the process keeps running, not that it can read the data`;
}

function obstacleReporter({ warn }: OperationContext) {
  let last = { obstacles: '', atMs: monotonicMs(systemClock) };
  return (obstacles: string, atMs: number) => {
    if (obstacles === last.obstacles || atMs - last.atMs < REPORT_INTERVAL_MS) return;
    warn(`waiting, because ${obstacles}`);
    last = { obstacles, atMs };
  };
}

async function ownerObstacles(client: Client, { custom, namespace, name }: SetName) {
  const api = custom && client.resource(custom);
  return unreadyClauses(await api?.get({ namespace, name }).catch(ignoring(isNotFound)));
}

function stateOf(pod: Pod): string {
  const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  for (const { name, state, lastState, ready } of [
    ...initContainerStatuses,
    ...containerStatuses,
  ]) {
    const ended = state?.terminated ?? lastState?.terminated;
    if (ready || ended?.exitCode === 0) continue;
    if (ended)
      return `has a container ${name} that exited with ${ended.exitCode} ${errorLineIn(ended.message) ?? ''}`.trim();
    if (state?.waiting?.message) return `cannot start ${name}: ${state.waiting.message}`;
  }
  const cause = conditions.find(({ status, message }) => status === 'False' && message)?.message;
  return cause ? `is not ready: ${cause}` : 'is not ready';
}
