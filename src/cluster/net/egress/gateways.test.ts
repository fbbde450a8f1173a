// Both gateways with real sockets on loopback as "outside", and the kernel's part simulated by the
// test.
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { EventEmitter, once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { afterEach, describe, expect, test } from 'vitest';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { dialFirst } from '../transport/dial.ts';
import { datagramOf, isSyn, ICMP_UNREACHABLE_CODES } from './packet.ts';
import type { AccessDecision, EgressDecision } from './plan/access.ts';
import { createTcpGateway } from './tcp-gateway.ts';
import { datagram, TEST_ENDPOINTS, synPacket, expectPacket } from './testing/packet-builder.ts';
import { createUdpGateway } from './udp-gateway.ts';

const LOOPBACK: AccessDecision = { kind: 'connect', addresses: ['127.0.0.1'] };
const CLOSED: AccessDecision = { kind: 'refuse', because: 'closed' };
const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0)) close();
});

/** What goes back to the pod, and a way to wait for it. */
function recordingWire() {
  const sent: Buffer[] = [];
  let onSend = () => {};
  return {
    sent,
    send(...parts: readonly Buffer[]) {
      sent.push(Buffer.concat(parts));
      onSend();
    },
    async next(): Promise<Buffer> {
      if (sent.length === 0) await new Promise<void>((resolve) => (onSend = resolve));
      return sent.shift() ?? Buffer.alloc(0);
    },
  };
}

/** `once()` fails with a break, which is a way to close. */
const closed = (socket: Socket) => new Promise((resolve) => socket.once('close', resolve));

/** Type and code, for a packet of ICMP. */
const codeOf = (packet: Buffer) => (packet[9] === 1 ? [packet[20], packet[21]] : undefined);

describe('TCP', () => {
  async function start(decision = LOOPBACK) {
    const outside: Socket[] = [];
    const server = createServer((socket) => outside.push(socket.on('error', () => {})));
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    closers.push(
      () => server.close(),
      () => outside.forEach((socket) => socket.destroy()),
    );
    const port = (server.address() as AddressInfo).port;
    const wire = recordingWire();
    const clock = new ManualClock();
    const state: { decision: EgressDecision; dialled: number } = { decision, dialled: 0 };
    const gateway = createTcpGateway({
      wire,
      clock,
      decide: () => state.decision,
      connect(addresses, wanted) {
        state.dialled++;
        return dialFirst(addresses, wanted);
      },
      lead: ({ address, port: wanted }) => dialFirst([address], wanted),
      listen: () => Promise.resolve(),
    });
    closers.push(() => void gateway.retire());
    return { gateway, wire, clock, server, outside, port, state };
  }

  /** A connection that the kernel would hand over for the first packet with these ends. */
  async function accepted(source: string, port: number) {
    const server = createServer({ allowHalfOpen: true, pauseOnConnect: true });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const pod = connect((server.address() as AddressInfo).port, '127.0.0.1');
    const [[socket]] = (await Promise.all([once(server, 'connection'), once(pod, 'connect')])) as [
      [Socket],
      unknown,
    ];
    server.close();
    closers.push(() => pod.destroy());
    const ends = { remoteAddress: source, remotePort: TEST_ENDPOINTS.sourcePort, localPort: port };
    for (const [name, value] of Object.entries({
      ...ends,
      localAddress: TEST_ENDPOINTS.destination,
    })) {
      Object.defineProperty(socket, name, { value });
    }
    return { pod: pod.on('error', () => {}), socket };
  }

  test("a pod's connection is accepted only after the gateway has connected to the destination", async () => {
    const { gateway, wire, port, outside, state } = await start();
    const first = expectPacket(synPacket({ destinationPort: port }));
    gateway.onFirst(first);
    gateway.onFirst(first); // asked again before there was an answer
    expect(isSyn(expectPacket(await wire.next()))).toBe(true);
    gateway.onFirst(first); // what we gave back was lost
    expect(isSyn(expectPacket(await wire.next()))).toBe(true);
    const { pod, socket } = await accepted(TEST_ENDPOINTS.source, port);
    gateway.accept(socket);
    pod.write('hello');
    const [said] = (await once(outside[0] as Socket, 'data')) as [Buffer];
    expect([said.toString(), state.dialled, gateway.size]).toEqual(['hello', 1, 1]);
    outside[0]?.end('bye');
    expect(String((await once(pod, 'data'))[0])).toBe('bye');
    pod.end();
    await expect.poll(() => gateway.size).toBe(0);
  });

  test('a refused connection gives the pod a reset, and a forbidden one an ICMP error', async () => {
    const { gateway, wire, port, server, state } = await start();
    await new Promise((resolve) => server.close(resolve));
    gateway.onFirst(expectPacket(synPacket({ destinationPort: port })));
    expect((await wire.next())[33]).toBe(0x14);
    state.decision = CLOSED;
    gateway.onFirst(expectPacket(synPacket()));
    expect(codeOf(await wire.next())).toEqual([3, ICMP_UNREACHABLE_CODES.prohibited]);
    expect(gateway.size).toBe(0);
  });

  test('an outbound connection that the pod never completes is closed, and so is a connection without a prior SYN', async () => {
    const { gateway, wire, clock, port, outside } = await start();
    gateway.onFirst(expectPacket(synPacket({ destinationPort: port })));
    await wire.next();
    const ended = once(outside[0] as Socket, 'close');
    outside[0]?.resume();
    clock.advance(10_000);
    await ended;
    expect(gateway.size).toBe(0);
    const { pod, socket } = await accepted('10.244.0.99', port);
    gateway.accept(socket);
    await closed(pod);
  });

  test('an open connection is closed when its destination becomes forbidden', async () => {
    const { gateway, wire, port, state } = await start();
    gateway.onFirst(expectPacket(synPacket({ destinationPort: port })));
    await wire.next();
    const { pod, socket } = await accepted(TEST_ENDPOINTS.source, port);
    gateway.accept(socket);
    gateway.review();
    expect(gateway.size).toBe(1);
    state.decision = CLOSED;
    gateway.review();
    await closed(pod);
    await expect.poll(() => gateway.size).toBe(0);
  });
});

describe('UDP', () => {
  async function socketOnLoopback(): Promise<{ socket: UdpSocket; port: number }> {
    const socket = createSocket('udp4');
    socket.bind(0, '127.0.0.1');
    await once(socket, 'listening');
    closers.push(() => socket.close());
    return { socket, port: socket.address().port };
  }

  function start(makeSocket = () => createSocket('udp4')) {
    const wire = recordingWire();
    const clock = new ManualClock();
    const state = { decision: LOOPBACK };
    const decide = () => state.decision;
    const gateway = createUdpGateway({
      wire,
      clock,
      decide,
      createSocket: makeSocket,
    });
    closers.push(() => gateway.stop());
    return { wire, clock, state, gateway };
  }

  test('a pod receives datagrams only from the address that it has sent to', async () => {
    const { gateway, wire } = start();
    const friend = await socketOnLoopback();
    const stranger = await socketOnLoopback();
    gateway.onDatagram(expectPacket(datagram(Buffer.from('hi'), { destinationPort: friend.port })));
    const [message, from] = (await once(friend.socket, 'message')) as [Buffer, AddressInfo];
    expect(message.toString()).toBe('hi');
    stranger.socket.send('psst', from.port, from.address);
    friend.socket.send('hello', from.port, from.address);
    const answer = expectPacket(await wire.next());
    expect(datagramOf(answer).toString()).toBe('hello');
    expect(answer).toMatchObject({
      source: TEST_ENDPOINTS.destination, // as the pod knows it
      sourcePort: friend.port,
      destination: TEST_ENDPOINTS.source,
      destinationPort: TEST_ENDPOINTS.sourcePort,
    });
  });

  test('at most 4096 sockets are kept open, and idle ones are closed after two minutes', () => {
    let open = 0;
    const { gateway, clock } = start(() => {
      open++;
      const socket = Object.assign(new EventEmitter(), { send() {}, close: () => open-- });
      return socket as unknown as UdpSocket;
    });
    for (let sourcePort = 1; sourcePort <= 5000; sourcePort++) {
      gateway.onDatagram(expectPacket(datagram(Buffer.from('hi'), { sourcePort })));
    }
    expect([gateway.size, open]).toEqual([4096, 4096]);
    clock.advance(120_000);
    expect([gateway.size, open, clock.nextDueMs()]).toEqual([0, 0, undefined]);
  });

  test('a forbidden destination gives an ICMP error, also if it was allowed before', async () => {
    const { gateway, wire, state } = start();
    const { port } = await socketOnLoopback();
    gateway.onDatagram(expectPacket(datagram(Buffer.from('hi'), { destinationPort: port })));
    state.decision = CLOSED;
    gateway.review();
    expect(gateway.size).toBe(0);
    gateway.onDatagram(expectPacket(datagram(Buffer.from('hi'))));
    expect(codeOf(await wire.next())).toEqual([3, ICMP_UNREACHABLE_CODES.prohibited]);
  });
});
