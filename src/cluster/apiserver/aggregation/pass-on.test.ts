// Upgraded connections that are proxied to an extension API server.
import type { IncomingMessage } from 'node:http';
import { duplexPair } from 'node:stream';
import { expect, it } from 'vitest';
import type { HttpExchange } from '../wire/exchange.ts';
import { forwardResponse } from './pass-on.ts';

it('a connection reset by the aggregated server also ends the connection of the client', async () => {
  const [socket, callersEnd] = duplexPair();
  const [upstream] = duplexPair();
  const head = Buffer.alloc(0);
  const upgrade = { socket, head, release: () => {} };
  const exchange = { reply: {}, upgrade } as unknown as HttpExchange;
  const message = { statusCode: 101, headers: {}, rawHeaders: [] } as unknown as IncomingMessage;
  forwardResponse(exchange, { message, upgraded: { socket: upstream, head } });
  upstream.destroy(new Error('read ECONNRESET'));
  expect(String(Buffer.concat(await callersEnd.toArray()))).toMatch(/^HTTP\/1.1 101 /);
});
