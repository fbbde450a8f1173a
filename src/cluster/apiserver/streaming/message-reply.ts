// Watches over WebSocket, as Java's fabric8 client and browsers ask for them: each event is a text
// message. What clients send is ignored.
import type { WebSocket } from 'ws';
import type { Reply } from '../wire/reply.ts';
import {
  acceptWebSocket,
  commaSeparatedValues,
  type PendingUpgrade,
  type StreamingContext,
} from './connection.ts';

const SWITCHING_PROTOCOLS = 101;
/** The WebSocket close code after which clients resume their watch. */
const NORMAL_CLOSURE = 1000;
/** A pseudo-protocol that carries a browser's bearer token. */
const TOKEN_PREFIX = 'base64url.bearer.authorization.k8s.io.';

/** Upgrades to WebSocket. Each write to the result becomes one message. */
export async function acceptMessageSocket(
  connection: PendingUpgrade,
  context: StreamingContext,
): Promise<Reply> {
  const { headers, reply } = connection.exchange;
  // Watches have no subprotocol, but a browser requires the server to confirm one of the
  // subprotocols that it offered.
  const offered = [...commaSeparatedValues(headers['sec-websocket-protocol'])];
  const protocol = offered.find((name) => !name.startsWith(TOKEN_PREFIX)) ?? '';
  const socket = await acceptWebSocket(connection, protocol, context);
  reply.statusCode = SWITCHING_PROTOCOLS;
  return messageReply(socket);
}

function messageReply(socket: WebSocket): Reply {
  return {
    headersSent: true,
    statusCode: SWITCHING_PROTOCOLS,
    get writableEnded() {
      return socket.readyState !== socket.OPEN;
    },
    // The upgrade has already sent the response headers.
    writeHead: () => {},
    flushHeaders: () => {},
    write(chunk, callback) {
      socket.send(chunk, { binary: false }, callback);
      return true;
    },
    end: () => socket.close(NORMAL_CLOSURE),
    destroy: () => socket.terminate(),
    on: (event, listener) => socket.on(event, listener),
    off: (event, listener) => socket.off(event, listener),
  };
}
