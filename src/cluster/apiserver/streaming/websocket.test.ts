// WebSocket connections on a pair of streams: when they end, and what they keep.
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { duplexPair } from 'node:stream';
import { expect, it, vi } from 'vitest';
import { WebSocket } from 'ws';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { STDIN, UNNAMED_PROTOCOL } from './channel-protocol.ts';
import { acceptSpdy, acceptWebSocket, type PendingUpgrade } from './connection.ts';
import { bridgeProcess } from './process-bridge.ts';
import { fakeProcess } from './testing/fake-process.ts';
import { websocketChannels } from './websocket-process.ts';

const HEADERS = {
  upgrade: 'websocket',
  'sec-websocket-version': '13',
  'sec-websocket-key': 'AAAAAAAAAAAAAAAAAAAAAA==',
};
const MINUTE_MS = 60_000;

function connect() {
  const [socket, far] = duplexPair();
  const request = { method: 'GET', headers: { ...HEADERS } } as unknown as IncomingMessage;
  const parts = { request, socket, head: Buffer.alloc(0), release: () => {} };
  const clock = new ManualClock();
  const context = { clock, track: () => {} };
  return { connection: parts as unknown as PendingUpgrade, socket, far, clock, context };
}

it('API-735: a client that does not answer pings is disconnected, unless the socket is paused', async () => {
  const { connection, clock, context } = connect();
  const webSocket = await acceptWebSocket(connection, '', context);
  webSocket.pause();
  clock.advance(MINUTE_MS);
  expect(webSocket.readyState).toBe(WebSocket.OPEN);
  webSocket.resume();
  clock.advance(MINUTE_MS);
  expect(webSocket.readyState).toBe(WebSocket.CLOSING);
});

it('API-736: an upgrade fails if the client has already disconnected', async () => {
  const { connection, socket, context } = connect();
  socket.destroy();
  await once(socket, 'close');
  await expect(acceptWebSocket(connection, '', context)).rejects.toThrow('has gone');
  expect(() => acceptSpdy(connection, '')).toThrow('has gone');
});

it('API-736: a process that reads its stdin slowly does not leak event listeners', async () => {
  const { connection, context } = connect();
  const webSocket = await acceptWebSocket(connection, '', context);
  const wanted = { stdin: true, stdout: false, stderr: false, tty: false };
  const client = { socket: webSocket, protocol: UNNAMED_PROTOCOL, ready: Promise.resolve() };
  const { stdin } = websocketChannels(client, wanted);
  const message = Buffer.alloc(5_000_000, STDIN);
  for (let index = 0; index < 20; index++) {
    webSocket.emit('message', message);
    expect(webSocket.isPaused).toBe(true);
    stdin?.read();
    await expect.poll(() => webSocket.isPaused).toBe(false);
  }
  expect(stdin?.listenerCount('close')).toBeLessThan(5);
});

it('API-736: no output is sent before the client is ready', async () => {
  const { connection, context } = connect();
  const socket = await acceptWebSocket(connection, '', context);
  const send = vi.spyOn(socket, 'send');
  const wanted = { stdin: false, stdout: true, stderr: false, tty: false };
  let makeReady = () => {};
  const ready = new Promise<void>((resolve) => (makeReady = resolve));
  const channels = websocketChannels({ socket, protocol: UNNAMED_PROTOCOL, ready }, wanted);
  channels.stdout?.end('x');
  await new Promise((resolve) => setImmediate(resolve));
  expect(send).not.toHaveBeenCalled();
  makeReady();
  await expect.poll(() => send.mock.calls.length).toBe(1);
});

it('API-736: a client that disconnects while the process writes causes no error', async () => {
  const { connection, context } = connect();
  const socket = await acceptWebSocket(connection, '', context);
  const wanted = { stdin: false, stdout: true, stderr: true, tty: false };
  const client = { socket, protocol: UNNAMED_PROTOCOL, ready: Promise.resolve() };
  const running = fakeProcess(false);
  const bridged = bridgeProcess(running, websocketChannels(client, wanted));
  socket.close();
  running.stdout.write('more');
  running.stderr?.write('more');
  await expect.poll(() => running.stdout.readableFlowing).toBe(true);
  await new Promise((resolve) => setImmediate(resolve));
  socket.terminate();
  await expect(bridged).resolves.toBeUndefined();
});
