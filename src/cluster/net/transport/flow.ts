// Opens a flow over a stream. The client sends the destination, and the server replies with one
// byte that says whether the flow was opened. The data follows, as raw bytes or as length-prefixed
// datagrams.
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { systemErrorCode } from '../../../core/base/errors.ts';

/** A TCP connection, or the UDP datagrams between two sockets. */
export interface Flow {
  readonly protocol: 'tcp' | 'udp';
  /** The client's address in its own cluster. */
  readonly source: string;
  readonly address: string;
  readonly port: number;
}

/**
 * The loopback address in the cluster namespace where the server accepts flows from the network
 * process.
 */
export const LINK_LISTENER = { address: '127.242.0.1', port: 24_790 } as const;

/** Protocol, two addresses, port. */
const REQUEST_BYTES = 11;
const TCP = 6;
const UDP = 17;
/** Error codes, indexed by the response byte. Any other error maps to the last entry. */
const CODES = [undefined, 'ECONNREFUSED', 'ETIMEDOUT', 'ENETUNREACH', 'EHOSTUNREACH'];

export const errorWithCode = (code: string, message: string): Error =>
  Object.assign(new Error(message), { code });

/**
 * Resolves when the flow is open. Otherwise ends the stream, and throws an error with a Node.js
 * error code.
 */
export async function requestFlow(stream: Duplex, flow: Flow): Promise<void> {
  const octets = (address: string) => address.split('.').map(Number);
  const protocol = flow.protocol === 'tcp' ? TCP : UDP;
  const port = [flow.port >> 8, flow.port & 255];
  stream.write(Buffer.from([protocol, ...octets(flow.source), ...octets(flow.address), ...port]));
  const [answer = -1] = (await readBytes(stream, 1)) ?? [];
  if (answer === 0) return;
  stream.end().resume();
  throw errorWithCode(
    CODES[answer] ?? 'EHOSTUNREACH',
    `${flow.address}:${flow.port} is unreachable`,
  );
}

/** The server side of `requestFlow`. `open` returns the stream to relay to, or throws. */
export async function acceptFlow(
  stream: Duplex,
  open: (flow: Flow) => Promise<Duplex>,
): Promise<void> {
  const request = await readBytes(stream, REQUEST_BYTES);
  if (!request) return void stream.destroy();
  try {
    const other = await open({
      protocol: request[0] === TCP ? 'tcp' : 'udp',
      source: request.subarray(1, 5).join('.'),
      address: request.subarray(5, 9).join('.'),
      port: request.readUInt16BE(9),
    });
    if (stream.writable) stream.write(Buffer.from([0]));
    pipeBothWays(stream, other);
  } catch (error) {
    const known = CODES.indexOf(systemErrorCode(error) ?? '');
    stream.end(Buffer.from([known < 0 ? CODES.length - 1 : known])).resume();
  }
}

/** Reads exactly `count` bytes and leaves the rest. Returns undefined if the stream ends first. */
function readBytes(stream: Duplex, count: number): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    const done = (bytes?: Buffer) => {
      stream.off('readable', look).off('end', done).off('close', ended);
      resolve(bytes?.length === count ? bytes : undefined);
    };
    const ended = () => done();
    const look = () => {
      const bytes = stream.read(count) as Buffer | null;
      if (bytes) done(bytes);
    };
    if (stream.destroyed) resolve(undefined);
    else stream.on('readable', look).on('end', done).on('close', ended);
  });
}

/** Pipes two streams into each other, propagating both clean ends and aborts. */
export function pipeBothWays(one: Duplex, other: Duplex): void {
  follow(one, other);
  follow(other, one);
}

function follow(from: Duplex, to: Duplex): void {
  from.on('error', () => abort(to));
  if (from.destroyed) return abort(to);
  // A reset HTTP/2 stream still emits a normal 'end'.
  const isCut = () => Boolean((from as { rstCode?: number }).rstCode);
  from.pipe(to, { end: false });
  from.once('end', () => (isCut() ? abort(to) : to.end()));
  from.once('close', () => {
    if (!from.readableEnded || !from.writableEnded || isCut()) abort(to);
  });
}

const breakers = new WeakMap<Duplex, () => void>();

/** Registers how to abort a stream that must not simply be destroyed. */
export function registerAbort(stream: Duplex, breakOff: () => void): void {
  let isBroken = false;
  breakers.set(stream, () => {
    if (!isBroken) breakOff();
    isBroken = true;
  });
}

function abort(stream: Duplex): void {
  if (stream.destroyed) return;
  const breakOff = breakers.get(stream);
  if (breakOff) breakOff();
  else if ('resetAndDestroy' in stream && !stream.writableEnded)
    (stream as Socket).resetAndDestroy();
  else stream.destroy(new Error('the peer closed the connection'));
}
