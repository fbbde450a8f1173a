// `ordinal guard`: the sidecar that holds the lease of a fenced member. While the guard does not
// hold the lease, no other container runs in the pod (OS-601 … OS-604). It starts first and ends
// last.
import { createServer } from 'node:net';
import { systemClock as clock } from '../../../core/base/clock.ts';
import { loggerAt } from '../../../core/base/console-logger.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { systemRandom as random } from '../../../core/base/random.ts';
import { aborted } from '../../../core/client/abort.ts';
import { createHttpTransport } from '../../../core/client/connection/http-transport.ts';
import { loadInClusterConfig } from '../../../core/client/connection/kubeconfig.ts';
import { createClient } from '../../../core/client/create-client.ts';
import { createLeaderElector } from '../../../core/client/leader-election.ts';
import {
  FENCE_FOLDER,
  isLeaseFreeFor,
} from '../../../statefulset/controller/plan/fencing/guard-container.ts';
import { FenceGate, podKiller } from './fence-gate.ts';

export interface GuardOptions {
  /** The duration of the lease, in milliseconds. */
  readonly leaseDuration: number;
  readonly port: number;
}

/**
 * Fractions of the lease duration: the deadline for killing the other containers, and the renewal
 * interval.
 */
const DEADLINE_SHARE = 0.6;
const RETRY_SHARE = 0.1;

/** Runs until SIGTERM. Throws OrdinalError `ORD_GUARD` and `ORD_KUBECONFIG`. */
export async function guard({ leaseDuration, port }: GuardOptions): Promise<number> {
  const { POD_NAMESPACE: namespace, POD_NAME: name, POD_UID: identity } = process.env;
  if (!namespace || !name || !identity) {
    throw new OrdinalError('ORD_GUARD', 'POD_NAMESPACE, POD_NAME and POD_UID are not set');
  }
  const logger = loggerAt('info');
  const connection = loadInClusterConfig(process.env);
  const transport = createHttpTransport({
    ...connection,
    userAgent: 'ordinal-guard',
    clock,
    logger,
  });
  const client = createClient(transport);
  const gate = new FenceGate({
    folder: FENCE_FOLDER,
    clock,
    killOthers: podKiller(FENCE_FOLDER, identity),
  });
  const stopping = new AbortController();
  process.once('SIGTERM', () => stopping.abort());

  const renewDeadlineMs = leaseDuration * DEADLINE_SHARE;
  // If the guard has restarted while the other containers kept running, they may continue only if
  // the guard quickly confirms that it still holds the lease.
  const overdue = clock.schedule(leaseDuration * RETRY_SHARE, () => gate.shut());
  while (!stopping.signal.aborted) {
    const end = new AbortController();
    const elector = createLeaderElector({
      client,
      clock,
      random,
      logger,
      identity,
      renewDeadlineMs,
      lock: { namespace, name },
      leaveTo: { apiVersion: 'v1', kind: 'Pod', name, uid: identity },
      isGone: (holder) => isLeaseFreeFor(identity, holder),
      leaseDurationMs: leaseDuration,
      retryPeriodMs: leaseDuration * RETRY_SHARE,
      async onStartedLeading(signal) {
        overdue.cancel();
        gate.open();
        await tellStarted(port);
        await aborted(signal);
        // The guard was terminated, or the lease is lost. In both cases no other container may
        // write any more.
        gate.shut();
      },
      onLeaseLost: () => gate.shut(),
      onStoppedLeading: () => end.abort(),
    });
    await elector.start();
    await aborted(AbortSignal.any([stopping.signal, end.signal]));
    if (stopping.signal.aborted) gate.shut();
    await elector.stop();
  }
  await transport.close();
  return 0;
}

const listening = new Map<number, ReturnType<typeof createServer>>();

/**
 * Starts listening on the guard's port. The kubelet starts the other containers once it can connect
 * to this port.
 */
async function tellStarted(port: number): Promise<void> {
  if (listening.has(port)) return;
  const server = createServer((socket) => socket.destroy());
  listening.set(port, server);
  await new Promise<void>((resolve) => server.listen(port, resolve));
}
