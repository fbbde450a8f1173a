// A liveness check for systems without /proc: a process answers on a loopback port to clients that
// have its token. A worker thread answers, so a busy process still responds. The thread also sends
// queries, so callers can wait for them synchronously.
import { OrdinalError } from '../../../core/base/errors.ts';
import { crypto, workerThreads } from '../../../core/base/late-builtins.ts';

/**
 * The liveness endpoint of a process. Only users who can read its data directory know the token.
 */
export interface LivenessAddress {
  readonly port: number;
  readonly token: string;
}

export type LivenessReply =
  /** The process is alive. `places` has the file IDs of the directories that it uses. */
  | { readonly state: 'there'; readonly places: readonly string[] }
  /** The port is open but does not respond, so the process is presumably suspended. */
  | { readonly state: 'silent' }
  | { readonly state: 'gone' };

/**
 * The signals that can be sent through the liveness endpoint. The endpoint delivers them because
 * Windows can kill a process but not signal it.
 */
export type StopSignal = 'SIGTERM' | 'SIGUSR2';

const ANSWER_MS = 10_000;
/** The timeout for the thread's startup and for idle clients. */
const THREAD_MS = 60_000;

/**
 * A request is `TOKEN SIGNAL\n`, where the signal is optional. The response is `places` as JSON.
 */
const THREAD = `
const { connect, createServer } = require('node:net');
const { parentPort, workerData: { token, orders, done } } = require('node:worker_threads');
const places = [];
const reply = (value) => {
  orders.postMessage(value);
  Atomics.store(done, 0, 1);
  Atomics.notify(done, 0);
};
const server = createServer((socket) => {
  let text = '';
  socket.setEncoding('utf8').setTimeout(${THREAD_MS}, () => socket.destroy());
  socket.on('error', () => {}).on('data', (chunk) => {
    text += chunk;
    if (text.length < 100 && !text.includes('\\n')) return;
    const [given, signal] = text.trim().split(' ');
    if (given !== token) return socket.destroy();
    socket.removeAllListeners('data').end(JSON.stringify({ token, places }));
    if (signal === 'SIGTERM' || signal === 'SIGUSR2') parentPort.postMessage(signal);
  });
});
const ask = ({ port, token, signal = '' }) => {
  let text = '';
  let isSilent = false;
  const socket = connect(port, '127.0.0.1').setEncoding('utf8');
  const timer = globalThis.setTimeout(() => { isSilent = true; socket.destroy(); }, ${ANSWER_MS});
  socket.on('data', (chunk) => (text += chunk).length > 10000 && socket.destroy());
  socket.on('error', ({ code }) => (isSilent = !/^(ECONN(REFUSED|RESET|ABORTED)|EPIPE)$/.test(code)));
  socket.on('close', () => {
    clearTimeout(timer);
    let answer;
    try { answer = JSON.parse(text); } catch {}
    if (answer?.token === token && answer.places) reply({ state: 'there', places: answer.places });
    else reply({ state: isSilent && text === '' ? 'silent' : 'gone' });
  });
  socket.write(token + ' ' + signal + '\\n');
};
orders.on('message', (order) => {
  if (order.ask) ask(order.ask);
  else if (order.use) reply(places.push(order.use));
  else server.on('error', () => reply(0)).listen(0, '127.0.0.1', () => reply(server.address().port));
});`;

type Order =
  | { readonly listen: true }
  | { readonly use: string }
  | { readonly ask: LivenessAddress & { readonly signal?: StopSignal | undefined } };

let thread: { readonly token: string; call(order: Order): unknown } | undefined;
let address: LivenessAddress | undefined;

/** Starts this process's liveness endpoint if necessary. Throws OrdinalError `ORD_LISTEN`. */
export function ownLivenessAddress(): LivenessAddress {
  if (address) return address;
  thread ??= startThread();
  const port = thread.call({ listen: true }) as number;
  if (port === 0) throw new OrdinalError('ORD_LISTEN', 'cannot listen on 127.0.0.1');
  return (address = { port, token: thread.token });
}

/** Adds a directory's file ID to this process's responses. */
export function recordDirectoryUse(place: string): void {
  (thread ??= startThread()).call({ use: place });
}

/** Queries a process, which handles `signal` as if the operating system had delivered it. */
export function queryLiveness(
  { port, token }: LivenessAddress,
  signal?: StopSignal,
): LivenessReply {
  if (!Number.isInteger(port) || port < 1 || port > 65_535) return { state: 'gone' };
  return (thread ??= startThread()).call({ ask: { port, token, signal } }) as LivenessReply;
}

function startThread() {
  const { MessageChannel, receiveMessageOnPort, Worker } = workerThreads();
  const token = crypto().randomBytes(16).toString('hex');
  const { port1: ours, port2: orders } = new MessageChannel();
  const done = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const workerData = { token, orders, done };
  const worker = new Worker(THREAD, {
    eval: true,
    execArgv: [],
    workerData,
    transferList: [orders],
  });
  worker.on('message', (signal: StopSignal) => {
    if (!process.emit(signal, signal)) process.exit(1);
  });
  worker.unref();
  const call = (order: Order): unknown => {
    Atomics.store(done, 0, 0);
    ours.postMessage(order);
    Atomics.wait(done, 0, 0, THREAD_MS);
    const answer = receiveMessageOnPort(ours);
    if (answer) return answer.message;
    throw new OrdinalError(
      'ORD_THREAD',
      'cannot start the thread that checks other Ordinal processes',
    );
  };
  return { token, call };
}
