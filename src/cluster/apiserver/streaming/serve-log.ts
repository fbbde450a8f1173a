// The log of a container over WebSocket, as dashboards in browsers read it (API-720): messages of
// bytes, or of base64 text.
import { Writable, type Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import {
  acceptWebSocket,
  commaSeparatedValues,
  unsupportedProtocols,
  type PendingUpgrade,
  type StreamingContext,
} from './connection.ts';

const BASE64 = 'base64.binary.k8s.io';
const PROTOCOLS = ['binary.k8s.io', BASE64];
/** WebSocket close code. */
const NORMAL_CLOSURE = 1000;

/**
 * Resolves when the log has ended or the client has disconnected. Throws 400 before the protocol
 * upgrade.
 */
export async function serveLog(
  log: Readable,
  connection: PendingUpgrade,
  context: StreamingContext,
): Promise<void> {
  const offered = commaSeparatedValues(connection.exchange.headers['sec-websocket-protocol']);
  const protocol = offered.size === 0 ? '' : PROTOCOLS.find((name) => offered.has(name));
  if (protocol === undefined) {
    log.destroy();
    throw unsupportedProtocols(offered);
  }
  const socket = await acceptWebSocket(connection, protocol, context).catch((error: unknown) => {
    log.destroy();
    throw error;
  });
  const messages = new Writable({
    write(chunk: Buffer, _encoding, callback) {
      socket.send(protocol === BASE64 ? chunk.toString('base64') : chunk, callback);
    },
  });
  socket.once('close', () => messages.destroy());
  await pipeline(log, messages);
  socket.close(NORMAL_CLOSURE);
}
