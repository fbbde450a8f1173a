import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { agentCalls } from './agent-calls.ts';
import { driver } from './drivers/http.ts';

test('a failed HTTP read reports the response, with a long bearer token fully redacted', async () => {
  const server = createServer(({ headers }, response) => {
    response.writeHead(404).end(`nothing for ${headers.authorization}`);
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const headers = { Authorization: `Bearer ${'t'.repeat(900)}` };
  const http = { write: { request: 'PUT /$ID' }, read: { request: 'GET /itemz' }, headers };
  const reads = await agentCalls(driver).read({
    members: [{ member: 'db-0', host: '127.0.0.1', port }],
    access: { login: { user: '' }, tls: null, http },
  });
  expect(reads).toMatchObject([
    { ids: [], answer: 'GET /itemz got HTTP 404: nothing for Bearer ***' },
  ]);
});
