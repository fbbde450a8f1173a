// Relays data, ends and resets between two sockets. Read buffers are reused, which halves the cost
// compared with Node's streams.
import { connect, Socket, type TcpNetConnectOpts } from 'node:net';

/** The idle time after which TCP keep-alive probes both peers. */
const SILENCE_MS = 60_000;
const BUFFER_BYTES = 64 * 1024;
/** The maximum number of pooled buffers. */
const SPARE_MAX = 64;

const spare: Buffer[] = [];

/** One direction of a relay. */
class Flow {
  to: Socket | undefined;
  /** The buffer for the next read. */
  #next: Buffer | undefined;

  readonly onread = {
    buffer: (): Buffer => {
      this.#next = spare.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES);
      return this.#next;
    },
    callback: (bytes: number, read: Uint8Array): boolean => {
      const buffer = read as Buffer;
      const { to } = this;
      if (!to?.writable) return true; // the destination is closed, and 'close' follows
      return to.write(buffer.subarray(0, bytes), () => giveBack(buffer));
    },
  };

  end(): void {
    if (this.#next) giveBack(this.#next);
    this.#next = undefined;
  }
}

function giveBack(buffer: Buffer): void {
  if (spare.length < SPARE_MAX) spare.push(buffer);
}

const flows = new WeakMap<Socket, Flow>();

/**
 * Like `connect()`, for a socket that will be relayed. The caller must keep the socket paused until
 * the relay starts.
 */
export function connectForRelay(options: TcpNetConnectOpts): Socket {
  const flow = new Flow();
  const socket = connect({ ...options, allowHalfOpen: true, onread: flow.onread });
  flows.set(socket, flow);
  return socket;
}

/**
 * Prepares an accepted, unread socket for relaying. Node has no public `onread` for accepted
 * sockets, so this uses the private handle. Without a handle, the socket works unchanged.
 */
export function acceptForRelay(accepted: Socket): Socket {
  const owner = accepted as unknown as { _handle: object | null };
  const handle = owner._handle;
  if (!handle) return accepted;
  owner._handle = null;
  accepted.destroy();
  const flow = new Flow();
  const options = { handle, allowHalfOpen: true, onread: flow.onread, pauseOnCreate: true };
  const socket = new Socket(options);
  flows.set(socket, flow);
  return socket;
}

/** Relays between two sockets, and calls `onEnd` once when both are closed. */
export function relay(one: Socket, other: Socket, onEnd: () => void): void {
  let open = 2;
  const closed = () => {
    if (--open === 0) onEnd();
  };
  follow(one, other, closed);
  follow(other, one, closed);
}

function follow(from: Socket, to: Socket, onClosed: () => void): void {
  from.setNoDelay(true);
  from.setKeepAlive(true, SILENCE_MS);
  const flow = flows.get(from);
  from.on('error', () => to.resetAndDestroy());
  from.once('close', () => {
    flow?.end();
    // Destroys the other socket only after an abort. After a clean close, both directions have
    // already ended.
    if (!from.readableEnded) to.destroy();
    onClosed();
  });
  if (!flow) return void from.pipe(to);
  flow.to = to;
  from.once('end', () => to.end());
  to.on('drain', () => from.resume());
  from.resume();
}
