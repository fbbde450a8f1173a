// Extension API servers that answer slowly, or go down during a request.
import { once } from 'node:events';
import { createServer as createHttpsServer } from 'node:https';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { beforeEach, expect, test } from 'vitest';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import {
  issueClient,
  issueServer,
  makeAuthority,
} from '../../../core/pki/certificate-authority.ts';
import { createMemoryStore } from '../../storage/memory-store.ts';
import type { ApiRequest } from '../api-request.ts';
import { parseRequestInfo } from '../request-info.ts';
import type { RemoteApi } from './remote-apis.ts';
import { createRemoteClient, type RemoteClient } from './remote-client.ts';
import { requestRemoteObject } from './request-remote-object.ts';

const authority = makeAuthority(Date.now(), 'ca');
const api: RemoteApi = {
  name: 'v1.ext.example.com',
  group: 'ext.example.com',
  version: 'v1',
  spec: {
    groupPriorityMinimum: 1,
    versionPriority: 1,
    insecureSkipTLSVerify: true,
    service: { namespace: 'n', name: 's' },
  },
  isAvailable: true,
};
const user = { name: 'u', uid: '', groups: [] };

let clock: ManualClock;
let client: RemoteClient;

beforeEach(() => {
  clock = new ManualClock();
  client = createRemoteClient({
    store: createMemoryStore(),
    dialNode: () => expect.fail('no nodes here'),
    clock,
    identity: issueClient(authority, { user: 'proxy', groups: [], nowMs: Date.now() }),
  });
  return () => client.close();
});

async function endpointOf(server: Server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return { host: '127.0.0.1', port, dial: async () => connect(port, '127.0.0.1') };
}

const call = (method: string) => ({
  method,
  uri: '/',
  user,
  headers: {},
  signal: new AbortController().signal,
});

test('a TLS handshake that the aggregated server never answers times out', async () => {
  const server = createServer();
  const endpoint = await endpointOf(server);
  const answer = client.send(api, endpoint, call('GET'));
  const [socket] = (await once(server, 'connection')) as [Socket];
  const closed = once(socket.resume(), 'close');
  clock.advance(10_000);
  await expect(answer).rejects.toThrow('TLS handshake timeout');
  await closed;
  server.close();
});

test('only idempotent requests are retried after a kept-alive connection was closed', async () => {
  const { certificate: cert, key } = issueServer(authority, { names: ['s'], nowMs: Date.now() });
  const asked: string[] = [];
  const server = createHttpsServer({ cert, key }, ({ method = '', socket }, reply) => {
    asked.push(method);
    // The second request of each connection finds it closed.
    if (Object.hasOwn(socket, 'isUsed')) socket.destroy();
    else reply.end();
    Object.assign(socket, { isUsed: true });
  });
  const endpoint = await endpointOf(server);
  const send = async (method: string) => {
    const { message } = await client.send(api, endpoint, call(method));
    await once(message.resume(), 'end');
  };
  await send('GET');
  await send('DELETE');
  expect(asked).toEqual(['GET', 'DELETE']);
  await send('GET');
  expect(asked.slice(2)).toEqual(['GET', 'GET']);
  server.closeAllConnections();
  server.close();
});

test("a controller's request to an aggregated server has a timeout", async () => {
  const silent: RemoteClient = {
    locate: () => ({ host: 'h', port: 1 }),
    send: (_api, _endpoint, { signal }) =>
      new Promise((_, reject) => signal.addEventListener('abort', () => reject(new Error('gone')))),
    close: () => {},
  };
  const line = { method: 'GET', path: '/apis/ext.example.com/v1/things' };
  const request: ApiRequest = {
    ...line,
    query: new URLSearchParams(),
    user,
    body: undefined,
    contentType: '',
    userAgent: '',
    signal: () => new AbortController().signal,
  };
  const info = parseRequestInfo(request) ?? expect.fail();
  const answer = requestRemoteObject(silent, api, { request, info, clock });
  clock.advance(60_000);
  await expect(answer).rejects.toMatchObject({
    code: 503,
    message: 'error trying to reach service: context deadline exceeded',
  });
});
