// Real clients and servers on the loopback, with the proxy between them.
import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import {
  createServer,
  request,
  type IncomingMessage,
  type RequestListener,
  type RequestOptions,
} from 'node:http';
import { connect, createServer as createHttp2Server, type ServerHttp2Stream } from 'node:http2';
import {
  type AddressInfo,
  type Server,
  connect as connectTcp,
  createServer as createTcpServer,
} from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { ManualClock } from '../../../../core/base/manual-clock.ts';
import {
  issueServer,
  keyText,
  makeAuthority,
  readAuthority,
} from '../../../../core/pki/certificate-authority.ts';
import {
  alternativeNames,
  buildCertificate,
  encodeNames,
  subjectName,
} from '../../../../core/pki/certificate-builder.ts';
import { machineSockets } from '../../services/listener-sockets.ts';
import { NO_FILTERS, type ProxyRule, type Scheme, type PortRoutes } from '../plan/routes.ts';
import { createHttpProxy } from './http-proxy.ts';

const ca = makeAuthority(0, 'test');
const issue = (names: readonly string[]) => issueServer(ca, { names, nowMs: 0, subject: 'ours' });

/** Ours have elliptic keys. */
function withRsaKey(name: string) {
  const pair = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const content = {
    issuer: readAuthority(ca.certificate).subject,
    subject: subjectName('theirs'),
    publicKey: pair.publicKey.export({ type: 'spki', format: 'der' }),
    notBeforeMs: 0,
    notAfterMs: Date.UTC(2100, 0),
    extensions: [alternativeNames(encodeNames([name], []))],
  };
  const certificate = buildCertificate(content, createPrivateKey(ca.key));
  return { certificate, key: keyText(pair.privateKey) };
}

const address = '127.0.0.1';

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, address), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

interface Setting extends Partial<ProxyRule> {
  readonly scheme?: Scheme;
  readonly certificates?: PortRoutes['certificates'];
}

/** A listener that forwards to these ports. */
async function proxyTo(
  ports: number[],
  { scheme = 'http', certificates = [], ...more }: Setting = {},
) {
  const clock = new ManualClock();
  const front = createHttpProxy({ ...machineSockets, issue, clock, resolve: async () => address });
  const opened = await front.open({ address, port: 0, scheme });
  onTestFinished(() => (opened.close(), front.stop()));
  const to = {
    name: 'shop/web:80',
    protocol: 'http' as const,
    targets: ports.map((port) => ({ address, port })),
  };
  const rule: ProxyRule = {
    source: 'Ingress shop/web',
    hostname: '',
    match: { pathType: 'prefix', path: '/' },
    changes: NO_FILTERS,
    backends: [{ weight: 1, changes: NO_FILTERS, to }],
    ...more,
  };
  opened.serve({ site: { rules: [rule], certificates }, ports: {} });
  return { port: opened.port, clock };
}

const proxyFor = async (listener: RequestListener, setting?: Setting) =>
  await proxyTo([await portOf(createServer(listener))], setting);

function send(port: number, options: RequestOptions = {}) {
  const sent = request({ host: address, port, agent: false, ...options });
  return { sent, reply: once(sent, 'response').then(([reply]) => reply as IncomingMessage) };
}

async function ask(port: number, options?: RequestOptions, body?: string) {
  const { sent, reply: coming } = send(port, options);
  sent.end(body);
  const reply = await coming;
  return { status: reply.statusCode, headers: reply.headers, text: await text(reply) };
}

function session(url: string) {
  const client = connect(url, { ca: ca.certificate });
  onTestFinished(() => client.destroy());
  return client;
}

const echo: RequestListener = (asked, answer) => asked.pipe(answer);

test("a pod receives the request with X-Forwarded headers, and with the changes that the route's filters make", async () => {
  const changes = {
    request: [{ set: [{ name: 'X-Set', value: '1' }], remove: ['X-Secret'] }],
    response: [{ add: [{ name: 'Set-Cookie', value: 'b=2' }] }],
    rewrite: { path: { replacePrefixMatch: '/v2' } },
  };
  const { port } = await proxyFor(
    ({ url, headers }, answer) => {
      answer.setHeader('set-cookie', 'a=1').end(JSON.stringify({ url, ...headers }));
    },
    { changes },
  );
  const headers = { host: 'Web.test:80', 'x-secret': 's', connection: 'x-hop', 'x-hop': '1' };
  const reply = await ask(port, { path: '/a/../b?c=%20', headers });
  expect(reply.headers['set-cookie']).toEqual(['a=1', 'b=2']);
  expect(JSON.parse(reply.text)).toEqual({
    url: '/v2/b?c=%20',
    host: 'Web.test:80',
    connection: 'keep-alive',
    'x-set': '1',
    'x-real-ip': address,
    'x-forwarded-for': address,
    'x-forwarded-host': 'Web.test:80',
    'x-forwarded-proto': 'http',
    'x-forwarded-port': `${port}`,
  });
});

test('bodies stream both ways: the answer begins before the request has ended', async () => {
  const { sent, reply } = send((await proxyFor(echo)).port, { method: 'POST' });
  sent.write('first');
  const answer = await reply;
  expect(String((await once(answer, 'data'))[0])).toBe('first');
  sent.end(Buffer.alloc(8 << 20));
  expect((await text(answer)).length).toBe(8 << 20);
});

test('an h2c upgrade is declined, and the request body still reaches the pod', async () => {
  const headers = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': '' };
  const reply = await ask((await proxyFor(echo)).port, { method: 'POST', headers }, 'body');
  expect(reply).toMatchObject({ status: 200, text: 'body' });
});

test("a WebSocket connection is proxied, and so is the pod's refusal of an upgrade", async () => {
  const server = createServer();
  new WebSocketServer({ server, path: '/ws' }).on('connection', (peer) =>
    peer.on('message', (data) => peer.send(data)),
  );
  const { port } = await proxyTo([await portOf(server)]);
  const client = new WebSocket(`ws://${address}:${port}/ws`);
  await once(client, 'open');
  client.send('hello');
  expect(String((await once(client, 'message'))[0])).toBe('hello');
  await expect(once(new WebSocket(`ws://${address}:${port}/no`), 'open')).rejects.toThrow('400');
});

test.each(['http', 'https'] as const)(
  'an HTTP/2 request over %s reaches a pod that serves HTTP/1.1',
  async (scheme) => {
    const client = session(`${scheme}://${address}:${(await proxyFor(echo, { scheme })).port}`);
    expect(await text(client.request({ ':method': 'POST' }).end('body'))).toBe('body');
    expect(await text(client.request({ ':method': 'HEAD' }))).toBe('');
  },
);

async function callGrpc(onCall: (stream: ServerHttp2Stream) => void) {
  const { port } = await proxyTo([await portOf(createHttp2Server().on('stream', onCall))]);
  return session(`http://${address}:${port}`).request({
    ':method': 'POST',
    'content-type': 'application/grpc',
  });
}

test('the trailers of a gRPC response reach the client', async () => {
  const call = await callGrpc((stream) => {
    stream.respond({}, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' })).pipe(stream);
  });
  const [[trailers], body] = await Promise.all([once(call, 'trailers'), text(call.end('message'))]);
  expect([body, trailers['grpc-status']]).toEqual(['message', '0']);
});

test('a failed gRPC request is answered with a headers-only response', async () => {
  const call = await callGrpc((stream) =>
    stream.respond({ 'grpc-status': '5' }, { endStream: true }),
  );
  const [headers, flags] = await once(call.end(), 'response');
  expect([headers['grpc-status'], flags & 1]).toEqual(['5', 1]);
});

test('a host with a TLS Secret is served that certificate, and other hosts get a certificate from the cluster CA', async () => {
  const certificates = [{ hostname: '*.shop.test', ...withRsaKey('a.shop.test') }];
  const { port } = await proxyFor(echo, { scheme: 'https', certificates });
  const shownTo = async (servername: string) => {
    const socket = connectTls({ host: address, port, servername, ca: ca.certificate });
    await once(socket, 'secureConnect');
    const { subject } = socket.getPeerCertificate();
    socket.destroy();
    return subject.CN;
  };
  expect([await shownTo('a.shop.test'), await shownTo('web.localhost')]).toEqual([
    'theirs',
    'ours',
  ]);
});

test('if a pod refuses the connection, the request is sent to the next pod with its body', async () => {
  // Nobody listens at port 1.
  const { port } = await proxyTo([1, await portOf(createServer(echo))]);
  expect((await ask(port, { method: 'PUT' }, 'body')).text).toBe('body');
  expect(await ask((await proxyTo([1])).port)).toMatchObject({
    status: 502,
    text: expect.stringContaining('shop/web:80'),
  });
  expect((await ask((await proxyTo([])).port)).status).toBe(503);
});

test('a request is retried on a new connection if the pod has closed the kept-alive one', async () => {
  const seen = new WeakSet();
  const { port } = await proxyFor(({ socket }, answer) => {
    if (seen.has(socket)) socket.destroy();
    else answer.end('fresh');
    seen.add(socket);
  });
  expect([(await ask(port)).text, (await ask(port)).text]).toEqual(['fresh', 'fresh']);
});

test('a backend that exceeds the timeout gives 504, and its connection is closed', async () => {
  const server = createServer();
  const { port, clock } = await proxyTo([await portOf(server)], { timeoutMs: 500 });
  const reply = ask(port);
  const [, answer] = await once(server, 'request');
  const closed = once(answer, 'close');
  clock.advance(500);
  expect((await reply).status).toBe(504);
  await closed;
});

test('an aborted response is aborted at the client, and a client disconnect is passed on to the pod', async () => {
  const server = createServer((_asked, answer) => answer.write('half'));
  const { port } = await proxyTo([await portOf(server)]);
  const begin = async () => {
    const { sent, reply } = send(port);
    const [[, answer], got] = await Promise.all([once(server, 'request'), (sent.end(), reply)]);
    return { answer, got };
  };
  const broken = await begin();
  broken.answer.destroy();
  await expect(text(broken.got)).rejects.toThrow('aborted');
  const left = await begin();
  left.got.destroy();
  await once(left.answer, 'close');
});

test('an unknown host gets a 404 page that lists the served hosts, with HTML escaped', async () => {
  const { port } = await proxyFor(echo, { hostname: 'web.localhost' });
  const page = await ask(port, { path: '/<b>', headers: { accept: 'text/html' } });
  expect(page.status).toBe(404);
  expect(page.text).toContain(`<a href="http://web.localhost:${port}/">`);
  expect(page.text).not.toContain('<b>');
  expect((await ask(port)).text).toContain(`http://web.localhost:${port}/  (Ingress shop/web)`);
});

test.each(['Content-Length: 2', 'X-Length: unknown'])(
  'response headers are forwarded byte for byte when they follow the header %s',
  async (first) => {
    const headers = [
      'content-disposition: attachment; filename="日本 é.pdf"',
      'www-authenticate: Negotiate',
      'www-authenticate: Basic realm="x"',
    ];
    const reply = [
      'HTTP/1.1 401 Unauthorized',
      first,
      ...headers,
      'Connection: close',
      '',
      'ok',
    ].join('\r\n');
    const backend = createTcpServer((socket) => socket.once('data', () => socket.end(reply)));
    const { port } = await proxyTo([await portOf(backend)]);
    const client = connectTcp(port, address);
    client.write('GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');
    expect((await text(client)).split('\r\n')).toEqual(expect.arrayContaining(headers));
  },
);

test('the 404 page lists the served hosts only if the request is for a local host name', async () => {
  const { port } = await proxyFor(echo, { hostname: 'shop.localhost' });
  const answerFor = async (host: string) => (await ask(port, { headers: { host } })).text;
  expect(await answerFor('other.localhost')).toContain('shop.localhost');
  expect(await answerFor('example.com')).not.toContain('shop.localhost');
});
