// Watches over WebSocket, as Java's fabric8 client and browsers ask for them: each event is a text
// message. What clients send is ignored.
import type { WebSocket } from 'ws';
import type { Reply } from '../wire/reply.ts';
import { acceptWebSocket, listOf, type Connection, type StreamingContext } from './connection.ts';

const SWITCHING_PROTOCOLS = 101;
/** WebSocket close code: clients watch on from where they are. */
const NORMAL_CLOSURE = 1000;
/** Carries the token of browsers, and is no protocol to speak. */
const TOKEN_PREFIX = 'base64url.bearer.authorization.k8s.io.';

/** Leaves HTTP; what is written to the result goes out as one message each time. */
export async function acceptMessages(
  connection: Connection,
  context: StreamingContext,
): Promise<Reply> {
  const { headers, reply } = connection.exchange;
  // No protocol has rules of its own for watches: browsers only want theirs confirmed.
  const offered = [...listOf(headers['sec-websocket-protocol'])];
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
    // The head of a reply is the switch itself.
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
