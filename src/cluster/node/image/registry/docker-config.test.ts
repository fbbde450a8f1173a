import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { loginsFor, parseDockerConfig, parseLogin } from './docker-config.ts';

const auth = (login: string) => Buffer.from(login).toString('base64');
const config = (...keys: string[]) =>
  parseDockerConfig(
    JSON.stringify({
      auths: Object.fromEntries(keys.map((key) => [key, { auth: auth(`${key}:x`) }])),
    }),
  ).logins;
/** The users whose logins match the image, best first. */
const found = (image: string, ...keys: string[]) =>
  loginsFor(image, config(...keys)).map(({ username, password }) =>
    password === 'x' ? username : `${username}:${password?.replace(/:?x$/, '')}`,
  );

describe("which logins are for an image, by the kubelet's rules", () => {
  test.each([
    // Hosts, with and without protocol and version
    ['quay.io/a/b', 'quay.io', true],
    ['quay.io/a/b', 'gcr.io', false],
    ['a.quay.io/b', 'quay.io', false],
    // Ports
    ['quay.io:5000/a', 'quay.io', false],
    ['quay.io/a', 'quay.io/a/b', false],
    // Wildcards stand for one part of a host
    ['a.gcr.io/b', '*.gcr.io', true],
    ['a.b.gcr.io/c', '*.gcr.io', false],
    ['gcr.io/c', '*.gcr.io', false],
    ['a.b.gcr.io/c', '*.*.gcr.io', true],
    ['k8s.gcr.io/c', 'k8s.*.io', true],
    ['app12.gcr.io/c', 'app*.gcr.io', true],
    ['app1.gcr.io/c', 'app?.gcr.io', true],
    ['app1.gcr.io/c', 'app[0-4].gcr.io', true],
    ['app5.gcr.io/c', 'app[0-4].gcr.io', false],
    ['appx.gcr.io/c', 'app[^0-4].gcr.io', true],
    ['a+b.gcr.io/c', 'a+*.gcr.io', true],
    ['aab.gcr.io/c', 'a+*.gcr.io', false],
    ['app1.gcr.io/c', 'app[.gcr.io', false],
    // Paths cover what begins with them
    ['gcr.io/etcd/etcd', 'gcr.io/etcd', true],
    ['gcr.io/etcd-io/etcd', 'gcr.io/etcd', true],
    ['gcr.io/other/etcd', 'gcr.io/etcd', false],
  ])('the image %s matches the key %s: %s', (image, key, expected) => {
    expect(loginsFor(image, config(key))).toHaveLength(expected ? 1 : 0);
  });

  test('the most specific key comes first', () => {
    const keys = ['quay.io', '*.io', 'quay.io/coreos', 'gcr.io', 'quay.io/coreos/etcd'];
    expect(found('quay.io/coreos/etcd', ...keys)).toEqual([
      'quay.io/coreos/etcd',
      'quay.io/coreos',
      'quay.io',
      '*.io',
    ]);
  });

  test.each([
    'docker.io',
    'index.docker.io',
    'https://index.docker.io/v1/',
    'https://registry-1.docker.io/v2/',
    'http://docker.io/v1',
  ])('the key %s matches images on Docker Hub', (key) => {
    expect(loginsFor('docker.io/library/redis', config(key))).toHaveLength(1);
  });

  test('a pattern with many wildcards is matched quickly', () => {
    const key = `${'*a'.repeat(40)}.io`;
    expect(loginsFor(`${'a'.repeat(39)}b.io/x`, config(key))).toEqual([]);
  });
});

describe('the entries of a Docker config', () => {
  const read = (entry: unknown) => parseDockerConfig(JSON.stringify({ auths: { 'x.io': entry } }));

  test.each([
    [{ auth: auth('me:a:b') }, { username: 'me', password: 'a:b' }],
    [{ auth: auth('me:a').replace(/=+$/, '') }, { username: 'me', password: 'a' }],
    [{ auth: `${auth('me:a\0\0')}\n` }, { username: 'me', password: 'a' }],
    [
      { username: 'me', password: 'a' },
      { username: 'me', password: 'a' },
    ],
    [
      { auth: auth('<id>:'), identitytoken: 't' },
      { username: '<id>', identityToken: 't' },
    ],
    [{ registrytoken: 't' }, { registryToken: 't' }],
  ])('the entry %j is parsed into a login', (entry, login) => {
    expect(read(entry).logins).toMatchObject([{ key: 'x.io', login }]);
  });

  test('an empty entry is ignored, and a malformed one is reported', () => {
    expect(read({})).toMatchObject({ logins: [], faults: [] });
    const faults = ['the credentials for x.io are malformed'];
    expect(read({ auth: 'geheim!' })).toMatchObject({ logins: [], faults });
    expect(read({ auth: auth('geheim') })).toMatchObject({ logins: [], faults });
    expect(read('geheim')).toMatchObject({ logins: [], faults });
  });

  test('an empty file is accepted, as by Docker', () => {
    expect(parseDockerConfig('\n')).toMatchObject({ logins: [], faults: [], store: undefined });
  });

  test('the legacy .dockercfg format has the hosts at the top level', () => {
    const text = JSON.stringify({ 'x.io': { auth: auth('me:a') } });
    expect(parseDockerConfig(text, { isOldKind: true }).logins).toHaveLength(1);
    expect(parseDockerConfig(text).logins).toEqual([]);
  });

  test("any login is decoded unchanged, and no parse error contains the file's content", () => {
    const name = fc.string().filter((text) => !text.includes(':'));
    const secret = fc.string().filter((text) => !text.endsWith('\0'));
    fc.assert(
      fc.property(name, secret, (username, password) => {
        expect(parseLogin(auth(`${username}:${password}`))).toEqual({ username, password });
      }),
      { seed: 17, numRuns: 300 },
    );
    const text = fc.oneof(
      fc.json(),
      fc.string().map((part) => `{"auths": geheim${part}`),
    );
    fc.assert(
      fc.property(text, (value) => {
        try {
          return parseDockerConfig(value).logins.length >= 0;
        } catch (error) {
          return !String(error).includes('geheim');
        }
      }),
      { seed: 17, numRuns: 1_000 },
    );
  });
});
