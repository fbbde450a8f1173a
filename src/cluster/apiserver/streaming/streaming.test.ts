// exec, attach and port-forward as clients speak them, against a running server and fake processes.
import { once } from 'node:events';
import type { IncomingHttpHeaders } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { connect, createServer, type AddressInfo, type Server } from 'node:net';
import { PassThrough, type Duplex } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { notFound } from '../../../core/api/meta/status-error.ts';
import { pods } from '../../../core/api/resources.ts';
import type { ApiRequest, ApiResponse } from '../api-request.ts';
import { startTestHttpsServer, type TestHttpsServer } from '../testing/test-https-server.ts';
import { FLAG_FIN } from './spdy-frames.ts';
import { createHeaderCodec, encodeHeaderBlock } from './spdy-headers.ts';
import { fakeProcess, type FakeProcess } from './testing/fake-process.ts';
import { spdyClient } from './testing/spdy-client.ts';

let edge: TestHttpsServer;
let echo: Server;
let last: FakeProcess;
let log: PassThrough;

/** Its output is more than any buffer on the way holds. */
const CHATTY_BYTES = 4 * 1024 * 1024;

async function handler({ path, query }: ApiRequest): Promise<ApiResponse> {
  if (path.includes('/missing/')) throw notFound(pods, 'missing');
  if (path.endsWith('/portforward')) {
    return {
      kind: 'portforward',
      async dial(port) {
        const socket = connect(port, '127.0.0.1');
        await once(socket, 'connect');
        return socket;
      },
    };
  }
  if (path.includes('/unscheduled/'))
    return { kind: 'plain', code: 204, contentType: '', body: '' };
  if (path.endsWith('/log')) {
    log = new PassThrough();
    return { kind: 'stream', code: 200, contentType: 'text/plain', stream: log };
  }
  const asks = (name: string) => query.get(name) === 'true';
  const tty = asks('tty');
  return {
    kind: 'process',
    request: { stdin: asks('stdin'), stdout: asks('stdout'), stderr: asks('stderr'), tty },
    goesOn: !tty,
    async connect() {
      last = fakeProcess(tty);
      // Like a program that is done before its client is there.
      if (query.has('quick')) {
        last.stdout.write('quick');
        last.exit(0);
      }
      return last;
    },
  };
}

beforeAll(async () => {
  edge = await startTestHttpsServer(handler);
  echo = createServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket));
  echo.listen(0, '127.0.0.1');
  await once(echo, 'listening');
});
afterAll(async () => {
  await edge.server.stop();
  echo.close();
});

const echoPort = () => (echo.address() as AddressInfo).port;
const POD = '/api/v1/namespaces/ns/pods/p';
const authorization = () => `Bearer ${edge.certificates.adminToken}`;

interface Received {
  readonly socket: WebSocket;
  readonly messages: Buffer[];
  readonly closed: Promise<number>;
  /** The text of a channel so far. */
  readonly text: (channel: number) => string;
}

async function open(path: string, protocols: string[]): Promise<Received> {
  const socket = new WebSocket(`wss://127.0.0.1:${edge.port}${path}`, protocols, {
    ca: edge.certificates.ca,
    headers: { authorization: authorization() },
  });
  const messages: Buffer[] = [];
  socket.on('message', (data: Buffer) => messages.push(data));
  const closed = new Promise<number>((resolve) => socket.once('close', resolve));
  await once(socket, 'open');
  const text = (channel: number) =>
    Buffer.concat(
      messages.filter(([first]) => first === channel).map((data) => data.subarray(1)),
    ).toString();
  return { socket, messages, closed, text };
}

const send = (socket: WebSocket, channel: number, text: string) =>
  socket.send(Buffer.concat([Buffer.from([channel]), Buffer.from(text)]));

describe('logs over WebSocket', () => {
  it.each([
    ['binary.k8s.io', 'one'],
    ['base64.binary.k8s.io', 'b25l'],
  ])('API-720: streams the log with the subprotocol %s', async (protocol, message) => {
    const { socket, messages, closed } = await open(`${POD}/log?follow=true`, [protocol]);
    expect(socket.protocol).toBe(protocol);
    log.write('one');
    await expect.poll(() => messages.map(String)).toEqual([message]);
    log.end();
    expect(await closed).toBe(1000);
  });

  it('API-720: stops reading when the client has gone', async () => {
    const { socket } = await open(`${POD}/log?follow=true`, []);
    socket.close();
    await expect.poll(() => log.destroyed).toBe(true);
  });

  it('API-720: reports errors before the upgrade to WebSocket', async () => {
    const refusal = async (path: string, protocol: string) => {
      const socket = new WebSocket(`wss://127.0.0.1:${edge.port}${path}`, protocol, {
        ca: edge.certificates.ca,
        headers: { authorization: authorization() },
      });
      const [error] = (await once(socket, 'error')) as [Error];
      return error.message;
    };
    expect(await refusal(`${POD}/log`, 'v5.channel.k8s.io')).toContain('400');
    const unscheduled = '/api/v1/namespaces/ns/pods/unscheduled/log';
    expect(await refusal(unscheduled, 'binary.k8s.io')).toContain('204');
  });
});

describe('WebSocket', () => {
  it('API-732, API-734: exec carries its streams, can close stdin, and closes after the exit status', async () => {
    const path = `${POD}/exec?command=cat&stdin=true&stdout=true&stderr=true`;
    const { socket, closed, text } = await open(path, ['v5.channel.k8s.io']);
    expect(socket.protocol).toBe('v5.channel.k8s.io');
    send(socket, 0, 'hello');
    expect(String(await once(last.stdin, 'data'))).toBe('hello');
    socket.send(Buffer.from([255, 0]));
    await once(last.stdin, 'end');
    last.stdout.write('out');
    last.stderr?.write('err');
    last.exit(7);
    expect(await closed).toBe(1000);
    expect([text(1), text(2)]).toEqual(['out', 'err']);
    expect(JSON.parse(text(3))).toMatchObject({
      status: 'Failure',
      reason: 'NonZeroExitCode',
      details: { causes: [{ reason: 'ExitCode', message: '7' }] },
    });
    expect(last.killed).toBe(false);
  });

  it('API-733, API-737: a TTY session receives resize messages, and has no stderr channel', async () => {
    const path = `${POD}/attach?stdin=true&stdout=true&stderr=true&tty=true`;
    const { socket, closed, messages, text } = await open(path, ['v5.channel.k8s.io']);
    send(socket, 4, '{"Width":80,"Height":24}');
    send(socket, 4, 'nonsense');
    send(socket, 0, 'x');
    await once(last.stdin, 'data');
    expect(last.sizes).toEqual(['80x24']);
    last.exit(0);
    await closed;
    expect(JSON.parse(text(3))).toEqual({ metadata: {}, status: 'Success' });
    expect(messages.some(([channel]) => channel === 2)).toBe(false);
  });

  it('API-731: an older or base64 subprotocol is used only if the client offers no newer one', async () => {
    const old = await open(`${POD}/exec?stdout=true`, ['v4.base64.channel.k8s.io']);
    last.stdout.write('hi');
    last.exit(0);
    await old.closed;
    const [first = ''] = old.messages.map(String);
    expect([first[0], Buffer.from(first.slice(1), 'base64').toString()]).toEqual(['1', 'hi']);
    const best = await open(`${POD}/exec?stdout=true`, ['channel.k8s.io', 'v5.channel.k8s.io']);
    expect(best.socket.protocol).toBe('v5.channel.k8s.io');
    last.exit(0);
    await best.closed;
  });

  it('API-736: the output of a process that exits before the client connects is delivered', async () => {
    const { closed, text } = await open(`${POD}/exec?stdout=true&quick`, ['v5.channel.k8s.io']);
    expect(await closed).toBe(1000);
    expect(text(1)).toBe('quick');
  });

  it('API-736: a process waits for a client that does not read', async () => {
    const { socket, closed } = await open(`${POD}/exec?stdout=true`, ['v5.channel.k8s.io']);
    socket.pause();
    const chunk = Buffer.alloc(64 * 1024);
    let written = 0;
    while (written < 64 * 1024 * 1024 && last.stdout.writableLength < 1024 * 1024) {
      last.stdout.write(chunk);
      written += chunk.length;
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(written).toBeLessThan(64 * 1024 * 1024);
    socket.resume();
    last.exit(0);
    expect(await closed).toBe(1000);
  });

  it('API-736: after the client disconnects, a process still gets all its stdin and its output is drained', async () => {
    const query = 'command=tar&stdin=true&stdout=true';
    const { socket } = await open(`${POD}/exec?${query}`, ['v4.channel.k8s.io']);
    for (let index = 0; index < 20; index++) send(socket, 0, 'x'.repeat(50_000));
    socket.close();
    last.stdout.write(Buffer.alloc(CHATTY_BYTES));
    await expect.poll(() => last.stdout.writableLength).toBe(0);
    expect((await last.stdin.toArray()).join('')).toHaveLength(1_000_000);
    expect(last.killed).toBe(false);
  });

  it('kills the terminal session of a client that disconnects', async () => {
    const { socket } = await open(`${POD}/exec?stdout=true&tty=true`, ['v5.channel.k8s.io']);
    socket.terminate();
    await expect.poll(() => last.killed).toBe(true);
  });

  it('API-739: errors before the upgrade are returned as plain HTTP responses', async () => {
    const path = '/api/v1/namespaces/ns/pods/missing/exec?command=a';
    await expect(open(path, ['v5.channel.k8s.io'])).rejects.toThrow('404');
    await expect(open(`${POD}/exec`, ['v9.channel.k8s.io'])).rejects.toThrow('400');
    await expect(open('/x/namespaces/ns/exec', ['v5.channel.k8s.io'])).rejects.toThrow('404');
    await expect(open('/api/v1/%zz/exec', ['v5.channel.k8s.io'])).rejects.toThrow('400');
  });

  it('refuses an exec request without an Upgrade header with 400', async () => {
    const code = await new Promise((resolve, reject) => {
      httpsRequest(
        {
          host: '127.0.0.1',
          port: edge.port,
          path: `${POD}/exec`,
          headers: { authorization: authorization() },
          ca: edge.certificates.ca,
          agent: false,
        },
        (reply) => resolve(reply.resume().statusCode),
      )
        .on('error', reject)
        .end();
    });
    expect(code).toBe(400);
  });
});

interface Upgraded {
  readonly socket: Duplex;
  readonly headers: IncomingHttpHeaders;
}

function upgrade(method: string, path: string, headers: Record<string, string>): Promise<Upgraded> {
  return new Promise((resolve, reject) => {
    const request = httpsRequest({
      host: '127.0.0.1',
      port: edge.port,
      method,
      path,
      headers: { authorization: authorization(), connection: 'Upgrade', ...headers },
      ca: edge.certificates.ca,
      agent: false,
    });
    request.on('upgrade', (reply, socket) => resolve({ socket, headers: reply.headers }));
    request.on('error', reject);
    request.end();
  });
}

function upgradeToSpdy(path: string, protocols: string): Promise<Upgraded> {
  const headers = { upgrade: 'SPDY/3.1', 'x-stream-protocol-version': protocols };
  return upgrade('POST', path, headers);
}

describe('SPDY', () => {
  it('API-751: header blocks are unchanged by encoding and decoding', async () => {
    const sender = createHeaderCodec();
    const receiver = createHeaderCodec();
    for (const value of ['stdin', 'ä', 'x'.repeat(1000)]) {
      const headers = new Map([['streamtype', value]]);
      expect(await receiver.decode(await sender.encode(headers))).toEqual(headers);
    }
    expect(encodeHeaderBlock(new Map())).toEqual(Buffer.alloc(4));
    sender.close();
    receiver.close();
  });

  it('API-730: serves exec with one stream each for stdin, stdout, stderr and errors', async () => {
    const path = `${POD}/exec?command=cat&stdin=true&stdout=true&stderr=true`;
    const upgraded = await upgradeToSpdy(path, 'v5.channel.k8s.io, v4.channel.k8s.io');
    expect(upgraded.headers['x-stream-protocol-version']).toBe('v4.channel.k8s.io');
    const client = spdyClient(upgraded.socket);
    for (const [index, type] of ['error', 'stdin', 'stdout', 'stderr'].entries()) {
      await client.open(2 * index + 1, { streamtype: type });
    }
    client.send(3, 'hello');
    client.end(3);
    last.stdin.pipe(last.stdout, { end: false });
    await once(last.stdin, 'end');
    last.stderr?.write('err');
    last.exit(3);
    await client.reading;
    expect([client.stateOf(5), client.stateOf(7)]).toEqual([
      { text: 'hello', ended: true },
      { text: 'err', ended: true },
    ]);
    expect(JSON.parse(client.stateOf(1).text)).toMatchObject({ reason: 'NonZeroExitCode' });
  });

  it('API-736: a process receives all stdin that the client sent before it disconnected', async () => {
    const path = `${POD}/exec?command=cat&stdin=true`;
    const { socket } = await upgradeToSpdy(path, 'v4.channel.k8s.io');
    const client = spdyClient(socket);
    await client.open(1, { streamtype: 'error' });
    await client.open(3, { streamtype: 'stdin' });
    for (let index = 0; index < 20; index++) client.send(3, 'x'.repeat(50_000));
    socket.end();
    expect((await last.stdin.toArray()).join('')).toHaveLength(1_000_000);
    expect(last.killed).toBe(false);
  });
});

describe('SPDY with malicious clients', () => {
  it('API-751: a stream that is opened twice ends the connection and its process', async () => {
    const path = `${POD}/exec?command=cat&stdin=true&stdout=true`;
    const { socket } = await upgradeToSpdy(path, 'v4.channel.k8s.io');
    const client = spdyClient(socket);
    const { exitCode } = last;
    await client.open(1, { streamtype: 'error' });
    await client.open(3, { streamtype: 'stdin' });
    await client.open(3, { streamtype: 'stdout' });
    await client.reading;
    expect(await exitCode).toBe(137);
  });

  it('API-751: a header block that inflates beyond the limit is refused, and so is corrupt data', async () => {
    const sender = createHeaderCodec();
    const receiver = createHeaderCodec();
    const bomb = await sender.encode(new Map([['a', 'x'.repeat(200_000)]]));
    const damaged = Buffer.concat([bomb, Buffer.alloc(100, 0xff)]);
    await expect(receiver.decode(damaged)).rejects.toThrow('too large');
    await expect(receiver.decode(Buffer.alloc(10, 0xff))).rejects.toThrow();
    sender.close();
    receiver.close();
  });
});

describe('port-forward', () => {
  const connectClient = async () => {
    const { socket } = await upgradeToSpdy(`${POD}/portforward`, 'portforward.k8s.io');
    return spdyClient(socket);
  };

  it('API-750: accepts the WebSocket subprotocol SPDY/3.1+portforward.k8s.io', async () => {
    const { socket, headers } = await upgrade('GET', `${POD}/portforward`, {
      upgrade: 'websocket',
      'sec-websocket-version': '13',
      'sec-websocket-key': 'AAAAAAAAAAAAAAAAAAAAAA==',
      'sec-websocket-protocol': 'SPDY/3.1+portforward.k8s.io',
    });
    expect(headers['sec-websocket-protocol']).toBe('SPDY/3.1+portforward.k8s.io');
    socket.destroy();
  });

  it('API-750, API-752: forwards parallel connections over one SPDY connection', async () => {
    const client = await connectClient();
    const port = String(echoPort());
    for (const [index, requestid] of ['0', '1'].entries()) {
      const first = 4 * index + 1;
      await client.open(first, { streamtype: 'error', port, requestid }, FLAG_FIN);
      await client.open(first + 2, { streamtype: 'data', port, requestid });
      client.send(first + 2, `ping ${requestid}`);
      client.end(first + 2);
    }
    await expect.poll(() => [3, 7].every((id) => client.stateOf(id).ended)).toBe(true);
    expect([client.stateOf(3).text, client.stateOf(7).text]).toEqual(['ping 0', 'ping 1']);
    await expect.poll(() => client.stateOf(1)).toEqual({ text: '', ended: true });
    client.close();
  });

  it('API-750: ends the error stream when the pod closes the connection', async () => {
    const program = createServer((socket) => socket.resume().end('bye')).listen(0, '127.0.0.1');
    await once(program, 'listening');
    const client = await connectClient();
    const headers = { port: String((program.address() as AddressInfo).port), requestid: '0' };
    await client.open(1, { ...headers, streamtype: 'error' }, FLAG_FIN);
    await client.open(3, { ...headers, streamtype: 'data' });
    await expect.poll(() => client.stateOf(3)).toEqual({ text: 'bye', ended: true });
    await expect.poll(() => client.stateOf(1)).toEqual({ text: '', ended: true });
    client.end(3);
    client.close();
    program.close();
  });

  it('API-752: a connection that the pod resets reports no error, and other connections continue', async () => {
    const program = createServer((socket) => {
      socket.once('data', () => socket.resetAndDestroy());
    }).listen(0, '127.0.0.1');
    await once(program, 'listening');
    const client = await connectClient();
    const ports = [echoPort(), (program.address() as AddressInfo).port];
    for (const [index, port] of ports.entries()) {
      const headers = { port: String(port), requestid: String(index) };
      await client.open(4 * index + 1, { ...headers, streamtype: 'error' }, FLAG_FIN);
      await client.open(4 * index + 3, { ...headers, streamtype: 'data' });
    }
    client.send(7, 'reset');
    await expect.poll(() => client.stateOf(5)).toEqual({ text: '', ended: true });
    client.send(3, 'still there');
    await expect.poll(() => client.stateOf(3)).toEqual({ text: 'still there', ended: false });
    client.close();
    program.close();
  });

  it('API-752: reports a refused connection on the error stream', async () => {
    const client = await connectClient();
    const headers = { port: '1', requestid: '0' };
    await client.open(1, { ...headers, streamtype: 'error' }, FLAG_FIN);
    await client.open(3, { ...headers, streamtype: 'data' });
    await expect.poll(() => client.stateOf(1).ended).toBe(true);
    expect(client.stateOf(1).text).toMatch(/^error forwarding port 1: .*ECONNREFUSED/);
    client.close();
  });

  it('API-754: over WebSocket channels, the first message of each channel is the port number', async () => {
    const port = echoPort();
    const path = `${POD}/portforward?ports=${port}`;
    const { socket, messages } = await open(path, ['v5.channel.k8s.io', 'v4.channel.k8s.io']);
    expect(socket.protocol).toBe('v4.channel.k8s.io');
    send(socket, 0, 'ping');
    await expect.poll(() => messages.length).toBe(3);
    const head = [port & 255, port >> 8];
    expect(messages.map((message) => [...message])).toEqual([
      [0, ...head],
      [1, ...head],
      [0, ...Buffer.from('ping')],
    ]);
    socket.terminate();
    const refused = async (ports: unknown) =>
      expect(open(`${POD}/portforward?ports=${String(ports)}`, [])).rejects.toThrow('400');
    await refused(0);
    await refused(Array.from({ length: 129 }, () => port));
  });

  it('API-754: closes the WebSocket when the pod has closed or refused all connections', async () => {
    const program = createServer((socket) => socket.resume().end('bye')).listen(0, '127.0.0.1');
    await once(program, 'listening');
    const { port } = program.address() as AddressInfo;
    const path = `${POD}/portforward?ports=${port}&ports=1`;
    const { closed, messages } = await open(path, ['v4.channel.k8s.io']);
    expect(await closed).toBe(1000);
    // Skips each channel's first message, which is the port number.
    const said = (channel: number) =>
      messages.filter(([first]) => first === channel).map((data) => data.toString('utf8', 1))[1];
    expect(said(0)).toBe('bye');
    expect(said(3)).toContain('error forwarding port 1: ');
    program.close();
  });

  it('API-754: with base64, each channel is identified by one character, also beyond channel 9', async () => {
    const ports = Array.from({ length: 6 }, echoPort);
    const path = `${POD}/portforward?ports=${String(ports)}`;
    const { socket, messages } = await open(path, ['v4.base64.channel.k8s.io']);
    await expect.poll(() => messages.length).toBe(12);
    expect(messages.map((message) => String(message)[0]).join('')).toBe('0123456789:;');
    socket.terminate();
  });
});
