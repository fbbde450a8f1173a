// Joins two connections to one: what one side says the other hears, an end or a break included.
// Bytes are read into buffers that are used again and again, which halves the work of Node's own
// way.
import { connect, Socket, type TcpNetConnectOpts } from 'node:net';

/** After so long without a word both sides are asked whether they still live. */
const SILENCE_MS = 60_000;
const BUFFER_BYTES = 64 * 1024;
/** More are given back to the system. */
const SPARE_MAX = 64;

const spare: Buffer[] = [];

/** What a socket reads, on its way to another. */
class Flow {
  to: Socket | undefined;
  /** Where the system writes next. */
  #next: Buffer | undefined;

  readonly onread = {
    buffer: (): Buffer => {
      this.#next = spare.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES);
      return this.#next;
    },
    callback: (bytes: number, read: Uint8Array): boolean => {
      const buffer = read as Buffer;
      const { to } = this;
      if (!to?.writable) return true; // nobody listens any more, as 'close' will say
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

/** Like `connect()`, for a socket that will be relayed. It must be paused until then. */
export function connectForRelay(options: TcpNetConnectOpts): Socket {
  const flow = new Flow();
  const socket = connect({ ...options, allowHalfOpen: true, onread: flow.onread });
  flows.set(socket, flow);
  return socket;
}

/**
 * The same for a connection that a server has accepted, and not read from. Node lets only itself
 * say this of one; where it hides the handle the socket stays as it is, and works all the same.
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

/** `onEnd` is called once, when both are closed. */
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
    // In good order it has ended both ways by now.
    if (!from.readableEnded) to.destroy();
    onClosed();
  });
  if (!flow) return void from.pipe(to);
  flow.to = to;
  from.once('end', () => to.end());
  to.on('drain', () => from.resume());
  from.resume();
}
