// Serves exec and attach on a connection, over WebSocket or SPDY (API-730 … API-739).
import { sleep } from '../../../core/base/clock.ts';
import type { ProcessResponse } from '../api-request.ts';
import { chooseProtocol } from './channel-protocol.ts';
import {
  acceptSpdy,
  acceptWebSocket,
  isWebSocket,
  commaSeparatedValues,
  unsupportedProtocols,
  type PendingUpgrade,
  type StreamingContext,
} from './connection.ts';
import { bridgeProcess, bufferOutput, type ProcessChannels } from './process-bridge.ts';
import { chooseSpdyProtocol, spdyChannels } from './spdy-process.ts';
import { websocketChannels } from './websocket-process.ts';

/**
 * kubectl 1.30 to 1.33 drops messages that arrive before it has set up its channels
 * (kubernetes#131189), so wait about as long as other servers take to start a process.
 */
const CHANNELS_MS = 20;

/**
 * Performs the protocol upgrade, and returns the client's channels. Throws if the client has
 * disconnected.
 */
type Accept = () => Promise<ProcessChannels>;

function overWebSocket(
  { request }: ProcessResponse,
  connection: PendingUpgrade,
  context: StreamingContext,
): Accept {
  const offered = commaSeparatedValues(connection.exchange.headers['sec-websocket-protocol']);
  const protocol = chooseProtocol(offered);
  if (!protocol) throw unsupportedProtocols(offered);
  return async () => {
    const socket = await acceptWebSocket(connection, protocol.name, context);
    const ready = sleep(context.clock, CHANNELS_MS);
    return websocketChannels({ socket, protocol, ready }, request);
  };
}

function overSpdy(
  { request }: ProcessResponse,
  connection: PendingUpgrade,
  { clock, track }: StreamingContext,
): Accept {
  const offered = commaSeparatedValues(connection.exchange.headers['x-stream-protocol-version']);
  const protocol = chooseSpdyProtocol(offered);
  if (!protocol) throw unsupportedProtocols(offered);
  return async () => {
    const transport = acceptSpdy(connection, protocol.name);
    track({ stop: () => transport.end() });
    return spdyChannels(transport, { wanted: request, version: protocol.version, clock });
  };
}

/**
 * Resolves when the process has ended or the client has disconnected. Throws StatusError before the
 * protocol upgrade.
 */
export async function serveProcess(
  response: ProcessResponse,
  connection: PendingUpgrade,
  context: StreamingContext,
): Promise<void> {
  const prepare = isWebSocket(connection) ? overWebSocket : overSpdy;
  const accept = prepare(response, connection, context);
  const process = bufferOutput(await response.connect());
  try {
    await bridgeProcess(process, await accept(), response);
  } catch (error) {
    process.kill();
    throw error;
  }
}
