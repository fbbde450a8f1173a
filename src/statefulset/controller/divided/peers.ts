// The connections to the other clusters, which all sets of a controller share. Requests have short
// timeouts. Syncs do not wait for a lost cluster at all, and it is polled in the background until
// it answers.
import { isForbidden, StatusError } from '../../../core/api/meta/status-error.ts';
import { type Clock, monotonicMs } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import { createClient } from '../../../core/client/create-client.ts';
import type { LinkedClusters } from '../../../core/client/linked-clusters.ts';
import type { Transport, TransportRequest } from '../../../core/client/transport.ts';
import type { UnreachableCluster } from '../plan/divided/observation.ts';

const ANSWER_MS = 10_000;
/** How long to wait for a link to appear, because no event reports that it is missing. */
const LINK_MS = 2000;
/**
 * The explanation for a Forbidden error. A link gets its permissions from RoleBindings, so a
 * missing namespace also results in Forbidden.
 */
const NO_ACCESS = 'the namespace does not exist there, or `ordinal link` has not included it';

interface Loss {
  readonly sinceMs: number;
  readonly message: string;
  isAsked: boolean;
}

export interface PeersOptions {
  readonly links: LinkedClusters;
  readonly clock: Clock;
  /** Called when a lost cluster answers again. */
  readonly onBack: () => void;
}

/** Whether the server responded with a rejection. */
const isRefusal = (error: unknown) => error instanceof StatusError && error.code < 500;

export class PeerConnections {
  readonly #options: PeersOptions;
  readonly #lost = new Map<string, Loss>();
  /** The time since which each cluster has had no link. */
  readonly #unlinked = new Map<string, number>();
  readonly #waiting = new Set<() => void>();

  constructor(options: PeersOptions) {
    this.#options = options;
  }

  /** Returns a client for a cluster. Its requests throw while there is no link to that cluster. */
  client(context: string): Client {
    const transport = (): Transport => {
      const linked = this.#options.links.get(context);
      if (!linked) throw new Error(`there is no link to ${context}`);
      return linked.client.transport;
    };
    return createClient({
      request: async (request) => await this.#inTime(transport(), request),
      watch: async (request, handler) => await transport().watch(request, handler),
      close: () => Promise.resolve(),
    });
  }

  /** Whether the cluster's link is missing but may still appear. */
  isAwaited(context: string): boolean {
    if (!this.#options.links.get(context)) return this.#unlinkedMs(context) < LINK_MS;
    this.#unlinked.delete(context);
    return false;
  }

  /** Returns the result of `read`, or the reason why the cluster is unavailable. Never throws. */
  async ask<T extends object>(
    context: string,
    read: (client: Client) => Promise<T>,
  ): Promise<T | UnreachableCluster> {
    const { links, clock } = this.#options;
    if (!links.get(context)) {
      this.#lost.delete(context);
      return {
        cause: 'NotLinked',
        message: 'there is no link to it',
        forMs: this.#unlinkedMs(context),
      };
    }
    const loss = this.#lost.get(context);
    if (loss) {
      if (!loss.isAsked) void this.#askAgain(context, loss, read);
      return { cause: 'Lost', message: loss.message, forMs: monotonicMs(clock) - loss.sinceMs };
    }
    try {
      return await read(this.client(context));
    } catch (error) {
      const message = errorMessage(error);
      if (isForbidden(error))
        return { cause: 'Refuses', message: `${NO_ACCESS}: ${message}`, forMs: 0 };
      if (isRefusal(error)) return { cause: 'Refuses', message, forMs: 0 };
      this.#lost.set(context, { sinceMs: monotonicMs(clock), message, isAsked: false });
      return { cause: 'Lost', message, forMs: 0 };
    }
  }

  stop(): void {
    for (const giveUp of this.#waiting) giveUp();
  }

  #unlinkedMs(context: string): number {
    const nowMs = monotonicMs(this.#options.clock);
    if (!this.#unlinked.has(context)) this.#unlinked.set(context, nowMs);
    return nowMs - (this.#unlinked.get(context) ?? nowMs);
  }

  async #askAgain(context: string, loss: Loss, read: (client: Client) => Promise<object>) {
    loss.isAsked = true;
    const answers = await read(this.client(context)).then(() => true, isRefusal);
    loss.isAsked = false;
    if (!answers) return;
    this.#lost.delete(context);
    this.#options.onBack();
  }

  #inTime(transport: Transport, request: TransportRequest): ReturnType<Transport['request']> {
    const abort = new AbortController();
    return new Promise((resolve, reject) => {
      const end = () => {
        timer.cancel();
        this.#waiting.delete(giveUp);
      };
      const giveUp = () => {
        end();
        reject(new Error(`no answer within ${ANSWER_MS / 1000} s`));
        abort.abort();
      };
      const timer = this.#options.clock.schedule(ANSWER_MS, giveUp);
      this.#waiting.add(giveUp);
      transport
        .request({ ...request, signal: abort.signal })
        .finally(end)
        .then(resolve, reject);
    });
  }
}
