// Port-forward by channels over WebSocket, for clients that have no SPDY (API-754): channel 2i
// carries the data of the i-th port, 2i+1 its errors; both start with the port in two bytes.
import { Duplex } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { WebSocket } from 'ws';
import { badRequest } from '../../../core/api/meta/status-error.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { PortForwardResponse } from '../api-request.ts';
import { decodeMessage, encodeMessage, type ChannelProtocol } from './channel-protocol.ts';
import { joinStreams } from './port-forward.ts';

/** Each port needs two channels, and a channel number is one byte. */
const PORTS_MAX = 128;

/** The ports of the `ports` parameters. Throws 400. */
export function parsePorts(query: URLSearchParams): number[] {
  const ports = query
    .getAll('ports')
    .flatMap((value) => value.split(','))
    .map(Number);
  const valid = (port: number) => Number.isInteger(port) && port > 0 && port < 65_536;
  if (ports.length === 0) throw badRequest('query parameter "ports" is required');
  const wrong = ports.find((port) => !valid(port));
  if (wrong !== undefined) throw badRequest('query parameter "ports" must be port numbers');
  if (ports.length > PORTS_MAX) throw badRequest(`no more than ${PORTS_MAX} ports at once`);
  return ports;
}

/** WebSocket close code. */
const NORMAL_CLOSURE = 1000;

/**
 * Serves the given ports on an open socket, and closes it when the pod has ended all connections:
 * the protocol has no other way to signal that.
 */
export function serveChannelPortForward(
  socket: WebSocket,
  { protocol, ports }: { protocol: ChannelProtocol; ports: readonly number[] },
  dial: PortForwardResponse['dial'],
): void {
  const send = (
    channel: number,
    payload: Buffer,
    done: (error?: Error | null) => void = () => {},
  ) => socket.send(encodeMessage(protocol, { channel, payload }), done);
  const sendError = (index: number, text: string) =>
    new Promise<void>((resolve) => send(2 * index + 1, Buffer.from(text), () => resolve()));
  const forwards = ports.map((port, index) => {
    const head = Buffer.alloc(2);
    head.writeUInt16LE(port);
    send(2 * index, head);
    send(2 * index + 1, head);
    const client = new Duplex({
      read: () => socket.resume(),
      write: (chunk: Buffer, _encoding, callback) => send(2 * index, chunk, callback),
    });
    client.on('error', () => {});
    const allSent = finished(client, { readable: false }).catch(() => {});
    const ended = dial(port).then(
      (pod) => {
        void joinStreams(client, pod);
        return allSent;
      },
      (error: unknown) => sendError(index, `error forwarding port ${port}: ${errorMessage(error)}`),
    );
    return { client, ended };
  });
  const inputs = forwards.map(({ client }) => client);
  void Promise.all(forwards.map(({ ended }) => ended)).then(() => socket.close(NORMAL_CLOSURE));
  socket.on('message', (data: Buffer) => {
    const message = decodeMessage(protocol, data);
    if (!message || message.channel % 2 === 1) return;
    const input = inputs[message.channel / 2];
    if (input && !input.destroyed && !input.push(message.payload)) socket.pause();
  });
  socket.once('close', () => {
    for (const input of inputs) input.destroy();
  });
}
