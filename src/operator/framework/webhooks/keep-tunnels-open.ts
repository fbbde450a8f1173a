// Keeps tunnels ("lines") open to an embedded API server, which calls webhooks through them
// (base/webhook-line.ts).
import { once } from 'node:events';
import type { Server } from 'node:net';
import { sleep, type Clock } from '../../../core/base/clock.ts';
import { WEBHOOK_TUNNEL_PATH, WEBHOOK_TUNNEL_PROTOCOL } from '../../../core/base/webhook-line.ts';
import type { HttpConnection } from '../../../core/client/connection/http-transport.ts';
import { openSocket } from '../../../core/client/connection/open-socket.ts';

interface LineOptions {
  readonly name: string;
  readonly connection: HttpConnection;
  readonly clock: Clock;
  /** Closes all lines. */
  readonly signal: AbortSignal;
}

/** The number of idle tunnels, and so of calls that can begin without waiting. */
const FREE_LINES = 4;
const AGAIN_MS = 250;

/**
 * Passes incoming calls to `server`. Throws if the first tunnel is refused, as it is by any cluster
 * but Ordinal's.
 */
export async function keepTunnelsOpen(server: Server, options: LineOptions): Promise<void> {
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
  /** Resolves with false if the tunnel was closed before a call used it. */
  readonly isTaken: Promise<boolean>;
}

async function openLine(server: Server, { name, connection, signal }: LineOptions): Promise<Line> {
  const url = `${connection.server.replace(/\/$/, '')}${WEBHOOK_TUNNEL_PATH}${name}`;
  const { createWebSocketStream } = await import('ws');
  const socket = await openSocket(connection, url, WEBHOOK_TUNNEL_PROTOCOL);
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
