// Spoken to byte by byte, as clients do.
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { dialFirst } from '../transport/dial.ts';
import { createSocksServer } from './socks-server.ts';

let echo: Server;
let socks: Server;
let client: Socket;
let asked: string[];

beforeEach(async () => {
  asked = [];
  echo = createServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket));
  await once(echo.listen(0, '127.0.0.1'), 'listening');
  socks = createSocksServer({
    port: 0,
    connect(host, port) {
      asked.push(`${host}:${port}`);
      const to = port === 1 ? 1 : (echo.address() as AddressInfo).port;
      return dialFirst(['127.0.0.1'], to);
    },
    onError: (error) => expect(error).toBe(undefined),
  });
  await once(socks, 'listening');
  client = connect((socks.address() as AddressInfo).port, '127.0.0.1');
});
afterEach(() => {
  client.destroy();
  socks.close();
  echo.close();
});

async function say(bytes: Buffer | readonly number[]): Promise<Buffer> {
  client.write(Buffer.from(bytes));
  return ((await once(client, 'data')) as [Buffer])[0];
}

const GREETING = [5, 2, 0, 2];
const toName = (name: string, port: number, command = 1) =>
  Buffer.concat([
    Buffer.from([5, command, 0, 3, name.length]),
    Buffer.from(name),
    Buffer.from([port >> 8, port & 255]),
  ]);

test('the SOCKS server connects to a host name, and relays data both ways', async () => {
  for (const byte of GREETING.slice(0, -1)) client.write(Buffer.from([byte]));
  expect([...(await say(GREETING.slice(-1)))]).toEqual([5, 0]);
  expect((await say(toName('pg-0.pg', 5432)))[1]).toBe(0);
  expect(asked).toEqual(['pg-0.pg:5432']);
  expect(String(await say(Buffer.from('hello')))).toBe('hello');
  client.end();
  await once(client, 'close');
});

test.each([
  ['an address', Buffer.from([5, 1, 0, 1, 10, 96, 0, 1, 1, 187]), 0],
  ['what refuses', toName('web', 1), 5],
  ['another command', toName('web', 80, 2), 7],
  ['IPv6', Buffer.concat([Buffer.from([5, 1, 0, 4]), Buffer.alloc(18)]), 8],
])('a request gets the expected SOCKS reply code: %s', async (_what, request, code) => {
  await say(GREETING);
  expect((await say(request))[1]).toBe(code);
});

test('a client that does not speak SOCKS is disconnected', async () => {
  client.write('GET / HTTP/1.1\r\n\r\n');
  await once(client, 'close');
  expect(asked).toEqual([]);
});
