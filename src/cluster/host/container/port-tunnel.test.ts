import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { Duplex, PassThrough } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../core/base/clock.ts';
import { loopbackListeners, servePortTunnel, openTunnel } from './port-tunnel.ts';

async function listening(onConnection: (socket: Socket) => void): Promise<number> {
  const server = createServer({ allowHalfOpen: true }, onConnection).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

const wire = (readable: PassThrough, writable: PassThrough) =>
  Duplex.from({ readable, writable }).on('error', () => {});

function tunnelWith(ports: string[]) {
  const there = new PassThrough();
  const back = new PassThrough();
  const told: string[][] = [];
  void servePortTunnel(wire(there, back), { ports: () => ports, clock: systemClock });
  const tunnel = openTunnel(wire(back, there), (now) => told.push(now));
  onTestFinished(() => tunnel.close());
  return { tunnel, told };
}

/** A client whose connection is carried to a server that does `serve`. */
async function clientOf(serve: (socket: Socket) => void): Promise<Socket> {
  const { tunnel } = tunnelWith([]);
  const inside = await listening(serve);
  const outside = await listening((client) => tunnel.carry(client, `127.0.0.1:${inside}`));
  return connect(outside, '127.0.0.1');
}

test('loopbackListeners() returns only the sockets that listen on a loopback address', () => {
  const table = `  sl  local_address rem_address   st
   0: 0100007F:7580 00000000:0000 0A 0
   1: 00000000:192B 00000000:0000 0A 0
   2: 0100007F:7581 0100007F:9000 01 0
  13: 0201007F:0050 00000000:0000 0A 0`;
  expect(loopbackListeners(table)).toEqual(['127.0.0.1:30080', '127.0.1.2:80']);
});

test('changes of the listening ports are reported, for loopback only', async () => {
  const ports = ['127.0.0.1:1'];
  const { told } = tunnelWith(ports);
  await expect.poll(() => told).toEqual([['127.0.0.1:1']]);
  ports.push('127.0.0.1:2', '0.0.0.0:3');
  await expect.poll(() => told.at(-1)).toEqual(['127.0.0.1:1', '127.0.0.1:2']);
});

test('a client that has half-closed its connection receives the whole response', async () => {
  const bytes = randomBytes(8_000_000);
  const client = await clientOf((socket) => {
    const chunks: Buffer[] = [];
    socket.on('data', (chunk) => chunks.push(chunk));
    socket.on('end', () => socket.end(Buffer.concat(chunks)));
  });
  expect((await buffer(client.end(bytes))).equals(bytes)).toBe(true);
});

test('data that a client sends after the server has half-closed the connection still arrives', async () => {
  let received = '';
  const client = await clientOf((socket) =>
    socket.end().on('data', (chunk) => (received += chunk)),
  );
  client.allowHalfOpen = true;
  await once(client.resume(), 'end');
  client.end('late');
  await expect.poll(() => received).toBe('late');
});

test('a connection that the server resets is reset at the client, not closed cleanly', async () => {
  const client = await clientOf((socket) => socket.once('data', () => socket.resetAndDestroy()));
  client.write('?');
  await expect(buffer(client)).rejects.toMatchObject({ code: 'ECONNRESET' });
});
