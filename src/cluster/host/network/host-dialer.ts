// The dialer process, which connects and listens in the host's network namespace on behalf of a
// server in the cluster's network namespace. It talks with dial-host.ts over a private channel,
// passes the sockets to the server, and exits with the server. On request it also starts the
// network process, and passes on its own arguments to that process.
import { fork, spawn, type ChildProcess } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { systemErrorCode } from '../../../core/base/errors.ts';
import type { ImageRequest } from '../../node/image/image-messages.ts';
import { programPath } from '../program-path.ts';
import { findStranger } from './connection-owner.ts';
import type {
  DialFailure,
  DialReply,
  DialRequest,
  ImagesMessage,
  OwnerRequest,
  StartRequest,
} from './dial-host.ts';
import { EXTRA_CA_VARIABLE } from './extra-cas.ts';
import { NETWORK_PROCESS_FLAG } from './network-files.ts';

/** The connection timeout, which equals the longest timeout that a webhook can have. */
const CONNECT_TIMEOUT_MS = 30_000;

type Request = DialRequest | OwnerRequest | StartRequest | Required<ImagesMessage<ImageRequest>>;

process.on('message', (request: Request) => {
  if ('start' in request) startNetworkProcess();
  else if ('images' in request) passOn(request.images);
  else if ('ends' in request) void identify(request);
  else if (request.listens) listen(request);
  else dial(request);
});
// Exit when the server disconnects, even if a child process is running. The child exits with this
// process.
process.on('disconnect', () => process.exit());
answer({});

function startNetworkProcess(): void {
  const [program = '', directory = ''] = process.argv.slice(2);
  const argv = [...process.execArgv, NETWORK_PROCESS_FLAG, program, directory];
  const log = openSync(join(directory, 'network.log'), 'w');
  const env = { ...process.env, [EXTRA_CA_VARIABLE]: undefined };
  const child = spawn(process.execPath, argv, {
    detached: true,
    env,
    stdio: ['ignore', log, log],
  });
  child.on('error', () => {}); // the server asks again
  child.unref();
  closeSync(log);
}

let imageProgram: ChildProcess | undefined;

function passOn(request: ImageRequest): void {
  imageProgram ??= startImageProgram();
  imageProgram.send(request, () => {});
}

/** The image puller exits with this process, or when it is idle. */
function startImageProgram(): ChildProcess {
  const child = fork(programPath('image-program'), {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  const ended = () => {
    if (imageProgram !== child) return;
    imageProgram = undefined;
    process.send?.({ images: null }, undefined, {}, () => {});
  };
  child.on('error', ended);
  child.on('exit', ended);
  child.on('message', (images) => process.send?.({ images }, undefined, {}, () => {}));
  return child;
}

function dial({ id, host, port }: DialRequest): void {
  const socket = connect({ host, port });
  const failed = (error: Error) => {
    socket.destroy();
    answer({ id, failure: failureOf(error) });
  };
  socket.once('error', failed);
  socket.setTimeout(CONNECT_TIMEOUT_MS, () =>
    failed(new Error(`dial tcp ${host}:${port}: i/o timeout`)),
  );
  socket.once('connect', () => {
    socket.off('error', failed);
    socket.setTimeout(0);
    socket.pause();
    socket.on('error', () => {}); // the server receives the error
    answer({ id }, socket);
  });
}

function listen({ id, host, port }: DialRequest): void {
  // Connections that arrive before the server has taken over the socket are closed, so those
  // clients must retry.
  const server = createServer((socket) => socket.destroy());
  server.on('error', (error) => answer({ id, failure: failureOf(error) }));
  server.listen({ host, port }, () => process.send?.({ id }, server, {}, () => server.close()));
}

async function identify({ id, ends }: OwnerRequest): Promise<void> {
  answer({ id, stranger: (await findStranger(ends)) ?? null });
}

function answer(reply: DialReply, socket?: Socket): void {
  // Send errors are ignored, because this process exits when the server disconnects.
  process.send?.(reply, socket, {}, () => {});
}

/** If several addresses were tried for a name, reports the first failure. */
function failureOf(error: Error): DialFailure {
  const first: unknown = error instanceof AggregateError ? error.errors[0] : error;
  const cause = first instanceof Error ? first : error;
  const { address, port, hostname } = cause as Partial<DialFailure>;
  return { message: cause.message, code: systemErrorCode(cause), address, port, hostname };
}
