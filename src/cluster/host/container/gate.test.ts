import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { connect, createServer, type AddressInfo, type Server } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterEach, expect, test } from 'vitest';
import { createApiForwarder, type ApiForwarderOptions } from './gate.ts';

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});

async function listening(server: Server): Promise<number> {
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

const ready: ApiForwarderOptions = {
  apiPort: () => 1,
  kubeconfig: () => '    server: https://127.0.0.1:1\n',
};

async function ask(
  line: string,
  headers: Record<string, string>,
  options: Partial<ApiForwarderOptions> = {},
) {
  const port = await listening(createApiForwarder({ ...ready, ...options }));
  const [method, path] = line.split(' ');
  const asking = request({ host: '127.0.0.1', port, method, path, headers, agent: false }).end();
  const [response] = (await once(asking, 'response')) as [IncomingMessage];
  return [response.statusCode, await text(response)];
}

test.each([
  ['localhost:32768', 'https://localhost:32768\n'],
  ['[::1]:6443', 'https://[::1]:6443\n'],
  ['cluster:6443', 'https://cluster:6443\n    tls-server-name: kubernetes\n'],
  ['localhost', 'https://localhost:80\n'],
])('the served kubeconfig has the address %s that the request used', async (host, server) => {
  expect(await ask('POST /kubeconfig', { host })).toEqual([200, `    server: ${server}`]);
});

test.each([
  ['GET /readyz', {}, {}, 200],
  ['GET /readyz', {}, { apiPort: () => undefined }, 503],
  ['GET /api', {}, {}, 404],
  ['GET /kubeconfig', {}, {}, 405],
  ['POST /kubeconfig', { origin: 'http://page.test' }, {}, 403],
  ['POST /kubeconfig', {}, { kubeconfig: undefined }, 403],
  ['POST /kubeconfig', { host: 'a: {b}' }, {}, 400],
  ['POST /kubeconfig', { host: 'a:99999' }, {}, 400],
])(
  'the request %s with the headers %j and the options %o gets the status %d and no kubeconfig',
  async (line, headers, options, status) => {
    expect(await ask(line, headers, options)).toEqual([
      status,
      expect.not.stringContaining('server:'),
    ]);
  },
);

test('a TLS connection is forwarded to the API server unchanged', async () => {
  const apiPort = await listening(createServer((socket) => socket.pipe(socket)));
  const port = await listening(createApiForwarder({ ...ready, apiPort: () => apiPort }));
  expect(await text(connect(port, '127.0.0.1').end('\x16hello'))).toBe('\x16hello');
});
