// One exec request over the WebSocket channel protocol (API-730 … API-736). Callers use exec.ts,
// which also checks that the command ran to its end.
import type { WebSocket } from 'ws';
import { bulkTransfer, type BulkTransfer } from '../base/bulk-transfer.ts';
import { systemClock } from '../base/clock.ts';
import type { HttpConnection } from './connection/http-transport.ts';
import { openSocket } from './connection/open-socket.ts';
import { renewingIfRefused } from './connection/renew-refused.ts';
import { isRefusedWith } from './connection/upgrade-refused.ts';

export interface ExecCommand {
  readonly namespace: string;
  readonly pod: string;
  /** May be left out only if the pod has a single container. */
  readonly container?: string;
  readonly command: readonly string[];
  /** An iterable is consumed only as fast as the command reads. */
  readonly stdin?: string | Buffer | AsyncIterable<Buffer>;
  /** Receives the output in chunks, with backpressure. The outcome's `stdout` is then empty. */
  readonly onStdout?: (piece: Buffer) => void | Promise<void>;
  /** Sees standard error as it arrives. The outcome still has all of it. */
  readonly onStderr?: (piece: Buffer) => void;
  /** The outcome has only this many bytes from the end of each stream. Default: all. */
  readonly tailBytes?: number;
  readonly signal?: AbortSignal;
}

export interface ExecOutcome {
  readonly exitCode: number;
  readonly stdout: Buffer;
  readonly stderr: Buffer;
}

/** The server reported that it could not run the command. */
export class ExecFailure extends Error {}

/** The connection could not be opened, or broke. */
export class StreamFailure extends Error {
  /** The server has refused the user's credentials or permissions. */
  readonly isDenied = isRefusedWith(this.cause, 401, 403);
}

/**
 * Chooses protocol v5 only for a command with standard input, which only v5 can close. With v5, the
 * API server translates the stream and reports `Success` even if its connection to the kubelet
 * breaks. With v4, it passes on the container runtime's own status, or no status.
 */
const protocolFor = ({ stdin }: ExecCommand) =>
  stdin === undefined ? 'v4.channel.k8s.io' : 'v5.channel.k8s.io';

const CHANNEL = { stdin: 0, stdout: 1, stderr: 2, status: 3, size: 4, close: 255 } as const;
/** Servers refuse much larger messages. */
const MESSAGE_BYTES = 256 * 1024;
/**
 * The size limit of standard error, which is kept in memory. It is enough for a warning about each
 * of a million files.
 */
const STDERR_BYTES_MAX = 256 * 2 ** 20;

export interface TerminalInput {
  type(keys: string | Buffer): void;
  resize(size: { readonly columns: number; readonly rows: number }): void;
}

export interface StreamOptions {
  /** Sees standard error before the command's own `onStderr` does. */
  readonly onStderr?: (piece: Buffer) => void;
  /** Closes standard input, even if more of it is to come. */
  readonly inputEnd?: Promise<void>;
  /** Gives the command a terminal (API-737). It is called when that accepts input. */
  readonly onTerminal?: (input: TerminalInput) => void;
}

interface ExecStatus {
  status?: string;
  message?: string;
  reason?: string;
  details?: { causes?: { reason?: string; message?: string }[] };
}

/**
 * Resolves when the command has ended. Throws if the command could not be run or the connection
 * broke, and passes on errors from `stdin` and `onStdout`.
 */
export const execStream = (
  connection: HttpConnection,
  command: ExecCommand,
  options: StreamOptions = {},
) => renewingIfRefused(connection, () => execOnce(connection, command, options));

async function execOnce(
  connection: HttpConnection,
  command: ExecCommand,
  { onStderr, inputEnd, onTerminal }: StreamOptions,
): Promise<ExecOutcome> {
  const url = execUrl(connection.server, command, onTerminal !== undefined);
  const socket = await openSocket(connection, url, protocolFor(command));
  const output = { stdout: collector(command.tailBytes), stderr: collector(command.tailBytes) };
  const take = command.onStdout ?? output.stdout.add;
  let status: ExecStatus | undefined;
  const transfer = bulkTransfer();
  return await new Promise((resolve, reject) => {
    const abort = () => socket.terminate();
    const fail = (error: unknown) => {
      reject(error instanceof Error ? error : new Error(String(error)));
      abort();
    };
    const stdout = inTurn(take, { socket, fail });
    command.signal?.addEventListener('abort', abort, { once: true });
    socket.on('open', () => {
      if (command.signal?.aborted) return abort();
      keepAlive(socket, command);
      onTerminal?.(terminalInput(socket));
      if (command.stdin !== undefined)
        sendInput(socket, command.stdin, { transfer, inputEnd }).catch(fail);
    });
    socket.on('message', (data) => {
      const frame = data as Buffer;
      const payload = frame.subarray(1);
      // Container runtimes open the stream with an empty message.
      if (payload.length === 0) return;
      transfer.add(payload);
      if (frame[0] === CHANNEL.stdout) stdout.add(payload);
      else if (frame[0] === CHANNEL.status) status = JSON.parse(payload.toString()) as ExecStatus;
      else if (frame[0] === CHANNEL.stderr) {
        output.stderr.add(payload);
        onStderr?.(payload);
        command.onStderr?.(payload);
        if (output.stderr.size() > STDERR_BYTES_MAX)
          fail(new Error('the command printed too many errors'));
      }
    });
    // Finish delivering the output before rejecting, so that a caller that retries gets no more
    // output from this attempt.
    const end = (error: Error) => void stdout.end().then(() => reject(error), reject);
    socket.on('error', (cause) => end(new StreamFailure(cause.message, { cause })));
    socket.on('close', () => {
      transfer.end();
      command.signal?.removeEventListener('abort', abort);
      const exitCode = status && exitCodeOf(status);
      if (exitCode === undefined)
        return end(status ? new ExecFailure(status.message) : brokenStream());
      const done = () =>
        resolve({ exitCode, stdout: output.stdout.all(), stderr: output.stderr.all() });
      stdout.end().then(done, reject);
    });
  });
}

/** Collects a stream, or only its last `tailBytes`. */
function collector(tailBytes = Infinity) {
  let pieces: Buffer[] = [];
  let bytes = 0;
  return {
    add: (piece: Buffer) => {
      pieces.push(piece);
      bytes += piece.length;
      if (bytes <= tailBytes) return;
      pieces = [Buffer.concat(pieces).subarray(bytes - tailBytes)];
      bytes = tailBytes;
    },
    size: () => bytes,
    all: () => Buffer.concat(pieces),
  };
}

export const brokenStream = () =>
  new StreamFailure('the connection to the container broke before the command had finished');

/**
 * The ping interval. Load balancers close a connection that is idle for a minute, but a command may
 * print nothing for hours.
 */
const PING_MS = 20_000;
const UNANSWERED_PINGS_MAX = 3;

/**
 * Pings the server to keep the connection open. Terminates the connection if the pings go
 * unanswered, for example because the node is partitioned.
 */
function keepAlive(socket: WebSocket, { stdin }: ExecCommand): void {
  /**
   * The number of pings without a pong. It stays undefined until the first pong, because some
   * proxies do not forward pings.
   */
  let unanswered: number | undefined;
  socket.on('pong', () => (unanswered = 0));
  const next = () =>
    systemClock.schedule(PING_MS, () => {
      // Expect a pong only if no stdin is sent and the socket is not paused, because pings and
      // pongs can get stuck behind unread data.
      const expectsAnswer = stdin === undefined && !socket.isPaused;
      if (unanswered !== undefined) unanswered = expectsAnswer ? unanswered + 1 : 0;
      if ((unanswered ?? 0) > UNANSWERED_PINGS_MAX) return socket.terminate();
      socket.ping();
      timer = next();
    });
  let timer = next();
  socket.once('close', () => timer.cancel());
}

/** How many chunks of up to 64 KiB are buffered for the consumer. */
const WAITING_MAX = 32;

/** Delivers chunks in order, and pauses the socket while too many are buffered. */
function inTurn(
  take: (piece: Buffer) => void | Promise<void>,
  { socket, fail }: { socket: WebSocket; fail: (error: unknown) => void },
) {
  let last = Promise.resolve();
  let waiting = 0;
  return {
    add(piece: Buffer) {
      if (++waiting > WAITING_MAX) socket.pause();
      last = last.then(async () => {
        await take(piece);
        if (--waiting <= WAITING_MAX / 2 && socket.isPaused) socket.resume();
      });
      last.catch(fail);
    },
    end: () => last,
  };
}

function terminalInput(socket: WebSocket): TerminalInput {
  const send = (channel: number, text: string | Buffer) =>
    socket.send(Buffer.concat([Buffer.of(channel), Buffer.from(text)]), () => {});
  return {
    type: (keys) => send(CHANNEL.stdin, keys),
    resize: ({ columns, rows }) =>
      send(CHANNEL.size, JSON.stringify({ Width: columns, Height: rows })),
  };
}

async function sendInput(
  socket: WebSocket,
  stdin: NonNullable<ExecCommand['stdin']>,
  { transfer, inputEnd }: { transfer: BulkTransfer; inputEnd: Promise<void> | undefined },
): Promise<void> {
  let isClosed = false;
  const close = () => {
    if (!isClosed) socket.send(Buffer.of(CHANNEL.close, CHANNEL.stdin), () => {});
    isClosed = true;
  };
  void inputEnd?.then(close);
  // One message is in flight at a time, so they all use this buffer.
  const message = Buffer.allocUnsafe(1 + MESSAGE_BYTES);
  const send = (bytes: Buffer) =>
    new Promise<void>((resolve) => {
      message[0] = CHANNEL.stdin;
      const length = 1 + bytes.copy(message, 1);
      // Connection errors are reported by the socket's events.
      socket.send(message.subarray(0, length), () => resolve());
    });
  const isWhole = typeof stdin === 'string' || Buffer.isBuffer(stdin);
  for await (const piece of isWhole ? [Buffer.from(stdin)] : stdin) {
    transfer.add(piece);
    for (let at = 0; at < piece.length; at += MESSAGE_BYTES) {
      if (isClosed || socket.readyState !== socket.OPEN) return;
      await send(piece.subarray(at, at + MESSAGE_BYTES));
    }
  }
  close();
}

function execUrl(server: string, command: ExecCommand, hasTerminal: boolean): URL {
  const { namespace, pod, container, command: argv, stdin } = command;
  const names = [namespace, pod].map(encodeURIComponent);
  const path = `/api/v1/namespaces/${names[0]}/pods/${names[1]}/exec`;
  const url = new URL(server.replace(/^http/, 'ws'));
  url.pathname = `${url.pathname.replace(/\/$/, '')}${path}`;
  for (const argument of argv) url.searchParams.append('command', argument);
  if (container !== undefined) url.searchParams.set('container', container);
  if (stdin !== undefined || hasTerminal) url.searchParams.set('stdin', 'true');
  url.searchParams.set('stdout', 'true');
  url.searchParams.set(hasTerminal ? 'tty' : 'stderr', 'true');
  return url;
}

/** Returns the command's exit code (API-734), or undefined if the command could not be run. */
function exitCodeOf({ status, reason, details }: ExecStatus): number | undefined {
  if (status === 'Success') return 0;
  if (reason !== 'NonZeroExitCode') return undefined;
  const cause = details?.causes?.find((candidate) => candidate.reason === 'ExitCode');
  return Number(cause?.message ?? 1);
}
