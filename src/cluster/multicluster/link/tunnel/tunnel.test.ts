// Two tunnels on the loopback, of which only one can be reached; a server of the test is the pod.
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { PassThrough, type Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock, type Clock } from '../../../../core/base/clock.ts';
import { ManualClock } from '../../../../core/base/manual-clock.ts';
import { issuePeer, makeAuthority } from '../../../../core/pki/certificate-authority.ts';
import { machineSockets } from '../../../net/services/listener-sockets.ts';
import { pipeBothWays, type Flow } from '../../../net/transport/flow.ts';
import type { TunnelOptions } from '../link-transport.ts';
import { connectStream } from './pod-flows.ts';
import { LinkTunnel } from './tunnel.ts';

const HOST = '127.0.0.1';
const authority = makeAuthority(0, 'link');
const keysOf = (name: string, ca = authority) => issuePeer(ca, { names: [name], nowMs: 0 });
const readToEnd = async (stream: Duplex) => Buffer.concat(await stream.toArray()).toString();

async function startPod(onClient: (client: Socket) => void): Promise<Flow> {
  const server = createServer({ allowHalfOpen: true }, (client) =>
    onClient(client.on('error', () => {})),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, HOST), 'listening');
  const { port } = server.address() as AddressInfo;
  return { protocol: 'tcp', source: '10.244.0.2', address: HOST, port };
}

function startEnd(
  [name, peerName]: [string, string],
  way: Partial<TunnelOptions['settings']>,
  { clock = systemClock, ...more }: Partial<TunnelOptions> & { clock?: Clock } = {},
) {
  const end = { news: name, heard: [] as unknown[], dialled: [] as Socket[] };
  const dial = async (host: string, port: number) => {
    end.dialled.push(await connectStream(host, port));
    return end.dialled.at(-1) as Socket;
  };
  const tunnel = new LinkTunnel(
    {
      settings: { ...keysOf(name), ca: authority.certificate, peerName, number: 1, ...way },
      last: undefined,
      api: { host: HOST, port: 1 },
      news: () => end.news,
      onNews: (news) => end.heard.push(news),
      onState: () => {},
      admit: () => 'admitted',
      ...more,
    },
    { clock, carriesPods: true, dial, listen: machineSockets.listen },
  );
  onTestFinished(() => tunnel.close());
  return Object.assign(end, { tunnel });
}

async function startListener(more: Partial<TunnelOptions> = {}) {
  const far = startEnd(['far', 'near'], { listen: { host: HOST, port: 0 } }, more);
  await expect.poll(() => far.tunnel.state.isListening).toBe(true);
  return { far, dial: { host: HOST, port: far.tunnel.state.port ?? 0 } };
}

async function startPair(more: Partial<TunnelOptions> = {}) {
  const { far, dial } = await startListener(more);
  const near = startEnd(['near', 'far'], { dial });
  const areUp = () => far.tunnel.state.isUp && near.tunnel.state.isUp;
  await expect.poll(areUp).toBe(true);
  return { far, near, areUp };
}

test('connections and state updates go both ways over one port, also after a reconnect', async () => {
  const pod = await startPod((client) => client.pipe(client));
  const { far, near, areUp } = await startPair();
  const echoes = () =>
    Promise.all(
      [near, far].map(async ({ tunnel }) => readToEnd((await tunnel.open(pod)).end('hi'))),
    );
  expect(await echoes()).toEqual(['hi', 'hi']);
  expect([near.heard.at(-1), far.heard.at(-1)]).toEqual(['far', 'near']);

  far.news = 'said while it was away';
  for (const socket of near.dialled) socket.destroy();
  await expect.poll(() => near.heard.at(-1)).toBe(far.news);
  await expect.poll(() => near.dialled.length >= 4 && areUp()).toBe(true);
  expect(await echoes()).toEqual(['hi', 'hi']);
});

test.each([
  ['no certificate', {}],
  ['that of another link', keysOf('near', makeAuthority(0, 'link'))],
  ["the listener's own", keysOf('far')],
])('a client with %s is refused', async (_what, stranger) => {
  const { dial } = await startListener();
  const askAs = ({ certificate: cert, key }: { certificate?: string; key?: string }) => {
    const peer = { ca: authority.certificate, servername: 'far', cert, key };
    const socket = connectTls({ ...dial, ...peer, ALPNProtocols: ['ordinal-link-1-asks'] });
    const session = connectHttp2('https://far', { createConnection: () => socket });
    onTestFinished(() => session.destroy());
    const news = session.on('error', () => {}).request({ ':method': 'POST', ':path': '/news' });
    return new Promise((resolve) => {
      news.on('error', () => {}).on('close', () => resolve('refused'));
      news.once('data', (line) => resolve(String(line)));
    });
  };
  expect(await askAs(stranger)).toBe('refused');
  expect(await askAs(keysOf('near'))).toContain('"news":"far"');
});

test('the dialling side refuses a server with a certificate of another CA, and reports it', async () => {
  const { dial } = await startListener();
  const ca = makeAuthority(0, 'link').certificate;
  const near = startEnd(['near', 'far'], { dial, ca });
  await expect.poll(() => near.tunnel.state.message).toMatch(/is unreachable: .*certificate/);
  expect(near.heard).toEqual([]);
});

test('a connection that is not admitted reaches no pod, and fails with EHOSTUNREACH or ETIMEDOUT', async () => {
  let clients = 0;
  const pod = await startPod(() => clients++);
  const admit = ({ source }: Flow) => (source === pod.source ? 'unknown' : 'stopped');
  const { near } = await startPair({ admit });
  await expect(near.tunnel.open(pod)).rejects.toMatchObject({ code: 'EHOSTUNREACH' });
  const other = { ...pod, source: '10.244.0.3' };
  await expect(near.tunnel.open(other)).rejects.toMatchObject({ code: 'ETIMEDOUT' });
  expect(clients).toBe(0);
});

test('a broken connection arrives as a reset, not as a clean end', async () => {
  const clients: Socket[] = [];
  const pod = await startPod((client) => clients.push(client));
  const { near } = await startPair();
  const stream = await near.tunnel.open(pod);
  await expect.poll(() => clients.length).toBe(1);
  clients[0]?.resetAndDestroy();
  expect(await once(stream.resume(), 'error')).toMatchObject([{ code: 'ERR_HTTP2_STREAM_ERROR' }]);

  await near.tunnel.open(pod);
  await expect.poll(() => clients.length).toBe(2);
  const ending = readToEnd(clients[1] as Socket);
  near.tunnel.close();
  await expect(ending).rejects.toMatchObject({ code: 'ECONNRESET' });
});

test('resetting 1,500 connections does not trip the HTTP/2 reset limit, and another connection continues', async () => {
  let broken = 0;
  const pod = await startPod((client) => client.on('error', () => broken++).pipe(client));
  const { near } = await startPair();
  const lasting = await near.tunnel.open(pod);
  const breakOff = async () => {
    const local = new PassThrough();
    const stream = await near.tunnel.open(pod);
    // The pod does not see the reset of a connection that it has not accepted yet.
    stream.write('hello');
    await once(stream, 'data');
    pipeBothWays(local, stream);
    local.destroy(new Error('reset'));
  };
  for (let round = 0; round < 30; round++) await Promise.all(Array.from({ length: 50 }, breakOff));
  await expect.poll(() => broken).toBe(1500);
  expect(await readToEnd(lasting.end('still here'))).toBe('still here');
});

test('a linked cluster that stops responding is marked as down', async () => {
  const { dial } = await startListener();
  const ways: [Socket, Socket][] = [];
  const { port } = await startPod((client) => {
    void connectStream(dial.host, dial.port).then((far) => {
      ways.push([client, far]);
      client.pipe(far).pipe(client);
    });
  });
  onTestFinished(() => ways.flat().forEach((socket) => socket.destroy()));
  const clock = new ManualClock();
  const near = startEnd(['near', 'far'], { dial: { host: HOST, port } }, { clock });
  const isUpAfter = (ms: number) => () => {
    clock.advance(ms);
    return near.tunnel.state.isUp;
  };
  await expect.poll(isUpAfter(0)).toBe(true);
  for (const socket of ways.flat()) socket.unpipe();
  await expect.poll(isUpAfter(2000)).toBe(false);
});
