// A SOCKS5 server (RFC 1928) for browsers and other host programs that cannot run in the cluster's
// network. It supports TCP connections to host names and IPv4 addresses.
import { createServer, type Server, type Socket } from 'node:net';
import { systemErrorCode } from '../../../core/base/errors.ts';
import { relay } from '../transport/relay.ts';

export interface SocksOptions {
  /** The port on the loopback interface. */
  readonly port: number;
  /** Connects for a client; throws Node's error. */
  readonly connect: (host: string, port: number, client: Socket) => Promise<Socket>;
  readonly onError: (error: Error) => void;
}

const VERSION = 5;
const CONNECT = 1;
const IPV4 = 1;
const NAME = 3;
const ANSWER = {
  done: 0,
  failed: 1,
  denied: 2,
  network: 3,
  host: 4,
  refused: 5,
  command: 7,
  address: 8,
};
const GREETING_BYTES = 2;
const REQUEST_BYTES = 4;
/** The timeout for a client's handshake. */
const TIMEOUT_MS = 10_000;

export function createSocksServer({ port, connect, onError }: SocksOptions): Server {
  const server = createServer({ allowHalfOpen: true }, (client) => {
    client.on('error', () => {});
    client.setTimeout(TIMEOUT_MS, () => client.destroy());
    void serve(client, connect).catch(() => client.destroy());
  });
  return server.on('error', onError).listen(port, '127.0.0.1');
}

async function serve(client: Socket, connect: SocksOptions['connect']): Promise<void> {
  const [version, methods = 0] = await read(client, GREETING_BYTES);
  if (version !== VERSION) return void client.destroy();
  await read(client, methods);
  client.write(Buffer.from([VERSION, 0])); // no authentication
  const [, command, , kind] = await read(client, REQUEST_BYTES);
  const host = await readHost(client, kind);
  const port = (await read(client, 2)).readUInt16BE(0);
  client.setTimeout(0);
  if (host === undefined) return answer(client, ANSWER.address);
  if (command !== CONNECT) return answer(client, ANSWER.command);
  try {
    const other = await connect(host, port, client);
    answer(client, ANSWER.done);
    relay(client, other, () => {});
  } catch (error) {
    answer(client, failureOf(error));
  }
}

async function readHost(client: Socket, kind: number | undefined): Promise<string | undefined> {
  if (kind === IPV4) return [...(await read(client, 4))].join('.');
  if (kind !== NAME) return undefined;
  const [length = 0] = await read(client, 1);
  return (await read(client, length)).toString('latin1');
}

/** Replies with a zero bound address, because the real one is internal to the cluster. */
function answer(client: Socket, code: number): void {
  client.write(Buffer.from([VERSION, code, 0, IPV4, 0, 0, 0, 0, 0, 0]));
  if (code !== ANSWER.done) client.end();
}

function failureOf(error: unknown): number {
  const code = systemErrorCode(error);
  if (code === 'EACCES') return ANSWER.denied;
  if (code === 'ECONNREFUSED') return ANSWER.refused;
  if (code === 'ENETUNREACH') return ANSWER.network;
  return code === 'EHOSTUNREACH' || code === 'ENOTFOUND' ? ANSWER.host : ANSWER.failed;
}

/** Reads exactly `bytes` bytes, and leaves the rest in the socket. */
async function read(socket: Socket, bytes: number): Promise<Buffer> {
  if (bytes === 0) return Buffer.alloc(0);
  for (;;) {
    const data = socket.read(bytes) as Buffer | null;
    if (data?.length === bytes) return data;
    if (data || socket.readableEnded || socket.destroyed) throw new Error('the client has gone');
    await new Promise<void>((resolve) => {
      const more = () => {
        for (const event of ['readable', 'end', 'close']) socket.off(event, more);
        resolve();
      };
      for (const event of ['readable', 'end', 'close']) socket.on(event, more);
    });
  }
}
