// Serves the dashboard's files and WebSocket on loopback, to logged-in browsers only.
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { gunzipSync } from 'node:zlib';
import { OrdinalError, systemErrorCode } from '../../../core/base/errors.ts';
import type { Random } from '../../../core/base/random.ts';
import { Login, isOwnAddress } from './login.ts';

export interface PageServerOptions {
  /** 0 picks a free port. */
  readonly port: number;
  readonly random: Random;
  /** Whether Enter in the terminal prints a new link. */
  readonly takesEnter: boolean;
  /** A file of the page, compressed with gzip. */
  readonly readFile: (name: string) => Buffer | undefined;
}

/** Handles the WebSocket upgrade of a logged-in page. */
export type OnSocket = (request: IncomingMessage, socket: Duplex, head: Buffer) => void;

export interface PageServer {
  /** WebSocket connections wait until this is called. Files are served from the start. */
  onSocket(listener: OnSocket): void;
  /** A link that lets one browser in. */
  invite(): string;
  stop(): Promise<void>;
}

const HEADERS = {
  // The terminal and the editor need inline styles, which cannot leak data under this policy.
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self'; " +
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
};

const TYPES: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  svg: 'image/svg+xml',
};

/** Throws OrdinalError `ORD_UI_PORT`. */
export async function startPageServer(options: PageServerOptions): Promise<PageServer> {
  const gate = new Login(options.random);
  const server = createServer((request, response) => answer(request, response, { gate, options }));
  let onSocket: PageServer['onSocket'] = () => {};
  const listener = new Promise<OnSocket>((resolve) => (onSocket = resolve));
  const sockets = new Set<Duplex>();
  server.on('upgrade', (request: IncomingMessage, socket, head: Buffer) => {
    const { headers, url = '' } = request;
    const isOwn = headers.origin !== undefined && isOwnAddress(headers) && gate.knows(headers);
    socket.on('error', () => {});
    if (isOwn && url.split('?')[0] === `${gate.path}socket`) {
      sockets.add(socket.once('close', () => sockets.delete(socket)));
      return void listener.then((accept) => accept(request, socket, head));
    }
    socket.end('HTTP/1.1 403 Forbidden\r\nconnection: close\r\n\r\n', () => socket.destroy());
  });
  try {
    await once(server.listen(options.port, '127.0.0.1'), 'listening');
  } catch (cause) {
    const why = systemErrorCode(cause) === 'EADDRINUSE' ? 'is already in use' : 'cannot be used';
    const action = 'choose another port with --port, or a free one with --port 0';
    throw new OrdinalError('ORD_UI_PORT', `port ${options.port} ${why}`, { action, cause });
  }
  const { port } = server.address() as AddressInfo;
  return {
    invite: () => `http://127.0.0.1:${port}${gate.invite()}`,
    onSocket,
    async stop() {
      for (const socket of sockets) socket.destroy();
      const closed = new Promise((resolve) => server.close(resolve));
      server.closeAllConnections();
      await closed;
    },
  };
}

function answer(
  { headers, method, url = '' }: IncomingMessage,
  response: ServerResponse,
  { gate, options }: { gate: Login; options: PageServerOptions },
): void {
  const refuse = (code: number, text: string) => {
    response.writeHead(code, { ...HEADERS, 'content-type': 'text/plain' }).end(`${text}\n`);
  };
  if (!isOwnAddress(headers))
    return refuse(403, 'The dashboard accepts requests only at its own address.');
  if (method !== 'GET') return refuse(405, 'Only GET is served.');
  const [path = '', query] = url.split('?');
  const token = new URLSearchParams(query).get('token');
  const cookie = token === null ? undefined : gate.redeem(token);
  if (cookie === undefined && !gate.knows(headers)) {
    const remedy = options.takesEnter
      ? 'press Enter in the terminal'
      : 'stop Ordinal and start it again';
    const again = `Each link works once; ${remedy} to get a new one.`;
    return refuse(401, `Open the link that Ordinal has printed in your terminal. ${again}`);
  }
  if (token !== null || !path.startsWith(gate.path)) {
    const welcome = cookie === undefined ? {} : { 'set-cookie': cookie };
    return void response.writeHead(303, { ...HEADERS, ...welcome, location: gate.path }).end();
  }
  const name = path.slice(gate.path.length) || 'index.html';
  const type = TYPES[/^[\w-]+\.(html|js|css|svg)$/.exec(name)?.[1] ?? ''];
  const file = type === undefined ? undefined : options.readFile(name);
  if (!file) return refuse(404, 'There is no such file.');
  const takesGzip = /\bgzip\b/.test(String(headers['accept-encoding']));
  const encoding = takesGzip ? { 'content-encoding': 'gzip' } : {};
  response.writeHead(200, { ...HEADERS, ...encoding, 'content-type': type });
  response.end(takesGzip ? file : gunzipSync(file));
}
