// Wraps a cluster so that its requests are retried during an outage of the API server. Watches are
// not retried.
import type { Json, KubernetesObject } from '../api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isForbidden,
  isNotFound,
  isNotFoundOrForbidden,
  StatusError,
} from '../api/meta/status-error.ts';
import { OrdinalError } from '../base/errors.ts';
import { createClient } from './create-client.ts';
import type { OpenCluster } from './open-cluster.ts';
import { OutageRetrier, ServerUnavailableError, type OutageOptions } from './outage.ts';
import type { Transport, TransportRequest, WatchHandler } from './transport.ts';

/** The timeout of the /readyz probe, so that a server that drops packets does not delay Ctrl-C. */
const PROBE_MS_MAX = 5000;

/**
 * Wraps a cluster so that its requests are retried during an outage. Nothing is retried until the
 * server has answered once, because the address may simply be wrong.
 */
export function withOutageRetries(cluster: OpenCluster, patience: OutageOptions): OpenCluster {
  const transport = new PatientTransport(cluster.client.transport, patience);
  return { ...cluster, client: createClient(transport) };
}

type Readiness = 'ready' | 'refused' | 'silent';

class PatientTransport implements Transport {
  readonly #inner: Transport;
  readonly #outages: OutageRetrier;
  /**
   * The result of /readyz just after the server's first response. It is the baseline for later
   * checks, because some proxies always refuse that path.
   */
  #usualReadiness: Promise<Readiness> | undefined;
  #lastError: unknown;

  constructor(inner: Transport, patience: OutageOptions) {
    this.#inner = inner;
    this.#outages = new OutageRetrier('the API server', patience);
  }

  readonly watch = (request: TransportRequest, handler: WatchHandler) =>
    this.#inner.watch(request, handler);

  readonly close = () => this.#inner.close();

  readonly request = async (request: TransportRequest): Promise<Json> => {
    let tries = 0;
    const outcome = await this.#outages.outlast(async () => {
      request.signal?.throwIfAborted();
      if (this.#outages.isOngoing && !(await this.#isReady()))
        throw new ServerUnavailableError(this.#lastError);
      try {
        const reply = await (++tries > 1 ? this.#repeat(request) : this.#inner.request(request));
        return { reply };
      } catch (error) {
        if (this.#usualReadiness && (await this.#isOfOutage(error))) {
          this.#lastError = error;
          throw new ServerUnavailableError(error);
        }
        if (!(error instanceof StatusError)) throw error;
        return { refusal: error };
      }
    });
    this.#usualReadiness ??= this.#readiness();
    if (outcome.refusal) throw outcome.refusal;
    return outcome.reply;
  };

  /**
   * Retries a request, allowing for an earlier attempt that took effect although its response was
   * lost.
   */
  async #repeat(request: TransportRequest): Promise<Json> {
    const { method, path, body } = request;
    try {
      return await this.#inner.request(request);
    } catch (error) {
      if (method === 'DELETE' && isNotFound(error)) return { kind: 'Status', status: 'Success' };
      const { metadata } = (body ?? {}) as Partial<KubernetesObject>;
      // Forbidden can also mean that the object exists, because the server checks quotas before it
      // checks the name.
      const mayExist = method === 'POST' && (isAlreadyExists(error) || isForbidden(error));
      if (!mayExist || !metadata?.name) throw error;
      const live = await this.#inner
        .request({ method: 'GET', path: `${path}/${encodeURIComponent(metadata.name)}` })
        .catch(ignoring(isNotFoundOrForbidden));
      if (live && hasMarks(live as unknown as KubernetesObject, metadata)) return live;
      throw error;
    }
  }

  /**
   * True if the error is caused by an outage. Even a 403 or 404 can be, because a server that is
   * starting has not loaded all roles and kinds yet.
   */
  async #isOfOutage(error: unknown): Promise<boolean> {
    if (!(error instanceof StatusError))
      return error instanceof OrdinalError && error.code === 'ORD_CONNECTION';
    const { code, status, message } = error;
    if (code === 502 || (code >= 500 && message.includes('etcdserver:'))) return true;
    const isDoubtful =
      code >= 500 || [401, 403, 429].includes(code) || (code === 404 && !status.details?.name);
    return isDoubtful && !(await this.#isReady());
  }

  async #isReady(): Promise<boolean> {
    const [usual, now] = await Promise.all([this.#usualReadiness, this.#readiness()]);
    return now === 'ready' || (now === 'refused' && usual === 'refused');
  }

  async #readiness(): Promise<Readiness> {
    try {
      const signal = AbortSignal.timeout(PROBE_MS_MAX);
      await this.#inner.request({ method: 'GET', path: '/readyz', signal });
      return 'ready';
    } catch (error) {
      // Status codes above 500 come from a load balancer that has no server behind it.
      return error instanceof StatusError && error.code <= 500 ? 'refused' : 'silent';
    }
  }
}

/** Distinguishes the object that we sent from another client's object of the same name. */
function hasMarks({ metadata: live }: KubernetesObject, sent: KubernetesObject['metadata']) {
  const hasAll = (field: 'labels' | 'annotations') =>
    Object.entries(sent[field] ?? {}).every(([key, value]) => live[field]?.[key] === value);
  const owners = new Set(live.ownerReferences?.map(({ uid }) => uid));
  const hasOwners = (sent.ownerReferences ?? []).every(({ uid }) => owners.has(uid));
  return hasAll('labels') && hasAll('annotations') && hasOwners;
}
