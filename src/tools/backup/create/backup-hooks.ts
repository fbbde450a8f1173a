// Runs the hooks of the pods that use some PVCs around the moment at which their data is taken.
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { humanDuration } from '../../../core/api/meta/duration.ts';
import { isTerminating, keyOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { timeoutOf, type Work } from '../../../core/volume-copy/work.ts';
import { runOver } from '../../../core/workload/run-hook.ts';
import { allOrFirstError } from '../all-or-first-error.ts';
import { podsUsing } from '../objects/claim-users.ts';
import { isOfBackup } from '../objects/stored-objects.ts';
import { listPods } from '../objects/list-pods.ts';
import { hasReplacedHooks, hookOf, type BackupHooks, type PodHook } from './plan-hooks.ts';
import { StreamFailure } from '../../../core/client/exec-stream.ts';
import { Outages, Unavailable } from '../../../core/client/outage.ts';

export interface HookedClaims {
  readonly claims: readonly PersistentVolumeClaim[];
  readonly hooks: BackupHooks;
}

/**
 * `action` may call `end` to run the second hooks early; it is undefined if there are none. They
 * run once, also after a failure or an interruption. Throws OrdinalError `ORD_BACKUP_HOOK`.
 */
export async function withHooks<T>(
  cluster: OpenCluster,
  { claims, hooks, work }: HookedClaims & { readonly work: Work },
  action: (end: (() => Promise<void>) | undefined) => Promise<T>,
): Promise<T> {
  const pods = podsUsing(
    claims,
    await listPods(cluster.client, namespaceOf(claims[0] ?? {})),
  ).filter((pod) => pod.status?.phase === 'Running' && !isTerminating(pod) && !isOfBackup(pod));
  for (const pod of pods.filter((one) => hasReplacedHooks(one, hooks))) {
    work.warn(
      `the hooks in Velero's annotations of pod ${keyOf(pod)} do not run, because --before or --after replaces both`,
    );
  }
  const callsOf = (phase: 'before' | 'after') =>
    pods.flatMap((pod) => {
      const hook = hookOf(pod, phase, hooks);
      return hook ? { pod, hook, phase } : [];
    });
  const [before, after] = [callsOf('before'), callsOf('after')];
  const runAll = async (calls: readonly Call[]) =>
    void (await allOrFirstError(calls.map((call) => run(cluster, call, work))));
  let ending: Promise<void> | undefined;
  const end = () => (ending ??= runAll(after));
  let result: T;
  try {
    await runAll(before);
    result = await action(after.length > 0 ? end : undefined);
  } catch (error) {
    await end().catch((later: unknown) => later !== error && work.warn(errorMessage(later)));
    throw error;
  }
  await end();
  return result;
}

interface Call {
  readonly pod: Pod;
  readonly hook: PodHook;
  readonly phase: 'before' | 'after';
}

async function run(cluster: OpenCluster, call: Call, work: Work) {
  const { pod, hook, phase } = call;
  const failure = await new Outages(`the kubelet of node ${pod.spec?.nodeName}`, work)
    .outlast(() => tryHook(cluster, call, work))
    .catch(errorMessage);
  if (phase === 'before') work.signal.throwIfAborted();
  if (failure === false) return;
  const message = `the command ${phase} the backup failed in pod ${keyOf(pod)}: ${failure}`;
  if (hook.mayFail) return work.warn(message);
  const action =
    phase === 'after' ? 'check that the application accepts writes' : 'correct the command';
  throw new OrdinalError('ORD_BACKUP_HOOK', message, { action });
}

/** Only these failures prove that the hook has not started, so that it may be tried again. */
const NOT_STARTED = /\(HTTP 50[03]\)$|pod does not exist|^connect E|before secure TLS connection/;

/** Returns why the hook has failed, or false. */
async function tryHook({ client, connection }: OpenCluster, call: Call, work: Work) {
  const { command, container, timeoutMs = timeoutOf(work) } = call.hook;
  // This request waits for an API server that is down, and is safe to repeat.
  await client.transport.request({ method: 'GET', path: '/version' }).catch(() => {});
  const deadline = AbortSignal.timeout(timeoutMs);
  const signal = call.phase === 'before' ? AbortSignal.any([work.signal, deadline]) : deadline;
  try {
    signal.throwIfAborted();
    const hook = { command: [...command], container };
    const { exitCode, output } = await runOver(connection)(call.pod, hook, signal);
    return exitCode !== 0 && `exit code ${exitCode}: ${output.trim()}`;
  } catch (error) {
    if (deadline.aborted) return `timed out after ${humanDuration(timeoutMs)}`;
    const isUnsent = error instanceof StreamFailure && NOT_STARTED.test(error.message);
    throw isUnsent ? new Unavailable(error) : error;
  }
}
