// exec and attach over WebSocket (API-730 … API-738).
import { PassThrough, Writable } from 'node:stream';
import type { WebSocket } from 'ws';
import type { Status } from '../../../core/api/generated/types.ts';
import type { ProcessResponse } from '../api-request.ts';
import {
  CLOSE,
  decodeMessage,
  encodeMessage,
  ERROR,
  parseResize,
  RESIZE,
  STDERR,
  STDIN,
  STDOUT,
  type ChannelMessage,
  type ChannelProtocol,
} from './channel-protocol.ts';
import type { ProcessChannels } from './process-bridge.ts';
import { errorChannelText } from './process-status.ts';

/** WebSocket close codes. */
const NORMAL_CLOSURE = 1000;

/** Node.js reads at most this much from a pipe at once. */
const CHUNK_BYTES = 64 * 1024;

type Wanted = ProcessResponse['request'];

export interface WebSocketClient {
  readonly socket: WebSocket;
  readonly protocol: ChannelProtocol;
  /** Resolves when the client can take messages. */
  readonly ready: Promise<void>;
}

async function sendMessage(
  { socket, protocol, ready }: WebSocketClient,
  message: ChannelMessage,
  reused?: Buffer,
): Promise<void> {
  await ready;
  return new Promise((resolve, reject) => {
    socket.send(encodeMessage(protocol, message, reused), (error) =>
      error ? reject(error) : resolve(),
    );
  });
}

/**
 * A channel that waits for the socket to take each chunk, so that a slow client slows the process.
 */
function outputChannel(client: WebSocketClient, channel: number): Writable {
  // Reuse one buffer, because allocating one for each message of a large transfer causes heavy
  // garbage collection.
  const reused = Buffer.allocUnsafe(1 + CHUNK_BYTES);
  return new Writable({
    write(payload: Buffer, _encoding, callback) {
      sendMessage(client, { channel, payload }, reused).then(() => callback(), callback);
    },
  });
}

/**
 * The size of the stdin buffer. It is large so that we read input early: if a client writes and
 * then disconnects, sending it output discards any input that is still unread in the socket.
 */
const INPUT_BYTES_MAX = 4 * 1024 * 1024;

/** The stdin stream of a process. The socket is paused while this stream's buffer is full. */
function inputChannel(socket: WebSocket): PassThrough {
  const resume = () => socket.resume();
  return new PassThrough({ writableHighWaterMark: INPUT_BYTES_MAX })
    .on('drain', resume)
    .on('close', resume);
}

/** Creates the channels for the process streams in `wanted`, on an open WebSocket. */
export function websocketChannels(client: WebSocketClient, wanted: Wanted): ProcessChannels {
  const { socket, protocol } = client;
  const stdin = wanted.stdin ? inputChannel(socket) : undefined;
  const stdout = wanted.stdout ? outputChannel(client, STDOUT) : undefined;
  const stderr = wanted.stderr && !wanted.tty ? outputChannel(client, STDERR) : undefined;
  let onResize: ((width: number, height: number) => void) | undefined;
  socket.on('message', (data: Buffer) => {
    const message = decodeMessage(protocol, data);
    if (!message) return;
    const { channel, payload } = message;
    if (channel === STDIN) {
      if (stdin?.writable && !stdin.write(payload)) socket.pause();
    } else if (channel === RESIZE) {
      const size = parseResize(payload);
      if (size) onResize?.(size.width, size.height);
    } else if (channel === CLOSE && payload[0] === STDIN) stdin?.end();
  });
  return {
    stdin,
    stdout,
    stderr,
    onResize: (resize) => void (onResize = resize),
    onGone(gone) {
      socket.once('close', () => {
        stdin?.end();
        stdout?.destroy();
        stderr?.destroy();
        gone();
      });
    },
    async finish(status: Partial<Status>) {
      const payload = Buffer.from(errorChannelText(status, protocol.version));
      if (payload.length > 0) await sendMessage(client, { channel: ERROR, payload });
      // Without this frame clients report an abnormal closure (API-734).
      socket.close(NORMAL_CLOSURE);
    },
  };
}
