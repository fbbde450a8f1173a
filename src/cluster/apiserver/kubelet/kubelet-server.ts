// Serves a node's kubelet port. It uses the API server's authentication and authorization, and its
// handlers for `nodes/NAME/proxy`, exec and the other streams.
import type { Pod } from '../../../core/api/generated/types.ts';
import { notFound, statusError, StatusError } from '../../../core/api/meta/status-error.ts';
import { pods } from '../../../core/api/resources.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { issueServer } from '../../../core/pki/certificate-authority.ts';
import type { Store } from '../../storage/store.ts';
import { MASTERS_GROUP, type ApiHandler, type ApiResponse } from '../api-request.ts';
import { requireAllowed, type Authorizer } from '../authorization/authorizer.ts';
import type { Dispatcher } from '../dispatcher.ts';
import { createHttpsServer, type HttpsServer } from '../https-server.ts';
import { ANONYMOUS, type Authenticator } from '../identity/authentication.ts';
import type { Certificates } from '../identity/certificates.ts';
import { getObject } from '../registry/object-store.ts';
import type { HttpExchange } from '../wire/exchange.ts';
import { negotiate } from '../wire/negotiation.ts';
import { send } from '../wire/reply.ts';
import { writeResponse } from '../wire/response-writer.ts';
import { kubeletRequest } from './kubelet-request.ts';

export interface KubeletServerOptions {
  readonly node: { readonly name: string; readonly address: string };
  readonly handler: ApiHandler;
  readonly authenticator: Authenticator;
  readonly authorizer: Authorizer;
  readonly store: Store;
  readonly certificates: Pick<Certificates, 'ca' | 'caKey'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

const AGENT = { name: 'system:kubelet', uid: '', groups: [MASTERS_GROUP] };

/**
 * Creates the HTTPS server of a kubelet. Its certificate is signed by the cluster's CA, which every
 * pod has, so no client has to skip verification.
 */
export function createKubeletServer(options: KubeletServerOptions): HttpsServer {
  const { node, certificates, clock, logger } = options;
  const { certificate: cert, key } = issueServer(
    { certificate: certificates.ca, key: certificates.caKey },
    { subject: `system:node:${node.name}`, names: [node.name, node.address], nowMs: clock.now() },
  );
  const tls = { cert, key, ca: certificates.ca };
  return createHttpsServer({ tls, clock, logger, dispatcher: () => kubeletDispatcher(options) });
}

function kubeletDispatcher(options: KubeletServerOptions): Dispatcher {
  const { clock, logger } = options;
  const fail = async (exchange: HttpExchange, error: unknown) => {
    const code = error instanceof StatusError ? error.code : 500;
    if (code === 500) logger.error('request to a node failed', { error: errorMessage(error) });
    if (exchange.reply.headersSent) return void exchange.reply.destroy();
    const headers = { 'content-type': 'text/plain; charset=utf-8' };
    await send(exchange, code, { body: `${errorMessage(error)}\n`, headers });
  };
  return {
    fail,
    ask: (exchange) => ask(options, exchange),
    isUpgrade: ({ path }) => /^\/(exec|attach|portForward)\//.test(path),
    async handle(exchange, onLongRunning) {
      const { reply, acceptEncoding, query } = exchange;
      const form = { representation: negotiate(undefined), pretty: false, query, clock };
      try {
        const response = await ask(options, exchange);
        await writeResponse(response, { reply, acceptEncoding, onLongRunning, ...form });
      } catch (error) {
        await fail(exchange, error).catch(() => reply.destroy());
      }
      exchange.body.resume();
    },
  };
}

async function ask(options: KubeletServerOptions, exchange: HttpExchange): Promise<ApiResponse> {
  const { node, authenticator, authorizer, handler, store } = options;
  const user = await authenticator(exchange);
  if (user.name === ANONYMOUS.name) throw statusError('Unauthorized', 'Unauthorized');
  const { attributes, path, query, pod } = kubeletRequest(node.name, exchange);
  if (!attributes.some((attribute) => authorizer.decide(user, attribute).allowed)) {
    for (const last of attributes.slice(-1)) requireAllowed(authorizer, user, last);
  }
  if (pod) {
    const found = getObject<Pod>(store, { resource: pods, ...pod });
    if (found?.object.spec?.nodeName !== node.name) throw notFound(pods, pod.name);
  }
  return await handler({
    method: exchange.method,
    path,
    query,
    user: AGENT,
    body: undefined,
    contentType: '',
    userAgent: exchange.headers['user-agent'] ?? '',
    signal: () => exchange.signal(),
  });
}
