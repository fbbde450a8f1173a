// Keeps lines open to an API server of ours, over which it calls webhooks (base/webhook-line.ts).
import { once } from 'node:events';
import type { Server } from 'node:net';
import { sleep, type Clock } from '../../../core/base/clock.ts';
import { WEBHOOK_LINE_PATH, WEBHOOK_LINE_PROTOCOL } from '../../../core/base/webhook-line.ts';
import type { HttpConnection } from '../../../core/client/connection/http-transport.ts';
import { openSocket } from '../../../core/client/connection/open-socket.ts';

interface LineOptions {
  readonly name: string;
  readonly connection: HttpConnection;
  readonly clock: Clock;
  /** Closes all lines. */
  readonly signal: AbortSignal;
}

/** So many calls begin at once without waiting for a line. */
const FREE_LINES = 4;
const AGAIN_MS = 250;

/** `server` gets what comes. Throws when the first line is refused, as all other clusters do. */
export async function keepLines(server: Server, options: LineOptions): Promise<void> {
  const { clock, signal } = options;
  const keep = async (first?: Line) => {
    for (let opened = first; !signal.aborted; opened = undefined) {
      const line = opened ?? (await openLine(server, options).catch(() => undefined));
      if (!(await line?.isTaken)) await sleep(clock, AGAIN_MS, signal);
    }
  };
  void keep(await openLine(server, options));
  for (let more = 1; more < FREE_LINES; more++) void keep();
}

interface Line {
  /** False: it was closed before that. */
  readonly isTaken: Promise<boolean>;
}

async function openLine(server: Server, { name, connection, signal }: LineOptions): Promise<Line> {
  const url = `${connection.server.replace(/\/$/, '')}${WEBHOOK_LINE_PATH}${name}`;
  const { createWebSocketStream } = await import('ws');
  const socket = await openSocket(connection, url, WEBHOOK_LINE_PROTOCOL);
  const stream = createWebSocketStream(socket).on('error', () => {});
  const close = () => socket.terminate();
  if (signal.aborted) close();
  signal.addEventListener('abort', close);
  const isTaken = new Promise<boolean>((resolve) => {
    socket.once('message', () => {
      server.emit('connection', stream);
      resolve(true);
    });
    socket.once('close', () => {
      signal.removeEventListener('abort', close);
      resolve(false);
    });
  });
  await once(socket, 'open');
  return { isTaken };
}
