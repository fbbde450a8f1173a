// HTTP GET as probes and lifecycle hooks do it: no certificate checks, redirects only within a
// host.
import type { IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import type { Readable } from 'node:stream';
import type { HTTPGetAction, HTTPHeader } from '../../../core/api/generated/types.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { http2 } from '../../../core/base/late-builtins.ts';

export interface HttpTarget {
  readonly url: string;
  /** A repeated header has an array. */
  readonly headers: Readonly<Record<string, string | readonly string[]>>;
  /** HTTP/2 without TLS. */
  readonly isHttp2?: boolean;
}

export interface HttpReply {
  readonly statusCode: number;
  readonly body: string;
  /** The reply sends the client to another host; it was not followed. */
  readonly leavesHost: boolean;
}

export interface HttpRequestOptions {
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** The source address; any if undefined. */
  readonly localAddress?: string | undefined;
}

const REDIRECTS_MAX = 10;
const BODY_BYTES_MAX = 10 * 1024;

function headersOf(list: readonly HTTPHeader[] | undefined, agent: string): HttpTarget['headers'] {
  const given = new Map<string, string[]>();
  for (const { name, value } of list ?? []) {
    const key = name.toLowerCase();
    given.set(key, [...(given.get(key) ?? []), value]);
  }
  // The Host header cannot be repeated.
  const all = [...given].map(([name, values]): [string, string | string[]] => [
    name,
    values.length === 1 || name === 'host' ? (values.at(-1) ?? '') : values,
  ]);
  return { 'user-agent': agent, accept: '*/*', ...Object.fromEntries(all), connection: 'close' };
}

/** `podIP` is the default host. `agent` is the User-Agent, such as `kube-probe/1.36`. */
export function httpTarget(
  action: HTTPGetAction,
  { podIP, port, agent }: { podIP: string; port: number; agent: string },
): HttpTarget {
  const scheme = (action.scheme ?? 'HTTP').toLowerCase();
  const host = action.host ?? podIP;
  const authority = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
  const path = action.path ?? '/';
  const url = `${scheme}://${authority}${path.startsWith('/') ? path : `/${path}`}`;
  const headers = headersOf(action.httpHeaders, agent);
  return { url, headers, ...(action.protocol === 'HTTP2' && { isHttp2: true }) };
}

type Message = Readable & Pick<IncomingMessage, 'statusCode' | 'headers'>;

async function readBody(message: Message): Promise<string> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of message as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    length += chunk.length;
    if (length >= BODY_BYTES_MAX) break;
  }
  return Buffer.concat(chunks).subarray(0, BODY_BYTES_MAX).toString();
}

/** The socket option for the source address. */
export function sourceAddressOption(localAddress: string | undefined): { localAddress?: string } {
  return localAddress === undefined ? {} : { localAddress };
}

async function open(
  target: HttpTarget & Pick<HttpRequestOptions, 'localAddress'>,
  signal: AbortSignal,
): Promise<Message> {
  const secure = target.url.startsWith('https:');
  if (target.isHttp2 && !secure) return await openHttp2(target, signal);
  const { request } = secure ? await import('node:https') : await import('node:http');
  const { headers, localAddress } = target;
  const shared = { headers, signal, ...sourceAddressOption(localAddress) };
  const options = { ...shared, rejectUnauthorized: false, agent: false };
  return new Promise((resolve, reject) => {
    const outgoing = request(target.url, options as object, resolve);
    outgoing.on('error', reject);
    outgoing.end();
  });
}

function openHttp2(
  { url, headers, localAddress }: HttpTarget & Pick<HttpRequestOptions, 'localAddress'>,
  signal: AbortSignal,
): Promise<Message> {
  const { origin, hostname, port, pathname, search } = new URL(url);
  const place = { host: hostname.replaceAll(/[[\]]/g, ''), port: Number(port || 80) };
  const createConnection = () => connect({ ...place, ...sourceAddressOption(localAddress) });
  const { connection: _forbidden, host, ...rest } = headers as Record<string, string>;
  const all = { ...rest, ':path': pathname + search, ...(host && { ':authority': host }) };
  return new Promise((resolve, reject) => {
    const session = http2().connect(origin, { createConnection }).on('error', reject);
    const stream = session.request(all, { signal }).on('error', reject);
    stream.on('close', () => {
      session.destroy();
      reject(new Error('the stream was closed without an answer'));
    });
    stream.on('response', (reply) =>
      resolve(Object.assign(stream, { statusCode: reply[':status'], headers: reply })),
    );
  });
}

function redirectOf(message: Message, url: string): URL | undefined {
  const code = message.statusCode ?? 0;
  const { location } = message.headers;
  const redirects = [301, 302, 303, 307, 308].includes(code) && location !== undefined;
  return redirects && URL.canParse(location, url) ? new URL(location, url) : undefined;
}

/** Throws the connection's error, or Error `timeout` after `timeoutMs`. */
export async function httpGet(
  target: HttpTarget,
  { clock, timeoutMs, localAddress }: HttpRequestOptions,
): Promise<HttpReply> {
  const abort = new AbortController();
  const timer = clock.schedule(timeoutMs, () => abort.abort(new Error('timeout')));
  try {
    let { url } = target;
    for (let count = 0; ; count++) {
      const message = await open({ ...target, url, localAddress }, abort.signal);
      const next = redirectOf(message, url);
      const leavesHost = next !== undefined && next.hostname !== new URL(url).hostname;
      if (next === undefined || leavesHost) {
        const body = await readBody(message);
        return { statusCode: message.statusCode ?? 0, body, leavesHost };
      }
      message.destroy();
      if (count === REDIRECTS_MAX) throw new Error('stopped after 10 redirects');
      url = next.href;
    }
  } catch (error) {
    throw abort.signal.aborted ? new Error('timeout', { cause: error }) : error;
  } finally {
    timer.cancel();
  }
}
