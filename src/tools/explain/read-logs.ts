// Reads the end of the logs of crashed containers, which usually has the cause, and of members
// that do not become ready.
import type { ContainerStatus, Pod } from '../../core/api/generated/types.ts';
import { controllerOf, nameOf, namespaceOf, uidOf } from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { memoizedPair } from '../../core/base/pure/memoize.ts';
import type { Client } from '../../core/client/client.ts';
import { isRunningReady } from '../../core/workload/plan/pod-state.ts';
import { redact, redactLabelledSecrets, secretsInContainer } from '../catalog/plan/hide-secrets.ts';
import { latestSignOf } from '../catalog/plan/log-signs.ts';
import { possibleReplicasOf } from './plan/databases/stranded-replicas.ts';
import { logKey } from './plan/facts.ts';
import { CRASH_LOOP_THRESHOLDS } from './plan/pods/explain-crash.ts';
import { withoutGoStackTraces } from './plan/pods/go-stack-trace.ts';

/** The maximum number of logs to read. When many containers crash, most of their logs are alike. */
const LOGS_MAX = 20;
/** The time limit of a request, because an unreachable node never answers. */
const TIMEOUT_MS = 5000;
const LINES = 20;
/**
 * How many extra log lines are read, to make up for the stack traces that are removed afterwards.
 */
const TRACE_LINES = 200;

interface Crash {
  readonly pod: Pod;
  readonly container: string;
  /** Reads the previous run's log, for a container that has restarted or is about to. */
  readonly previous: boolean;
}

interface LogChoice {
  readonly isWanted?: ((pod: Pod) => boolean) | undefined;
  /** Also reads the logs of members that run, but are not ready. */
  readonly withUnready?: boolean;
}

/**
 * Returns the logs by `logKey`. A log that is forbidden or gone is empty. If there are too many,
 * those of `isWanted` pods are read first, and then one for each owner.
 */
export async function readCrashLogs(
  client: Client,
  pods: readonly Pod[],
  { isWanted = () => false, withUnready = false }: LogChoice = {},
): Promise<ReadonlyMap<string, string>> {
  const seen = new Map<string, number>();
  const ranked = crashesAmong(pods, withUnready).map((crash) => {
    const owner = controllerOf(crash.pod)?.uid ?? uidOf(crash.pod);
    const earlier = seen.get(owner) ?? 0;
    seen.set(owner, earlier + 1);
    const rank = earlier + (isWanted(crash.pod) ? 0 : LOGS_MAX) + Number(isRunningReady(crash.pod));
    return { ...crash, rank };
  });
  const crashes = ranked.toSorted((left, right) => left.rank - right.rank).slice(0, LOGS_MAX);
  const texts = await Promise.all(crashes.map((crash) => readLog(client, crash)));
  return new Map(
    crashes.map(({ pod, container }, index) => [logKey(pod, container), texts[index] ?? '']),
  );
}

/** Returns the logs of the running servers among `pods` that may be replicas, by `logKey`. */
export async function readReplicaLogs(
  client: Client,
  facts: { readonly sets: readonly AnySet[]; readonly pods: readonly Pod[] },
): Promise<ReadonlyMap<string, string>> {
  const servers = facts.sets.flatMap((set) => possibleReplicasOf(set, facts)).slice(0, LOGS_MAX);
  const reads = servers.map(async ({ pod, container }) => {
    const text = await readLog(client, { pod, container, previous: false }, TRACE_LINES);
    return [logKey(pod, container), text] as const;
  });
  return new Map(await Promise.all(reads));
}

const crashesAmong = memoizedPair((pods: readonly Pod[], withUnready: boolean) =>
  pods.flatMap((pod) => crashesOf(pod, withUnready)),
);

function crashesOf(pod: Pod, withUnready: boolean): Crash[] {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  return [...initContainerStatuses, ...containerStatuses].flatMap((status) => {
    const container = status.name;
    if (isCrashed(status)) return { pod, container, previous: !status.state?.terminated };
    return withUnready && isUnreadyMember(pod, status) ? { pod, container, previous: false } : [];
  });
}

/** Its log may show that it cannot resolve the name of another member. */
const isUnreadyMember = ({ spec }: Pod, { state, ready, lastState }: ContainerStatus) =>
  Boolean(spec?.subdomain && state?.running && !ready && !lastState?.terminated);

function isCrashed({ state, lastState, restartCount }: ContainerStatus): boolean {
  if (state?.running)
    return restartCount >= CRASH_LOOP_THRESHOLDS.restartsMin && lastState?.terminated !== undefined;
  // If a container is waiting to restart, its last exit counts as a crash, whatever the exit code.
  if (state?.waiting) return lastState?.terminated !== undefined;
  return (state?.terminated?.exitCode ?? 0) !== 0;
}

/** Masks the passwords found in the log or the pod. Returns '' if the log cannot be read. */
export async function readLog(
  client: Client,
  { pod, container, previous }: Crash,
  lines = LINES,
): Promise<string> {
  const path = `/api/v1/namespaces/${namespaceOf(pod)}/pods/${nameOf(pod)}/log`;
  const tailLines = String(lines + TRACE_LINES);
  const query = { container, tailLines, ...(previous ? { previous: 'true' } : {}) };
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const text = await client.transport.request({ method: 'GET', path, query, signal });
    if (typeof text !== 'string') return '';
    const end = endOf(withoutGoStackTraces(text.trimEnd().split('\n')), lines).join('\n');
    const secrets = (pod.spec?.containers ?? []).flatMap(secretsInContainer);
    return redactLabelledSecrets(redact(end, secrets));
  } catch {
    return '';
  }
}

/** A cause that lasts keeps its line, although a long shutdown or a trace has followed it. */
function endOf(log: readonly string[], lines: number): string[] {
  const end = log.slice(-lines);
  const { line } = latestSignOf(['quota', 'quorum', 'damage'], log) ?? {};
  return line === undefined || end.includes(line) ? end : [line, ...end];
}
