// Runs scripts in a helper pod, and waits for that pod after a connection to it has broken.
import type { Pod } from '../api/generated/types.ts';
import { isTerminating, keyOf, nameOf, namespaceOf } from '../api/meta/object.ts';
import { pods } from '../api/resources.ts';
import { errorMessage, isDiskFull, OrdinalError } from '../base/errors.ts';
import { systemRandom } from '../base/random.ts';
import { withTimeout } from '../base/with-timeout.ts';
import { ExecFailure, StreamFailure } from '../client/exec-stream.ts';
import { type ExecCommand, type ExecOutcome } from '../client/exec.ts';
import { execIn, type OpenCluster } from '../client/open-cluster.ts';
import { OutageRetrier, ServerUnavailableError } from '../client/outage.ts';
import { BrokenScript, commandWithScriptId, stopScript } from './broken-script.ts';
import { interruptionsWithoutKubelet } from './leased-job.ts';
import type { OperationContext } from './operation-context.ts';
import { progressOf } from './plan/pod-progress.ts';

export const HELPER_CONTAINER = 'volumes';
/**
 * The timeout for stopping a broken script. A connection to a partitioned node hangs instead of
 * being refused.
 */
const STOP_MS_MAX = 30_000;
/** It is short, because a stopped member may be waiting to start again. */
const CLEANUP_MS_MAX = 5000;

export interface Streams extends Pick<ExecCommand, 'stdin' | 'onStdout' | 'onStderr' | 'signal'> {
  /** After an interruption, the script's processes get SIGTERM and a moment to exit. */
  readonly cleansUp?: boolean;
}

export class HelperShell {
  readonly #cluster: OpenCluster;
  readonly #pod: Pod;
  readonly #work: OperationContext;
  readonly #outages: OutageRetrier;

  constructor(cluster: OpenCluster, pod: Pod, work: OperationContext) {
    this.#cluster = cluster;
    this.#pod = pod;
    this.#work = work;
    this.#outages = new OutageRetrier(`the kubelet of node ${pod.spec?.nodeName}`, work);
  }

  async exec(script: string, given: Streams, signals: AbortSignal[]): Promise<ExecOutcome> {
    const { cleansUp, ...streams } = given;
    const id = systemRandom.uuid();
    const signal = AbortSignal.any([...signals, ...(streams.signal ? [streams.signal] : [])]);
    const run = (until: AbortSignal) =>
      this.#run(commandWithScriptId(id, script), { ...streams, signal: until });
    try {
      return await (cleansUp ? this.#withCleanup(id, signal, run) : run(signal));
    } catch (cause) {
      signal.throwIfAborted();
      // A full disk is that of this machine, to which the script's output is written.
      if (cause instanceof OrdinalError || isDiskFull(cause)) throw cause;
      const failure = this.#failure(cause);
      if (!(cause instanceof StreamFailure || cause instanceof ExecFailure)) throw failure;
      throw new BrokenScript(failure.message, async () => {
        await this.#outages
          .outlast(() => this.#stop(id, signals))
          .catch((error: unknown) => {
            if (this.#outages.isOngoing && error instanceof Error)
              interruptionsWithoutKubelet.add(error);
            throw error;
          });
        this.#work.warn(`${failure.message}; repeating that step`);
      });
    }
  }

  /** The connection stays open meanwhile, because a write to a closed one would kill a process. */
  async #withCleanup<T>(id: string, signal: AbortSignal, run: (until: AbortSignal) => Promise<T>) {
    signal.throwIfAborted();
    const connection = new AbortController();
    const terminate = () => {
      const limit = withTimeout(connection.signal, CLEANUP_MS_MAX);
      const close = () => connection.abort(signal.reason);
      this.#run(['sh', '-c', stopScript(id, 'TERM')], { signal: limit }).then(close, close);
    };
    signal.addEventListener('abort', terminate);
    try {
      const outcome = await run(connection.signal);
      signal.throwIfAborted();
      return outcome;
    } finally {
      signal.removeEventListener('abort', terminate);
      connection.abort();
    }
  }

  async #stop(id: string, signals: AbortSignal[]): Promise<void> {
    await this.#checkRunning();
    const signal = withTimeout(AbortSignal.any([...signals]), STOP_MS_MAX);
    try {
      const { exitCode } = await this.#run(['sh', '-c', stopScript(id)], { signal });
      if (exitCode !== 0) throw new Error(`exit code ${exitCode}`);
    } catch (cause) {
      for (const one of signals) one.throwIfAborted();
      const isDenied = cause instanceof StreamFailure && cause.isDenied;
      throw isDenied ? this.#failure(cause) : new ServerUnavailableError(this.#failure(cause));
    }
  }

  async #checkRunning(): Promise<void> {
    const fieldSelector = `metadata.name=${nameOf(this.#pod)}`;
    const selection = { namespace: namespaceOf(this.#pod), fieldSelector };
    const [pod] = (await this.#cluster.client.resource(pods).list(selection)).items;
    if (pod && !isTerminating(pod) && progressOf(pod, HELPER_CONTAINER).state === 'running') return;
    const message = `helper pod ${keyOf(this.#pod)} has ended before its work was done`;
    this.#work.onHelperLost?.(message);
    throw new OrdinalError('ORD_VOLUME_DATA', message);
  }

  #run(command: readonly string[], streams: Streams): Promise<ExecOutcome> {
    const target = { namespace: namespaceOf(this.#pod), pod: nameOf(this.#pod) };
    return execIn(this.#cluster, { ...streams, ...target, container: HELPER_CONTAINER, command });
  }

  #failure(cause: unknown): OrdinalError {
    // Strip the script from the error message. The API server quotes its request to the kubelet,
    // whose URL contains the whole script.
    const reason = errorMessage(cause).replace(/\?command=[^"\s]*/, '');
    const message = `helper pod ${keyOf(this.#pod)}: ${reason}`;
    return new OrdinalError('ORD_VOLUME_DATA', message, { cause });
  }
}
