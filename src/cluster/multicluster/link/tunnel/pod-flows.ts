// Connects a tunnelled flow from the server, which is in the cluster's network, to its pod.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { Duplex, PassThrough } from 'node:stream';
import { readMessages, withLengthPrefix } from '../../../net/dns/tcp-messages.ts';
import { errorWithCode } from '../../../net/transport/flow.ts';

/**
 * The connect timeout. It is needed because a partitioned pod neither accepts nor refuses
 * connections.
 */
const CONNECT_MS = 10_000;
/** The most bytes of datagrams that are queued. Further datagrams are dropped. */
const WAITING_BYTES_MAX = 256 * 1024;

/** Throws Node's error. */
export async function connectStream(host: string, port: number): Promise<Socket> {
  const socket = connect({ host, port, allowHalfOpen: true, noDelay: true, timeout: CONNECT_MS });
  socket.once('timeout', () =>
    socket.destroy(errorWithCode('ETIMEDOUT', 'the connection was not answered')),
  );
  await once(socket, 'connect');
  return socket.setTimeout(0).on('error', () => {});
}

/** A UDP socket as a stream of length-prefixed datagrams. */
export async function connectDatagrams(host: string, port: number): Promise<Duplex> {
  const socket = createSocket('udp4');
  try {
    socket.connect(port, host);
    await once(socket, 'connect');
  } catch (error) {
    socket.close();
    throw error;
  }
  const asked = new PassThrough();
  const stream = new Duplex({
    read() {},
    write: (chunk: Buffer, _encoding, done) => void asked.write(chunk, done),
    final(done) {
      this.push(null);
      done();
    },
    destroy(error, done) {
      asked.destroy();
      socket.close();
      done(error);
    },
  });
  readMessages(asked, (data) => {
    if (!stream.destroyed) socket.send(data, () => {});
  });
  socket.on('error', () => {}); // nobody is at the port yet
  socket.on('message', (data) => {
    const hasRoom = stream.readableLength < WAITING_BYTES_MAX;
    if (hasRoom && !stream.writableEnded) stream.push(withLengthPrefix(data));
  });
  return stream;
}
