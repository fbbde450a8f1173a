import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { OrdinalError } from '../../base/errors.ts';
import { loadInClusterConfig, loadKubeconfig } from './kubeconfig.ts';

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'kubeconfig-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const write = (name: string, content: string) => {
  const path = join(folder, name);
  writeFileSync(path, content);
  return path;
};
const base64 = (text: string) => Buffer.from(text).toString('base64');
const config = (user: object, cluster: object = {}) =>
  write(
    'config',
    JSON.stringify({
      'current-context': 'c',
      contexts: [{ name: 'c', context: { cluster: 'k', user: 'u', namespace: 'shop' } }],
      clusters: [{ name: 'k', cluster: { server: 'https://h:1', ...cluster } }],
      users: [{ name: 'u', user }],
    }),
  );
const errorOf = (work: () => unknown): unknown => {
  try {
    return work();
  } catch (error) {
    return error;
  }
};
const texts = (value: unknown) => (value as Buffer | undefined)?.toString();

describe('kubeconfig', () => {
  test('can be given as text instead of a path, and errors do not reveal that text', () => {
    const text = readFileSync(config({ token: 'secret' }), 'utf8');
    for (const given of [text, `# YAML\n${text}`]) {
      expect(loadKubeconfig({ path: given })).toMatchObject({
        server: 'https://h:1',
        token: 'secret',
      });
    }
    for (const given of [text.slice(0, -1), `${text}\n}`, text.replace('"c"', '""')]) {
      const shown = inspect(errorOf(() => loadKubeconfig({ path: given })));
      expect(shown).toContain('the given text');
      expect(shown).not.toContain('secret');
    }
  });

  test('gives the server, certificates, token and namespace of the context', () => {
    const path = write(
      'config',
      `apiVersion: v1
kind: Config
current-context: one
contexts:
- {name: one, context: {cluster: k, user: u}}
- {name: two, context: {cluster: k, user: u, namespace: shop}}
clusters:
- name: k
  cluster:
    server: https://h:1/prefix
    certificate-authority-data: ${base64('CA')}
    tls-server-name: other
users:
- name: u
  user:
    client-certificate-data: ${base64('CERT')}
    client-key-data: ${base64('KEY')}
    token: abc
`,
    );
    const connection = loadKubeconfig({ path });
    expect(connection).toMatchObject({
      server: 'https://h:1/prefix',
      tlsServerName: 'other',
      token: 'abc',
      namespace: 'default',
    });
    expect([connection.ca, connection.cert, connection.key].map(texts)).toEqual([
      'CA',
      'CERT',
      'KEY',
    ]);
    expect(loadKubeconfig({ path, context: 'two' }).namespace).toBe('shop');
  });

  test('files are found next to the kubeconfig; a token file is read each time', async () => {
    mkdirSync(join(folder, 'pki'));
    write('pki/ca.crt', 'CA');
    const tokenPath = write('token', 'one\n');
    const path = config({ tokenFile: 'token' }, { 'certificate-authority': 'pki/ca.crt' });
    const { ca, token } = loadKubeconfig({ path });
    expect(texts(ca)).toBe('CA');
    if (typeof token !== 'function') throw new Error('no function');
    expect(await token()).toBe('one');
    writeFileSync(tokenPath, 'two');
    expect(await token()).toBe('two');
  });

  test('certificates in files are read each time, those in the kubeconfig once', async () => {
    write('cert', 'one');
    write('key', 'KEY');
    const files = { 'client-certificate': 'cert', 'client-key': 'key' };
    const { cert, identity } = loadKubeconfig({ path: config(files) });
    expect(texts(cert)).toBe('one');
    write('cert', 'two');
    const renewed = await identity?.();
    expect([renewed?.cert, renewed?.key].map(texts)).toEqual(['two', 'KEY']);
    const data = { 'client-certificate-data': base64('C'), 'client-key-data': base64('K') };
    expect(loadKubeconfig({ path: config(data) }).identity).toBeUndefined();
  });

  test('missing files in a list of kubeconfigs are skipped, and it is an error if all are missing', () => {
    const absent = join(folder, 'absent');
    const path = [absent, config({ token: 'a' }, { 'proxy-url': 'http://p:1' })];
    expect(loadKubeconfig({ path })).toMatchObject({ token: 'a', proxyUrl: 'http://p:1' });
    expect(() => loadKubeconfig({ path: [absent, absent] })).toThrow(
      'the kubeconfig does not exist',
    );
  });

  test.each(['token: geheim: x', 'token: "geheim\\q"', 'token: *geheim', 'token: [geheim'])(
    'a YAML error does not quote the file: %s',
    (line) => {
      const path = write('broken', `apiVersion: v1\n${line}\n`);
      const load = () => loadKubeconfig({ path });
      expect(load).toThrow('is not valid YAML');
      expect(load).not.toThrow('geheim');
    },
  );

  test('is read in UTF-16, as PowerShell writes it', () => {
    const path = config({ token: 'Köln' });
    writeFileSync(path, Buffer.from(`\ufeff${readFileSync(path, 'utf8')}`, 'utf16le'));
    expect(loadKubeconfig({ path }).token).toBe('Köln');
  });

  test('a CA file may be in UTF-16, or have comments that are not UTF-8', () => {
    const path = config({}, { 'certificate-authority': 'ca.crt' });
    writeFileSync(join(folder, 'ca.crt'), Buffer.from('\ufeffPEM', 'utf16le'));
    expect(String(loadKubeconfig({ path }).ca)).toBe('PEM');
    writeFileSync(join(folder, 'ca.crt'), Buffer.from('Köln\nPEM', 'latin1'));
    expect(String(loadKubeconfig({ path }).ca)).toMatch(/\nPEM$/);
  });

  test("API-1105: a user's impersonation settings become request headers", () => {
    const extra = { 'example.test/team': ['a', 'b'] };
    const user = { token: 't', as: 'jane', 'as-groups': ['dev', 'ops'], 'as-user-extra': extra };
    expect(loadKubeconfig({ path: config(user) }).headers).toEqual({
      'impersonate-user': 'jane',
      'impersonate-group': ['dev', 'ops'],
      'impersonate-extra-example.test%2Fteam': ['a', 'b'],
    });
  });

  test('can set insecure-skip-tls-verify', () => {
    const { insecureSkipTlsVerify, ca } = loadKubeconfig({
      path: config({}, { 'insecure-skip-tls-verify': true }),
    });
    expect([insecureSkipTlsVerify, ca]).toEqual([true, undefined]);
  });

  test('with several kubeconfig files, the first file that defines an entry wins', () => {
    const first = write('a', 'current-context: c\nusers: [{name: u, user: {token: first}}]');
    const second = config({ token: 'second' });
    expect(loadKubeconfig({ path: [first, second] })).toMatchObject({
      token: 'first',
      server: 'https://h:1',
    });
  });

  test.each([
    ['exec', { exec: { command: 'x' } }, 'field "exec" is not supported'],
    ['password', { username: 'x', password: 'y' }, 'field "username" is not supported'],
    ['half a pair', { 'client-key-data': 'eA==' }, 'only one of client certificate'],
    ['missing file', { 'client-key': 'none', 'client-certificate': 'none' }, 'ENOENT'],
    ['wrong type', { token: 5 }, 'field "token" is not a string'],
    ['groups of nobody', { 'as-groups': ['a'] }, '"as" does not specify a user'],
    ['a text for groups', { as: 'a', 'as-groups': 'b' }, '"as-groups" is not a list'],
  ])('a user with %s is refused clearly', (_, user, message) => {
    const load = () => loadKubeconfig({ path: config(user) });
    expect(load).toThrow(OrdinalError);
    expect(load).toThrow(message);
  });

  test.each([
    ['no file', () => join(folder, 'absent'), 'the kubeconfig does not exist'],
    ['bad YAML', () => write('x', 'a: [b'), 'is not valid YAML'],
    ['not a mapping', () => write('x', '- a'), 'is not a kubeconfig file'],
    ['nothing', () => write('x', ''), 'has no current context'],
    ['no context', () => write('x', 'current-context: c'), 'no context "c" (it has: none)'],
    ['a bad server', () => config({}, { server: 'nonsense' }), 'server "nonsense" is not a URL'],
    ['a proxy', () => config({}, { 'proxy-url': 'socks5://p' }), 'not an http or https URL'],
  ])('a kubeconfig error names its cause: %s', (_, path, message) => {
    const load = () => loadKubeconfig({ path: path() });
    expect(load).toThrow(message);
    expect(load).toThrow(expect.objectContaining({ code: 'ORD_KUBECONFIG' }));
  });
});

describe('API-1108: the in-cluster configuration', () => {
  test('is read from the environment and the ServiceAccount files', async () => {
    write('token', 'tok\n');
    write('ca.crt', 'CA');
    write('namespace', 'shop');
    const env = { KUBERNETES_SERVICE_HOST: '10.0.0.1', KUBERNETES_SERVICE_PORT: '443' };
    const connection = loadInClusterConfig(env, { folder });
    expect(connection).toMatchObject({
      server: 'https://10.0.0.1:443',
      ca: 'CA',
      namespace: 'shop',
    });
    expect(await (connection.token as () => Promise<string>)()).toBe('tok');
    const ipv6 = { ...env, KUBERNETES_SERVICE_HOST: 'fd00::1' };
    expect(loadInClusterConfig(ipv6, { folder }).server).toBe('https://[fd00::1]:443');
  });

  test('throws outside a pod', () => {
    expect(() => loadInClusterConfig({})).toThrow('not in a pod');
    const env = { KUBERNETES_SERVICE_HOST: 'h', KUBERNETES_SERVICE_PORT: '443' };
    expect(() => loadInClusterConfig(env, { folder })).toThrow('ENOENT');
  });
});
