// Connects to a pod's port through the API server, as `kubectl port-forward` does (API-754). The
// client needs no route to the pod, and the pod sees a connection from loopback.
import { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';
import { resourcePath } from '../api/resource-definition.ts';
import { pods } from '../api/resources.ts';
import type { HttpConnection } from './connection/http-transport.ts';
import { openSocket } from './connection/open-socket.ts';

export interface PodPort {
  readonly namespace: string;
  readonly pod: string;
  readonly port: number;
  /** Ends the connection, also while it is being made. */
  readonly signal?: AbortSignal;
}

const PROTOCOL = 'v4.channel.k8s.io';
const CHANNEL = { data: 0, error: 1 } as const;
/** The length of the port number with which each channel begins. */
const HEAD_BYTES = 2;

/**
 * Opens a stream to a port of a pod. Throws if the API server rejects the request. If nothing
 * listens on the port, the stream emits an error, or this function throws if that is known
 * immediately. Requires the permission `may([pods, 'portforward'], 'get', 'create')`.
 */
export async function connectToPod(connection: HttpConnection, target: PodPort): Promise<Duplex> {
  const { namespace, pod, port, signal } = target;
  const url = new URL(connection.server);
  const path = resourcePath(pods, { namespace, name: pod, subresource: 'portforward' });
  url.pathname = `${url.pathname.replace(/\/$/, '')}${path}`;
  url.searchParams.set('ports', String(port));
  const socket = await openSocket(connection, url, PROTOCOL);
  const stream = streamOf(socket);
  const abort = () => stream.destroy(signal?.reason as Error);
  if (signal?.aborted) abort();
  signal?.addEventListener('abort', abort, { once: true });
  stream.once('close', () => signal?.removeEventListener('abort', abort));
  await new Promise<void>((resolve, reject) => {
    socket.once('open', resolve);
    // Keep this listener after the stream opens, because an error may occur before the caller has
    // added its own listener.
    stream.on('error', (cause) => {
      reject(new Error(`cannot connect to pod ${namespace}/${pod}: ${cause.message}`, { cause }));
    });
  });
  // Throw an error that has already occurred. The caller's listener would miss it, and TLS over a
  // destroyed stream waits forever.
  if (stream.errored) throw stream.errored;
  return stream;
}

function streamOf(socket: WebSocket): Duplex {
  const stream = new Duplex({
    allowHalfOpen: false,
    read: () => socket.resume(),
    write(chunk: Buffer, _encoding, done) {
      socket.send(Buffer.concat([Buffer.of(CHANNEL.data), chunk]), done);
    },
    destroy(error, done) {
      socket.terminate();
      done(error);
    },
  });
  const begun = new Set<number | undefined>();
  socket.on('message', (frame: Buffer) => {
    const [channel] = frame;
    const payload = frame.subarray(begun.has(channel) ? 1 : 1 + HEAD_BYTES);
    begun.add(channel);
    if (payload.length === 0) return;
    if (channel === CHANNEL.error) stream.destroy(new Error(payload.toString()));
    else if (!stream.push(payload)) socket.pause();
  });
  socket.on('error', (error) => stream.destroy(error));
  socket.on('close', () => stream.push(null));
  return stream;
}
