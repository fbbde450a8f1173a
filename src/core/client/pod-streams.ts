// Long-running streams of a pod: the log of a container, and a terminal in one.
import type { IncomingMessage, RequestOptions } from 'node:http';
import { resourcePath } from '../api/resource-definition.ts';
import { pods } from '../api/resources.ts';
import type { HttpConnection } from './connection/http-transport.ts';
import { refusalOf } from './connection/refusal.ts';
import { socketOptions } from './connection/socket-options.ts';
import { exitCodeOf, type ExecStatus } from './exec-stream.ts';

export interface ContainerName {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
}

function urlOf({ server }: HttpConnection, target: ContainerName, subresource: string): URL {
  const url = new URL(server);
  const path = resourcePath(pods, { namespace: target.namespace, name: target.pod, subresource });
  url.pathname = `${url.pathname.replace(/\/$/, '')}${path}`;
  url.searchParams.set('container', target.container);
  return url;
}

/** The length at which a log line is cut, because a program may never print a newline. */
const LINE_LENGTH_MAX = 16_384;

export interface ReadLogOptions extends ContainerName {
  /** The query parameters of the log request, such as `follow` and `tailLines`. */
  readonly query: Readonly<Record<string, string>>;
  /** Called when the server starts to respond. */
  readonly onOpen?: () => void;
  /** Called for each line. Lines longer than LINE_LENGTH_MAX are cut. */
  readonly onLine: (line: string) => void;
  readonly signal: AbortSignal;
}

/** Returns the bytes of a log. Throws on a server error. */
export async function openLog(
  connection: HttpConnection,
  reading: ContainerName & Pick<ReadLogOptions, 'query'> & { readonly signal?: AbortSignal },
): Promise<IncomingMessage> {
  const { query, signal } = reading;
  const url = urlOf(connection, reading, 'log');
  for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
  const { get } =
    url.protocol === 'https:' ? await import('node:https') : await import('node:http');
  const options = { ...((await socketOptions(connection)) as RequestOptions), signal };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(url, options, resolve).on('error', reject);
  });
  if (response.statusCode !== 200) throw await refusalOf(response);
  return response;
}

/** Resolves at the end of the log. Throws on a server error or a broken stream. */
export async function readLogLines(
  connection: HttpConnection,
  reading: ReadLogOptions,
): Promise<void> {
  const { onLine } = reading;
  const response = await openLog(connection, reading);
  reading.onOpen?.();
  let begun = '';
  for await (const piece of response.setEncoding('utf8')) {
    const lines = `${begun}${piece as string}`.split('\n');
    begun = (lines.pop() ?? '').slice(0, LINE_LENGTH_MAX);
    for (const line of lines) onLine(line.slice(0, LINE_LENGTH_MAX));
  }
  if (begun !== '') onLine(begun);
}

export interface TerminalRequest extends ContainerName {
  readonly command: readonly string[];
  /** The next chunk is delivered when the promise resolves. */
  readonly onOutput: (bytes: Buffer) => Promise<void>;
  readonly signal?: AbortSignal;
}

export interface PodTerminal {
  type(keys: string | Buffer): void;
  resize(size: { readonly columns: number; readonly rows: number }): void;
  /** The command's exit code. Rejects if it could not be run, or if the connection fails. */
  readonly ended: Promise<number>;
}

const CHANNEL = { stdin: 0, stdout: 1, status: 3, size: 4 } as const;

/** Resolves when the terminal accepts input (API-737). Throws the server's error if it refuses. */
export async function openTerminal(
  connection: HttpConnection,
  request: TerminalRequest,
): Promise<PodTerminal> {
  const { default: WebSocket } = await import('ws');
  const url = urlOf(connection, request, 'exec');
  for (const word of request.command) url.searchParams.append('command', word);
  for (const name of ['stdin', 'stdout', 'tty']) url.searchParams.set(name, 'true');
  const options = await socketOptions(connection);
  request.signal?.throwIfAborted();
  const socket = new WebSocket(url, 'v4.channel.k8s.io', options);
  request.signal?.addEventListener('abort', () => socket.terminate(), { once: true });
  const ended = new Promise<number>((resolve, reject) => {
    let status: ExecStatus = { message: 'the connection closed before the command had finished' };
    socket.on('message', (frame: Buffer) => {
      if (frame.length === 1) return;
      if (frame[0] === CHANNEL.status)
        status = JSON.parse(frame.subarray(1).toString()) as ExecStatus;
      if (frame[0] !== CHANNEL.stdout) return;
      socket.pause();
      void request.onOutput(frame.subarray(1)).then(() => socket.resume());
    });
    socket.on('unexpected-response', (_, response) => {
      void refusalOf(response)
        .then(reject, reject)
        .then(() => socket.terminate());
    });
    socket.on('error', reject);
    socket.on('close', () => {
      const exitCode = exitCodeOf(status);
      if (exitCode === undefined) reject(new Error(status.message));
      else resolve(exitCode);
    });
  });
  await Promise.race([new Promise((resolve) => socket.once('open', resolve)), ended]);
  const send = (channel: number, text: string | Buffer) =>
    socket.send(Buffer.concat([Buffer.of(channel), Buffer.from(text)]), () => {});
  return {
    type: (keys) => send(CHANNEL.stdin, keys),
    resize: ({ columns, rows }) =>
      send(CHANNEL.size, JSON.stringify({ Width: columns, Height: rows })),
    ended,
  };
}
