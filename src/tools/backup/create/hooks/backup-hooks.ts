// Runs the hooks of the pods that use some PVCs around the moment at which their data is taken.
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { humanDuration } from '../../../../core/api/meta/duration.ts';
import { isTerminating, keyOf, namespaceOf, nameOf } from '../../../../core/api/meta/object.ts';
import { allOrFirstError } from '../../../../core/base/all-or-first-error.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import { systemRandom } from '../../../../core/base/random.ts';
import { isRefusedWith } from '../../../../core/client/connection/upgrade-refused.ts';
import { StreamFailure } from '../../../../core/client/exec-stream.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { OutageRetrier, ServerUnavailableError } from '../../../../core/client/outage.ts';
import { markedProgram, stopScript } from '../../../../core/volume-copy/broken-script.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { hookFailure, runInPodViaApi } from '../../../../core/workload/run-hook.ts';
import { podsUsing } from '../../objects/claim-users.ts';
import { isTemporaryObject } from '../../objects/stored-objects.ts';
import { hookOf, type BackupHooks, type PodHook, whySkipped } from './plan-hooks.ts';

export interface ClaimsWithHooks {
  readonly claims: readonly PersistentVolumeClaim[];
  readonly hooks: BackupHooks;
  /**
   * The backup stops the pods. Hooks from annotations are then skipped, because they usually freeze
   * a file system, which keeps the pod from stopping.
   */
  readonly stopsPods?: boolean;
}

/**
 * How long a `before` hook gets to end after its timeout or an interruption. It is below the 30
 * seconds after which this process often gets SIGKILL.
 */
const GRACE_MS = 20_000;
const KILL_MS_MAX = 5000;

/**
 * Runs `action` between the `before` and `after` hooks. `action` may call `end` to run the `after`
 * hooks early; `end` is undefined if there are none. The `after` hooks run once, even after a
 * failure or an interruption. Throws OrdinalError `ORD_BACKUP_HOOK`.
 */
export async function withHooks<T>(
  cluster: OpenCluster,
  { claims, hooks, work, stopsPods = false }: ClaimsWithHooks & { readonly work: OperationContext },
  action: (end: (() => Promise<void>) | undefined) => Promise<T>,
): Promise<T> {
  const pods = podsUsing(
    claims,
    await listPods(cluster.client, namespaceOf(claims[0] ?? {})),
  ).filter(
    (pod) => pod.status?.phase === 'Running' && !isTerminating(pod) && !isTemporaryObject(pod),
  );
  for (const pod of pods) {
    const reason = whySkipped(pod, hooks, stopsPods);
    if (reason)
      work.warn(
        `the hooks in Velero's annotations of pod ${keyOf(pod)} do not run, because ${reason}`,
      );
  }
  const callsOf = (phase: 'before' | 'after') =>
    pods.flatMap((pod): Call[] => {
      const hook = hookOf(
        pod,
        phase,
        stopsPods ? { ...hooks, ignoreHookAnnotations: true } : hooks,
      );
      return hook
        ? [{ pod, hook, phase, id: systemRandom.uuid(), connection: new AbortController() }]
        : [];
    });
  const before = callsOf('before');
  const after = callsOf('after');
  const endIn = async (pod: Pod) => {
    const [first, second] = [before, after].map((calls) => calls.find((call) => call.pod === pod));
    if (!second) {
      first?.connection.abort();
      if (first?.running)
        work.warn(`the command before the backup may still be running in pod ${keyOf(pod)}`);
    } else if (!first || (await awaitEnd(cluster, first, work))) await run(cluster, second, work);
    else throw notRun(second);
  };
  let ending: Promise<void> | undefined;
  const end = () => (ending ??= allOrFirstError(pods.map(endIn)).then(() => {}));
  let result: T;
  try {
    await allOrFirstError(before.map((call) => run(cluster, call, work)));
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
  /** The ID by which the hook's processes are found. */
  readonly id: string;
  /** Closes the exec connection, which does not end the command in the pod. */
  readonly connection: AbortController;
  /** Set while the hook may be running. Rejects if the connection breaks. */
  running?: Promise<unknown> | undefined;
}

/**
 * The shell that the hook's command starts with, if any. Only then is the image known to have a
 * shell.
 */
const shellOf = ({
  hook: {
    command: [program = ''],
  },
}: Call) => (/(^|\/)(ba|da|a)?sh$/.test(program) ? program : undefined);

/**
 * Waits for a `before` hook that has timed out or was interrupted, and then kills it. Returns false
 * if it may still be running.
 */
async function awaitEnd(
  { connection }: OpenCluster,
  call: Call,
  work: OperationContext,
): Promise<boolean> {
  const {
    pod,
    hook: { container },
    running,
    id,
  } = call;
  if (!running) return true;
  const what = `the command before the backup in pod ${keyOf(pod)}`;
  work.warn(`waiting until ${what} has ended, so that the application does not stay locked`);
  const grace = AbortSignal.timeout(Math.min(GRACE_MS, timeoutOf(work)));
  const hasEnded = await unlessAborted(running, grace).then(
    () => true,
    () => false,
  );
  call.connection.abort();
  if (hasEnded) return true;
  // If the connection broke before the grace period ended, the hook has most likely finished, and
  // any lock that it took is still held.
  const isRunning = grace.aborted;
  const shell = shellOf(call);
  const killing =
    shell &&
    runInPodViaApi(connection)(
      pod,
      { command: [shell, '-c', stopScript(id)], container },
      AbortSignal.timeout(KILL_MS_MAX),
    );
  const isKilled =
    !!killing &&
    (await killing.then(
      ({ exitCode }) => exitCode === 0,
      () => false,
    ));
  // Warn even if the hook was killed, because the database may still grant a lock that the hook had
  // requested.
  work.warn(
    `${what} ${isKilled ? 'was killed' : 'may still be running'}, and the application may still be locked`,
    `check that it accepts writes`,
  );
  return isKilled || !isRunning;
}

function notRun({ pod, hook: { command, container } }: Call): OrdinalError {
  const exec = quotedCommand(
    'kubectl',
    'exec',
    nameOf(pod),
    '-n',
    namespaceOf(pod),
    '-c',
    container,
    '--',
    ...command,
  );
  const message = `the command after the backup has not run in pod ${keyOf(pod)}; when the one before it has ended, run ${exec}`;
  return new OrdinalError('ORD_BACKUP_HOOK', message);
}

function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal.reason as Error);
    signal.addEventListener('abort', abort);
    void promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}

async function run(cluster: OpenCluster, call: Call, work: OperationContext) {
  const { pod, hook, phase } = call;
  const failure = await new OutageRetrier(`the kubelet of node ${pod.spec?.nodeName}`, work)
    .outlast(() => tryHook(cluster, call, work))
    .catch(errorMessage);
  if (phase === 'before') work.signal.throwIfAborted();
  if (failure === false) return;
  const message = `the command ${phase} the backup failed in pod ${keyOf(pod)}: ${failure}`;
  if (hook.mayFail) return work.warn(message);
  const action =
    phase === 'after'
      ? 'check that the application accepts writes'
      : 'correct the command, or give it more time';
  throw new OrdinalError('ORD_BACKUP_HOOK', message, { action });
}

/** Only these failures, HTTP 500 and 503 prove that the hook has not started, and may run again. */
const NOT_STARTED = /pod does not exist|^connect E|before secure TLS connection/;

/** Returns why the hook has failed, or false. */
async function tryHook({ client, connection }: OpenCluster, call: Call, work: OperationContext) {
  const { command, container, timeoutMs = timeoutOf(work) } = call.hook;
  // This request waits for an API server that is down, and is safe to repeat.
  await client.transport.request({ method: 'GET', path: '/version' }).catch(() => {});
  const deadline = AbortSignal.timeout(timeoutMs);
  const signal = call.phase === 'before' ? AbortSignal.any([work.signal, deadline]) : deadline;
  try {
    signal.throwIfAborted();
    const shell = shellOf(call);
    const hook = {
      command: shell ? markedProgram(call.id, shell, command) : [...command],
      container,
    };
    const running = runInPodViaApi(connection)(
      call.pod,
      hook,
      call.phase === 'before' ? call.connection.signal : signal,
    );
    call.running = running;
    const { exitCode, output } = await unlessAborted(running, signal);
    call.running = undefined;
    return exitCode !== 0 && hookFailure({ exitCode, output });
  } catch (error) {
    if (deadline.aborted) return `timed out after ${humanDuration(timeoutMs)}`;
    const isUnsent =
      error instanceof StreamFailure &&
      (isRefusedWith(error, 500, 503) || NOT_STARTED.test(error.message));
    // The server has refused the request, as for a container that the pod lacks.
    const isOver = isUnsent || isRefusedWith(error, 400, 401, 403, 404);
    if (isOver || !(signal.aborted || error instanceof StreamFailure)) call.running = undefined;
    throw isUnsent ? new ServerUnavailableError(error) : error;
  }
}
