// Commands in pods of clusters that are reached in other ways than directly.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { WebSocketServer } from 'ws';
import { systemClock } from '../base/clock.ts';
import { issueServer, makeAuthority } from '../pki/certificate-authority.ts';
import { trustedCaCertificates } from './connection/trusted-cas.ts';
import { execInPod } from './exec.ts';

const nowMs = systemClock.now();
const authority = makeAuthority(nowMs, 'ca');
const { certificate: cert, key } = issueServer(authority, { names: ['api.lan'], nowMs });
const seen: string[] = [];
const sockets = new Set<Socket>();

/** Echoes the request and exits. */
const api = createTlsServer({ cert, key });
const streams = new WebSocketServer({ server: api });
streams.on('connection', (socket, { url = '' }) => {
  seen.push(url.split('?')[0] ?? '');
  socket.send(Buffer.from('\u0001hi'));
  socket.send(Buffer.from('\u0003{"status":"Success"}'));
  socket.close(1000);
});

const proxy = createServer();
proxy.on('connect', ({ url, headers }, socket: Socket) => {
  seen.push(`CONNECT ${url} ${headers['proxy-authorization']}`);
  const onward = connect((api.address() as AddressInfo).port, '127.0.0.1', () => {
    socket.write('HTTP/1.1 200 Connection Established\r\n\r\n');
    onward.pipe(socket).pipe(onward);
  });
  for (const end of [socket, onward]) sockets.add(end.on('error', () => {}));
});

const listen = (server: Server) =>
  new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
beforeAll(() => Promise.all([api, proxy].map(listen)));
afterAll(() => {
  for (const socket of sockets) socket.destroy();
  for (const server of [api, proxy]) server.close();
});

test('exec finds a server behind a proxy, at an address with a path', async () => {
  const { port } = proxy.address() as AddressInfo;
  const connection = {
    server: 'https://api.lan/k8s/clusters/c-1/',
    ca: authority.certificate,
    proxyUrl: `http://me:geheim@127.0.0.1:${port}`,
  };
  const command = { namespace: 'default', pod: 'web-0', command: ['date'] };
  const { exitCode, stdout } = await execInPod(connection, command);
  expect([exitCode, stdout.toString()]).toEqual([0, 'hi']);
  expect(seen).toEqual([
    `CONNECT api.lan:443 Basic ${btoa('me:geheim')}`,
    '/k8s/clusters/c-1/api/v1/namespaces/default/pods/web-0/exec',
  ]);
});

test('without a CA in the connection, that of SSL_CERT_FILE or SSL_CERT_DIR is trusted', async ({
  onTestFinished,
}) => {
  const { port } = api.address() as AddressInfo;
  const connection = { server: `https://127.0.0.1:${port}`, tlsServerName: 'api.lan' };
  const command = { namespace: 'default', pod: 'web-0', command: ['date'] };
  await expect(execInPod(connection, command)).rejects.toThrow('certificate');
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-ca-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'ca.crt'), authority.certificate);
  for (const env of [
    { SSL_CERT_FILE: join(folder, 'ca.crt') },
    { SSL_CERT_DIR: `/missing:${folder}` },
  ]) {
    const defaultCas = () => trustedCaCertificates(env);
    expect((await execInPod({ ...connection, defaultCas }, command)).exitCode).toBe(0);
  }
});
