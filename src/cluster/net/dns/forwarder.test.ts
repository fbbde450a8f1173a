// Names that are not ours, with resolvers on loopback in the place of the machine's.
import { createSocket, type Socket } from 'node:dgram';
import { Resolver as Client } from 'node:dns/promises';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { decode, encode, type Answer } from 'dns-packet';
import { afterEach, describe, expect, test } from 'vitest';
import { monotonicMs, systemClock } from '../../../core/base/clock.ts';
import { silentLogger } from '../../../core/base/logger.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { systemRandom } from '../../../core/base/random.ts';
import { readQuery, type Query } from './answer.ts';
import { createForwarder, type Forwarder, type Resolver } from './forwarder.ts';
import { hostsFileRecords } from './machine-names.ts';
import { withHostsFile } from './machine-resolver.ts';
import type { DnsRecord } from './plan/record.ts';
import { resolveQuery } from './resolve.ts';
import { createDnsServer } from './server.ts';
import { readMessages, withLengthPrefix } from './tcp-messages.ts';
import { Zone } from './zone.ts';

const stops: (() => unknown)[] = [];
afterEach(async () => {
  for (const stop of stops.splice(0)) await stop();
});

const REFUSED = 5;
const TRUNCATED = 1 << 9;

/** What a resolver says to a question: addresses, a code, or nothing at all. */
type Reply = (name: string, type: string) => readonly string[] | number | undefined;

/** Answers by TCP with all addresses, and by UDP with at most ten. */
async function startResolver(reply: Reply): Promise<Resolver & { readonly asked: string[] }> {
  const asked: string[] = [];
  const answer = (message: Buffer, max: number): Buffer | undefined => {
    const { id = 0, questions = [] } = decode(message);
    const { name = '', type = 'A' } = questions[0] ?? {};
    asked.push(`${type} ${name}`);
    const said = reply(name, type);
    if (said === undefined) return undefined;
    const all = typeof said === 'number' ? [] : said;
    const answers = all.map((data): Answer => ({ name, type: 'A', ttl: 60, data }));
    const flags = typeof said === 'number' ? said : all.length > max ? TRUNCATED : 0;
    return encode({ type: 'response', id, flags, questions, answers: answers.slice(0, max) });
  };
  const server = createServer((connection) => {
    connection.on('error', () => {});
    readMessages(connection, (message) => {
      const said = answer(message, Infinity);
      if (said) connection.write(withLengthPrefix(said));
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const socket = createSocket('udp4');
  socket.on('message', (message, remote) => {
    const said = answer(message, 10);
    if (said) socket.send(said, remote.port, remote.address);
  });
  socket.bind(port, '127.0.0.1');
  await once(socket, 'listening');
  stops.push(
    () => server.close(),
    () => socket.close(),
  );
  return { address: '127.0.0.1', port, asked };
}

/** A DNS server that asks `resolvers`, and a client of it. */
async function startServer(resolvers: readonly Resolver[], own: readonly DnsRecord[] = []) {
  const zone = new Zone('cluster.local');
  zone.replace('default/own', own);
  const state = { resolvers, hosts: '' };
  const forwarder = createForwarder({
    socket: createSocket('udp4'),
    resolvers: () => state.resolvers,
    connect: async ({ address, port }) => {
      const socket = connect(port, address);
      await once(socket, 'connect');
      return socket;
    },
    clock: systemClock,
    random: systemRandom,
  });
  const hosts = () => {
    const files = new Zone('hosts.invalid');
    files.replace(
      '',
      hostsFileRecords(state.hosts, { hostAddress: '10.0.0.9', domain: zone.name }),
    );
    return files;
  };
  const server = createDnsServer({
    zone,
    listeners: [{ address: '127.0.0.1', port: 0 }],
    forwarder: withHostsFile(forwarder, hosts),
    clock: systemClock,
    logger: silentLogger,
  });
  await server.start();
  stops.push(() => server.stop());
  const client = new Client({ timeout: 20_000, tries: 1 });
  client.setServers([`127.0.0.1:${server.ports[0]}`]);
  return { client, state };
}

describe('names outside the cluster', () => {
  test('are forwarded to the current resolvers of the machine', async () => {
    const home = await startResolver(() => ['192.0.2.1']);
    const work = await startResolver(() => ['192.0.2.2']);
    const { client, state } = await startServer([home]);
    expect(await client.resolve4('web.test')).toEqual(['192.0.2.1']);
    state.resolvers = [work];
    // On Node.js 20.19, the first client would answer from its own cache.
    const other = new Client();
    other.setServers(client.getServers());
    expect(await other.resolve4('web.test')).toEqual(['192.0.2.2']);
  });

  test('the next resolver is asked only if the previous one gives no answer', async () => {
    const first = await startResolver((name) => (name === 'hers.test' ? REFUSED : ['192.0.2.1']));
    const second = await startResolver(() => ['192.0.2.2']);
    const { client } = await startServer([first, second]);
    expect(await client.resolve4('hers.test')).toEqual(['192.0.2.2']);
    expect(await client.resolve4('his.test')).toEqual(['192.0.2.1']);
    expect(second.asked).toEqual(['A hers.test']);
  });

  test('are refused at once if all resolvers refuse them', async () => {
    const refusing = await startResolver(() => REFUSED);
    const { client } = await startServer([refusing, refusing]);
    await expect(client.resolve4('web.test')).rejects.toMatchObject({ code: 'EREFUSED' });
  });

  test('an answer that is too long for a datagram comes by TCP', async () => {
    const all = Array.from({ length: 100 }, (_, index) => `192.0.2.${index}`);
    const { client } = await startServer([await startResolver(() => all)]);
    expect(await client.resolve4('web.test')).toHaveLength(100);
  });

  test('a resolver that ignores AAAA queries does not delay the answer', async () => {
    const resolver = await startResolver((_, type) => (type === 'A' ? ['192.0.2.1'] : undefined));
    const { client } = await startServer([resolver]);
    const both = [client.resolve4('web.test'), client.resolve6('web.test')];
    // Who had waited for the resolver to the end would have got SERVFAIL.
    expect(await Promise.allSettled(both)).toMatchObject([
      { value: ['192.0.2.1'] },
      { reason: { code: 'ENODATA' } },
    ]);
  });

  test('a CNAME in the cluster zone is resolved to the address of its target', async () => {
    const resolver = await startResolver((name) => (name === 'web.test' ? ['192.0.2.1'] : 3));
    const name = (label: string) => `${label}.default.svc.cluster.local`;
    const { client } = await startServer(
      [resolver],
      [
        { name: name('outside'), type: 'CNAME', target: 'web.test' },
        { name: name('inside'), type: 'CNAME', target: name('outside') },
        { name: name('nowhere'), type: 'CNAME', target: 'nowhere.test' },
        { name: name('circle'), type: 'CNAME', target: name('circle') },
      ],
    );
    expect(await client.resolve4(name('outside'))).toEqual(['192.0.2.1']);
    expect(await client.resolve4(name('inside'))).toEqual(['192.0.2.1']);
    expect(await client.resolveCname(name('outside'))).toEqual(['web.test']);
    await expect(client.resolve4(name('nowhere'))).rejects.toMatchObject({ code: 'ENOTFOUND' });
    expect(await client.resolve4(name('circle'))).toEqual([]);
  });

  test("the machine's hosts file takes precedence, and its loopback entries resolve to the machine's address", async () => {
    const resolver = await startResolver(() => 3);
    const { client, state } = await startServer([resolver]);
    state.hosts = [
      '127.0.0.1 localhost app.test # mine',
      '192.0.2.5\tnas.test NAS',
      'fd00::5 six.test',
      '127.0.0.1 web.default.svc.cluster.local',
    ].join('\n');
    expect(await client.resolve4('app.test')).toEqual(['10.0.0.9']);
    expect(await client.resolve4('nas')).toEqual(['192.0.2.5']);
    await expect(client.resolve6('nas')).rejects.toMatchObject({ code: 'ENODATA' });
    expect(await client.resolve6('six.test')).toEqual(['fd00::5']);
    for (const name of ['localhost', 'web.default.svc.cluster.local']) {
      await expect(client.resolve4(name)).rejects.toMatchObject({ code: 'ENOTFOUND' });
    }
  });
});

test('after a resolver has timed out, the other resolvers are asked first', async () => {
  const sent: number[] = [];
  const socket = createSocket('udp4');
  const send = (message: Buffer, port: number) => {
    sent.push(port);
    if (port === 2)
      setImmediate(() => socket.emit('message', message, { address: '192.0.2.1', port }));
  };
  Object.assign(socket, { send: send as unknown as Socket['send'] });
  const clock = new ManualClock();
  const resolvers = [1, 2].map((port) => ({ address: '192.0.2.1', port }));
  const forwarder = createForwarder({
    socket,
    resolvers: () => resolvers,
    clock,
    random: systemRandom,
  });
  const question = encode({ type: 'query', id: 5, questions: [{ name: 'web.test', type: 'A' }] });
  const first = forwarder.forward(question);
  clock.advance(1500);
  expect((await first)?.readUInt16BE(0)).toBe(5);
  await forwarder.forward(question);
  expect(sent).toEqual([1, 2, 2]);
  clock.advance(60_000);
  const later = forwarder.forward(question);
  expect(sent).toEqual([1, 2, 2, 1]);
  forwarder.stop();
  expect(await later).toBeUndefined();
});

test.each([
  ['just before', -200, 'NOERROR', 1000],
  ['meanwhile', 200, 'NOERROR', 1000],
  ['only by the next resolver', 1600, 'NOERROR', 2000],
  ['long ago', -5000, 'SERVFAIL', 6000],
])(
  'an AAAA query that the resolver ignores gets NOERROR or SERVFAIL, depending on when another was answered: %s',
  async (_, otherMs, rcode, afterMs) => {
    const clock = new ManualClock();
    const askedMs = monotonicMs(clock);
    const forwarder: Forwarder = {
      forward: () => new Promise((end) => clock.schedule(6000, () => end(undefined))),
      get answeredMs() {
        return monotonicMs(clock) >= askedMs + otherMs ? askedMs + otherMs : -Infinity;
      },
      stop: () => {},
    };
    const message = encode({
      type: 'query',
      id: 5,
      questions: [{ name: 'web.test', type: 'AAAA' }],
    });
    const options = { zone: new Zone('cluster.local'), forwarder, clock };
    let answer: Buffer | undefined;
    void resolveQuery(options, readQuery(message) as Query, { message, transport: 'udp' }).then(
      (bytes) => (answer = bytes),
    );
    for (let step = 0; step < 100 && answer === undefined; step++) {
      clock.advance(100);
      await new Promise(setImmediate);
    }
    expect(monotonicMs(clock) - askedMs).toBe(afterMs);
    expect(decode(answer as Buffer)).toMatchObject({ rcode, answers: [] });
  },
);
