// Long-running streams of a pod: the log of a container, and a terminal in one.
import type { IncomingMessage, RequestOptions } from 'node:http';
import { resourcePath } from '../api/resource-definition.ts';
import { pods } from '../api/resources.ts';
import type { HttpConnection } from './connection/http-transport.ts';
import { refusalOf } from './connection/refusal.ts';
import { renewingIfRefused } from './connection/renew-refused.ts';
import { socketOptions } from './connection/socket-options.ts';
import { execStream, type TerminalInput } from './exec-stream.ts';

export interface ContainerName {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
}

function logUrl({ server }: HttpConnection, target: ContainerName): URL {
  const url = new URL(server);
  const path = resourcePath(pods, {
    namespace: target.namespace,
    name: target.pod,
    subresource: 'log',
  });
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
export const openLog = (connection: HttpConnection, reading: LogRequest) =>
  renewingIfRefused(connection, () => requestLog(connection, reading));

type LogRequest = ContainerName & Pick<ReadLogOptions, 'query'> & { readonly signal?: AbortSignal };

async function requestLog(
  connection: HttpConnection,
  reading: LogRequest,
): Promise<IncomingMessage> {
  const { query, signal } = reading;
  const url = logUrl(connection, reading);
  for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
  const { get } =
    url.protocol === 'https:' ? await import('node:https') : await import('node:http');
  const options = { ...((await socketOptions(connection)) as RequestOptions), signal };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(url, options, resolve).on('error', reject);
  });
  if (response.statusCode === 204) {
    response.resume();
    throw new Error(`pod ${reading.pod} has no log yet, because it is not scheduled to a node`);
  }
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

export interface PodTerminal extends TerminalInput {
  /** The command's exit code. Rejects if it could not be run, or if the connection fails. */
  readonly ended: Promise<number>;
}

/** Resolves when the terminal accepts input. Throws the server's error if it refuses. */
export function openTerminal(
  connection: HttpConnection,
  { onOutput, ...request }: TerminalRequest,
): Promise<PodTerminal> {
  return new Promise((resolve, reject) => {
    const ended: Promise<number> = execStream(
      connection,
      { ...request, onStdout: onOutput },
      { onTerminal: (input) => resolve({ ...input, ended }) },
    ).then(({ exitCode }) => exitCode);
    ended.catch(reject);
  });
}
