// POSTs reviews to webhooks over TLS. Errors use upstream's wording, because users search for it.
import type { IncomingMessage } from 'node:http';
import type { Agent } from 'node:https';
import type { Duplex } from 'node:stream';
import type { ConnectionOptions } from 'node:tls';
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import { parseJson } from '../../../core/api/meta/parse-json.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { https, tls } from '../../../core/base/late-builtins.ts';
import { createTlsOptionsForCaBundle, type TlsOptionsForCaBundle } from '../identity/trust.ts';
import type { ServiceEndpoint, ServiceNetwork } from '../service-endpoint.ts';
import { connectionErrorText } from '../wire/connection-failure.ts';
import { withDeadline } from '../wire/deadline.ts';
import { waitForTlsHandshake } from '../wire/handshake.ts';
import { findEndpoint, urlText, webhookUrl, type WebhookConfig } from './webhook-address.ts';

export interface WebhookCall {
  readonly config: WebhookConfig;
  /** Encoded as JSON. */
  readonly review: object;
  /** The timeout in milliseconds, always a whole number of seconds. */
  readonly timeoutMs: number;
  /** Aborted when nobody waits for the answer any more. */
  readonly signal: AbortSignal;
}

export interface WebhookClient {
  /** The JSON value that the webhook answers. Throws Error: `Post "https://…": …`. */
  call(call: WebhookCall): Promise<unknown>;
}

/** The size limit of a webhook's response, which holds at most an object and a patch for it. */
const ANSWER_BYTES_MAX = 3 * 1024 * 1024;
/** Connections are pooled for each CA. Beyond this many pools, all are dropped. */
const AGENTS_MAX = 64;
const SHOWN_BODY_MAX = 512;
const BAD_REQUEST = 400;
const SERVER_ERROR = 500;

/** Idle connections of this client do not keep the process alive. */
export function createWebhookClient(network: ServiceNetwork & { clock: Clock }): WebhookClient {
  const agents = new Map<string, Agent>();
  const trust = createTlsOptionsForCaBundle(network.moreAuthorities);
  const agentOf = (ca: string): Agent => {
    const known = agents.get(ca);
    if (known) return known;
    if (agents.size >= AGENTS_MAX) {
      for (const agent of agents.values()) agent.destroy();
      agents.clear();
    }
    const agent = new (https().Agent)({ keepAlive: true, ...(ca === '' ? {} : { ca }) });
    agents.set(ca, agent);
    return agent;
  };
  return {
    async call({ config, review, timeoutMs, signal }) {
      const query = `?timeout=${timeoutMs / 1000}s`;
      const ca = Buffer.from(config.caBundle ?? '', 'base64').toString();
      const exchange = { config, query, ca, trust, body: jsonText(review) };
      try {
        const endpoint = findEndpoint(config, network);
        const deadline = { clock: network.clock, limitMs: timeoutMs, signal };
        return await withDeadline(deadline, (stop) =>
          post({ ...exchange, signal: stop }, endpoint, agentOf(ca)),
        );
      } catch (error) {
        if (error instanceof AnswerError) throw error;
        const why = connectionErrorText(error);
        throw new Error(`Post ${JSON.stringify(urlText(config, query))}: ${why}`, { cause: error });
      }
    },
  };
}

/** The webhook returned an invalid response. */
class AnswerError extends Error {
  override name = 'AnswerError';
}

interface Exchange {
  readonly config: WebhookConfig;
  readonly query: string;
  readonly ca: string;
  readonly trust: TlsOptionsForCaBundle;
  readonly body: string;
  readonly signal: AbortSignal;
}

async function post(exchange: Exchange, endpoint: ServiceEndpoint, agent: Agent): Promise<unknown> {
  const socket = endpoint.dial && (await open(endpoint.dial, exchange));
  try {
    const answer = await send(exchange, endpoint, { agent, socket });
    return readAnswer(answer.statusCode ?? SERVER_ERROR, await readAll(answer));
  } catch (error) {
    // Retry once on a new connection if the webhook has just closed the pooled one.
    if (!isStale(error) || socket) throw error;
    const fresh = await send(exchange, endpoint, { agent: undefined, socket });
    return readAnswer(fresh.statusCode ?? SERVER_ERROR, await readAll(fresh));
  } finally {
    socket?.destroy();
  }
}

/** Dials until the signal aborts. A connection that opens after that is closed. */
function open(dial: () => Promise<Duplex>, exchange: Exchange): Promise<Duplex> {
  const { signal, config } = exchange;
  const host = hostOf(webhookUrl(config));
  return new Promise((resolve, reject) => {
    let opened: Duplex | undefined;
    const leave = () => {
      opened?.destroy();
      reject(new Error('context canceled'));
    };
    signal.addEventListener('abort', leave, { once: true });
    const secure = async (socket: Duplex) => {
      opened = socket;
      if (signal.aborted) socket.destroy();
      else
        resolve(
          await waitForTlsHandshake(tls().connect({ socket, ...tlsOptions(exchange), host })),
        );
    };
    dial().then(secure).catch(reject);
  });
}

function isStale(error: unknown): boolean {
  return error instanceof Error && 'reused' in error && error.reused === true;
}

type Connection = { agent: Agent | undefined; socket: Duplex | undefined };

/** The host of a URL, without the brackets around an IPv6 address. */
const hostOf = ({ hostname }: URL) => hostname.replace(/^\[|\]$/g, '');

function tlsOptions({ config, ca, trust }: Exchange): ConnectionOptions {
  const host = hostOf(webhookUrl(config));
  return { servername: isName(host) ? host : '', ...trust(ca) };
}

function send(
  exchange: Exchange,
  { host, port }: ServiceEndpoint,
  { agent, socket }: Connection,
): Promise<IncomingMessage> {
  const { config, query, body, signal } = exchange;
  const url = webhookUrl(config);
  const headers = {
    accept: 'application/json, */*',
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(body),
    host: url.host,
    'user-agent': 'kube-apiserver-admission',
  };
  return new Promise((resolve, reject) => {
    const request = https().request(
      {
        method: 'POST',
        host,
        port,
        path: url.pathname + query,
        headers,
        signal,
        ...tlsOptions(exchange),
        ...(socket ? { createConnection: () => socket } : { agent: agent ?? false }),
      },
      resolve,
    );
    request.once('error', (error) => {
      if (request.reusedSocket) Object.assign(error, { reused: true });
      reject(error);
    });
    request.end(body);
  });
}

function isName(host: string): boolean {
  return !/^[\d.]+$/.test(host) && !host.includes(':');
}

async function readAll(answer: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > ANSWER_BYTES_MAX) {
      answer.destroy();
      throw new AnswerError(`the answer is longer than ${ANSWER_BYTES_MAX} bytes`);
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function readAnswer(code: number, body: Buffer): unknown {
  const text = body.toString();
  if (code === 404) throw new AnswerError('the server could not find the requested resource');
  if (code >= SERVER_ERROR) {
    const shown = JSON.stringify(text.slice(0, SHOWN_BODY_MAX).trim());
    const what = `an error on the server (${shown})`;
    throw new AnswerError(`${what} has prevented the request from succeeding`);
  }
  if (code >= BAD_REQUEST) {
    throw new AnswerError('the server rejected our request for an unknown reason');
  }
  try {
    return parseJson(text);
  } catch (error) {
    throw new AnswerError(`couldn't get version/kind; json parse error: ${errorMessage(error)}`);
  }
}
