// Real connections: certificates and proxies, on loopback.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, request as forward, type Server } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Environment } from '../../../../core/client/connection/proxy.ts';
import { issueServer, makeAuthority } from '../../../../core/pki/certificate-authority.ts';
import { parseImageReference } from '../reference.ts';
import { createRegistryClient, type RegistryClient } from './client.ts';
import type { ImagePullError } from './pull-error.ts';
import { readRegistriesFile } from './registries-file.ts';
import { FastForwardClock } from './testing/fast-forward-clock.ts';
import { addImage, startMockRegistry, type MockRegistry } from './testing/mock-registry.ts';
import { keyringOf } from './testing/test-client.ts';

const nowMs = Date.now();
const authority = makeAuthority(nowMs, 'Test CA');
const names = ['127.0.0.1', 'registry.lan'];
const { certificate: cert, key } = issueServer(authority, { names, nowMs });

let secure: MockRegistry;
let plain: MockRegistry;
let folder: string;
let client: RegistryClient;

beforeEach(async () => {
  [secure, plain] = await Promise.all([startMockRegistry({ cert, key }), startMockRegistry()]);
  for (const registry of [secure, plain]) addImage(registry, 'app', { tags: ['1'] });
  folder = await mkdtemp(join(tmpdir(), 'ordinal-connections-'));
  await writeFile(join(folder, 'ca.pem'), authority.certificate);
});
afterEach(async () => {
  await client.close();
  await Promise.all([secure.close(), plain.close(), rm(folder, { recursive: true })]);
});

/** The error of a pull, undefined for success. */
const pull = async (name: string, file = '', env: Environment = {}) => {
  client = createRegistryClient({
    clock: new FastForwardClock(),
    env,
    userAgent: 'test/1',
    keyring: keyringOf({}),
    registries: readRegistriesFile(file, { folder }),
  });
  const signal = new AbortController().signal;
  const platform = { os: 'linux', architecture: 'amd64' };
  return client.resolve(parseImageReference(name), { platform, signal }).then(
    () => undefined,
    (error: unknown) => error as ImagePullError,
  );
};
const tls = (host: string, settings: string) => `configs: {"${host}": {tls: {${settings}}}}`;

describe('the certificate of a registry', () => {
  test('is accepted with its ca_file, or with insecure_skip_verify', async () => {
    const app = `${secure.host}/app:1`;
    expect(await pull(app, tls(secure.host, 'ca_file: ca.pem'))).toBeUndefined();
    expect(await pull(app, tls(secure.host, 'insecure_skip_verify: true'))).toBeUndefined();
  });

  test('is accepted if the machine trusts its CA', async () => {
    const env = { SSL_CERT_FILE: join(folder, 'ca.pem') };
    const file = tls(secure.host, 'insecure_skip_verify: false');
    expect(await pull(`${secure.host}/app:1`, file, env)).toBeUndefined();
  });

  test('is refused for an unknown CA, with advice to set ca_file', async () => {
    const error = await pull(`${secure.host}/app:1`, tls(secure.host, 'ca_file: ""'));
    expect(error).toMatchObject({ kind: 'unreachable', code: 'ORD_REGISTRY_UNREACHABLE' });
    expect(error?.message).toContain(
      `cannot reach ${secure.host}: its certificate is not accepted`,
    );
    expect(error?.action).toContain(`(configs, "${secure.host}", tls, ca_file)`);
  });

  test('a missing or invalid certificate file is named in the error', async () => {
    const missing = await pull(`${secure.host}/app:1`, tls(secure.host, 'ca_file: no.pem'));
    expect(missing?.message).toContain(`cannot read the ca_file ${folder}/no.pem: ENOENT`);
    await writeFile(join(folder, 'bad.pem'), 'geheim');
    const file = tls(secure.host, 'cert_file: bad.pem, key_file: bad.pem');
    const bad = await pull(`${secure.host}/app:1`, file);
    expect(bad?.message).toContain(`cannot use the certificates of ${folder}/bad.pem`);
    expect(bad?.message).not.toContain('geheim');
  });

  test('a registry without HTTPS is reported, with advice to configure an http endpoint', async () => {
    const error = await pull(`${plain.host}/app:1`, tls(plain.host, 'ca_file: ca.pem'));
    expect(error?.message).toContain(`cannot reach ${plain.host}: it does not support HTTPS`);
    expect(error?.action).toContain(`endpoint, "http://${plain.host}"`);
  });
});

describe('proxies', () => {
  const login = `Basic ${btoa('me:geheim@')}`;
  let proxy: Server;
  let seen: string[];
  let sockets: Socket[];

  beforeEach(async () => {
    seen = [];
    sockets = [];
    proxy = createServer((incoming, response) => {
      seen.push(`${incoming.method} ${incoming.url}`);
      if (incoming.headers['proxy-authorization'] !== login) {
        return void response.writeHead(407).end();
      }
      const { pathname } = new URL(incoming.url ?? '');
      const { method, headers } = incoming;
      const onward = forward(`${plain.url}${pathname}`, { method, headers }, (answer) => {
        response.writeHead(answer.statusCode ?? 0, answer.headers);
        answer.pipe(response);
      });
      incoming.pipe(onward);
    });
    proxy.on('connect', (incoming, socket: Socket) => {
      seen.push(`CONNECT ${incoming.url}`);
      if (incoming.headers['proxy-authorization'] !== login) {
        return void socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
      }
      const onward = connect(Number(new URL(secure.url).port), '127.0.0.1', () => {
        socket.write('HTTP/1.1 200 Connection Established\r\n\r\n');
        onward.pipe(socket).pipe(onward);
      });
      for (const end of [socket, onward]) end.on('error', () => {});
      sockets.push(socket, onward);
    });
    await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  });
  afterEach(async () => {
    for (const socket of sockets) socket.destroy();
    proxy.closeAllConnections();
    await new Promise((resolve) => proxy.close(resolve));
  });

  const envOf = (user: string): Environment => {
    const address = `http://${user}127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    return { HTTP_PROXY: address, HTTPS_PROXY: address };
  };
  const file = `
mirrors: {plain.lan: {endpoint: ["http://plain.lan"]}}
configs: {registry.lan: {tls: {ca_file: ca.pem}}}
`;

  test('are used for HTTPS and HTTP registries, but not for localhost', async () => {
    const env = envOf('me:geheim%40@');
    expect(await pull('registry.lan/app:1', file, env)).toBeUndefined();
    expect([...new Set(seen.splice(0))]).toEqual(['CONNECT registry.lan:443']);
    expect(await pull('plain.lan/app:1', file, env)).toBeUndefined();
    expect(seen.splice(0)).toEqual([
      'GET http://plain.lan/v2/app/manifests/1',
      expect.stringMatching(/^GET http:\/\/plain\.lan\/v2\/app\/blobs\/sha256:/),
    ]);
    // Localhost bypasses the proxy.
    expect(await pull(`${plain.host}/app:1`, file, env)).toBeUndefined();
    expect(seen).toEqual([]);
  });

  test('that reject the credentials are reported, without the password in the error', async () => {
    for (const name of ['registry.lan/app:1', 'plain.lan/app:1']) {
      const error = await pull(name, file, envOf('me:geheim@'));
      expect(error).toMatchObject({ kind: 'unreachable' });
      expect(`${error?.message} ${error?.action}`).toMatch(
        /proxy (refused the connection|requires credentials).*credentials/i,
      );
      expect(`${error?.stack}${String(error?.cause)}`).not.toContain('geheim');
    }
  });
});
