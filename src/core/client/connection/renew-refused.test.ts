import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { WebSocketServer } from 'ws';
import { execInPod } from '../exec.ts';
import { openLog } from '../pod-streams.ts';
import type { HttpConnection } from './http-transport.ts';

const GOOD = 'Bearer token-1';
const api = createServer(({ headers }, response) =>
  response.writeHead(headers.authorization === GOOD ? 200 : 401).end(),
);
new WebSocketServer({
  server: api,
  verifyClient: ({ req }, answer) => answer(req.headers.authorization === GOOD, 401),
}).on('connection', (socket) => {
  socket.send(Buffer.from(`\x03${JSON.stringify({ status: 'Success' })}`));
  socket.close(1000);
});
beforeAll(() => new Promise<void>((resolve) => void api.listen(0, '127.0.0.1', resolve)));
afterAll(() => void api.close());

const target = { namespace: 'default', pod: 'web-0', container: 'c' };

test.each<[string, (connection: HttpConnection) => Promise<unknown>]>([
  ['exec', (connection) => execInPod(connection, { ...target, command: ['date'] })],
  ['a log', async (connection) => (await openLog(connection, { ...target, query: {} })).resume()],
])('%s renews a refused token once', async (_what, open) => {
  const server = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
  let count = 0;
  const token = () => Promise.resolve(`token-${count}`);
  const connection = { server, token, refused: () => ++count > 0 };
  await open(connection);
  count = 5;
  await expect(open(connection)).rejects.toThrow(/401|Unauthorized/);
  expect(count).toBe(6);
});
