import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { OrdinalError } from '../../../../core/base/errors.ts';
import { parseImageReference } from '../reference.ts';
import { configOf, endpointsOf, plainHostsOf } from './endpoints.ts';
import { readRegistriesFile } from './registries-file.ts';

const places = (file: string, image: string) =>
  endpointsOf(parseImageReference(image), readRegistriesFile(file)).map(
    ({ base, repository, mirrorOf }) =>
      `${base}/${repository}${mirrorOf === undefined ? '' : ` for ${mirrorOf}`}`,
  );
const hub = 'https://registry-1.docker.io/v2';

describe('where images are looked for', () => {
  test('without configuration, an image is pulled from its own registry', () => {
    expect(places('', 'redis')).toEqual([`${hub}/library/redis`]);
    expect(places('', 'ghcr.io/a/b')).toEqual(['https://ghcr.io/v2/a/b']);
    expect(places('', 'reg.lan:5000/a')).toEqual(['https://reg.lan:5000/v2/a']);
  });

  test('plain HTTP is the default only for localhost and loopback addresses', () => {
    expect(places('', 'localhost:5000/a')).toEqual(['http://localhost:5000/v2/a']);
    expect(places('', '127.9.9.9/a')).toEqual(['http://127.9.9.9/v2/a']);
    expect(places('', '[::1]:5000/a')).toEqual(['http://[::1]:5000/v2/a']);
    expect(places('', 'localhost:443/a')).toEqual(['https://localhost:443/v2/a']);
    const tls = 'configs: {"localhost:5000": {tls: {insecure_skip_verify: true}}}';
    expect(places(tls, 'localhost:5000/a')).toEqual(['https://localhost:5000/v2/a']);
  });

  test('mirrors come first with rewritten names, and the registry last with the original name', () => {
    const file = `
mirrors:
  docker.io:
    endpoint:
      - https://mirror.lan:5000
      - mirror2.lan/v2/hub/
    rewrite:
      "^bitnami/(.*)": "bitnamilegacy/$1"
      "(.*)": "all/$1"
`;
    expect(places(file, 'bitnami/redis')).toEqual([
      'https://mirror.lan:5000/v2/bitnamilegacy/redis for docker.io',
      'https://mirror2.lan/v2/hub/bitnamilegacy/redis for docker.io',
      `${hub}/bitnami/redis`,
    ]);
    expect(places(file, 'redis')[0]).toContain('/v2/all/library/redis ');
    expect(places(file, 'quay.io/a')).toEqual(['https://quay.io/v2/a']);
  });

  test("the registry's own URL with an explicit port counts as a mirror, so rewrites apply to it", () => {
    const file = `
mirrors:
  docker.io: {endpoint: ["https://registry-1.docker.io:443"], rewrite: {"^bitnami/": "bitnamilegacy/"}}
`;
    expect(places(file, 'bitnami/redis')).toEqual([
      'https://registry-1.docker.io:443/v2/bitnamilegacy/redis',
      `${hub}/bitnami/redis`,
    ]);
    // Nothing is asked for twice.
    expect(places(file, 'redis')).toHaveLength(1);
    expect(readRegistriesFile(file).notes).toEqual([]);
  });

  test('a rewrite without a mirror has no effect, and causes a note', () => {
    const file = 'mirrors:\n  docker.io:\n    rewrite:\n      "^a/": "b/"\n';
    expect(places(file, 'a/x')).toEqual([`${hub}/a/x`]);
    expect(readRegistriesFile(file).notes).toEqual([
      'line 4: mirrors."docker.io".rewrite has no effect: it is for mirrors only; to rewrite names ' +
        'of docker.io itself add the endpoint "https://registry-1.docker.io:443"',
    ]);
  });

  test('the mirror "*" applies to registries without an entry of their own', () => {
    const file = `
mirrors:
  "*": {endpoint: [https://all.lan]}
  quay.io:
configs:
  docker.io:
  "*": {tls: {insecure_skip_verify: yes}}
`;
    expect(places(file, 'ghcr.io/a')[0]).toBe('https://all.lan/v2/a for ghcr.io');
    expect(places(file, 'quay.io/a')).toEqual(['https://quay.io/v2/a']);
    const registries = readRegistriesFile(file);
    expect(configOf('ghcr.io', registries)?.tls?.insecureSkipVerify).toBe(true);
    expect(configOf('registry-1.docker.io', registries)?.tls).toBeUndefined();
  });

  test('a registry with an http:// endpoint is contacted only over plain HTTP', () => {
    const file = 'mirrors: {"reg.lan:5000": {endpoint: ["http://reg.lan:5000"]}}';
    expect(places(file, 'reg.lan:5000/a')).toEqual(['http://reg.lan:5000/v2/a']);
    expect([...plainHostsOf(readRegistriesFile(file))]).toEqual(['reg.lan:5000']);
  });

  test('a rewrite to an invalid name is an error', () => {
    const file = 'mirrors: {docker.io: {endpoint: [https://m.lan], rewrite: {"^a/": "../"}}}';
    expect(() => places(file, 'a/x')).toThrow('registries.yaml rewrites a/x to "../x"');
  });

  test.each([
    ['^(.*)/(.*)$', '$2-${1}x$$', 'b-ax$'],
    ['^(?P<org>[a-z]+)/', '${org}/$org', 'a/ab'],
    // In Go this names the group "1x".
    ['^(a)/', '$1x/', '/b'],
    ['(.*)', 'p/$1', 'p/a/b'],
    ['x*', '-', '-a-/-b-'],
    ['b', '$9', 'a/'],
    ['nothing', 'c', 'a/b'],
  ])('the rewrite %s → %s follows the regexp rules of Go', (pattern, replacement, expected) => {
    const file = JSON.stringify({ mirrors: { m: { rewrite: { [pattern]: replacement } } } });
    expect(readRegistriesFile(file).mirrors.get('m')?.rewrite('a/b')).toBe(expected);
  });
});

describe('registries.yaml', () => {
  test('is parsed into credentials and certificate paths, and numeric passwords stay strings', () => {
    const file = `
configs:
  "reg.lan:5000":
    auth: {username: 007, password: 0123}
    tls: {ca_file: ca.pem, cert_file: /etc/c.pem, key_file: k.pem}
  https://index.docker.io/v2:
    auth: {auth: bWU6Z2VoZWltOjI=, identity_token: abc}
`;
    const registries = readRegistriesFile(file, { folder: '/etc/reg' });
    expect(configOf('reg.lan:5000', registries)).toEqual({
      login: { username: '007', password: '0123', identityToken: undefined },
      tls: {
        caFile: '/etc/reg/ca.pem',
        certFile: '/etc/c.pem',
        keyFile: '/etc/reg/k.pem',
        insecureSkipVerify: false,
      },
    });
    expect(configOf('registry-1.docker.io', registries)?.login).toEqual({
      username: 'me',
      password: 'geheim:2',
      identityToken: 'abc',
    });
  });

  test('is read in UTF-16, with a byte order mark and with CRLF', () => {
    const text = 'mirrors:\r\n  quay.io:\r\n    endpoint:\r\n      - https://m.lan\r\n';
    const utf16 = Buffer.from(`\ufeff${text}`, 'utf16le');
    const swapped = Buffer.from(utf16).swap16();
    const old = `# Office\r${text.replaceAll('\n', '')}`;
    const marked = `\ufeff${text}`;
    for (const content of [text, old, marked, Buffer.from(marked), utf16, swapped]) {
      const endpoints = readRegistriesFile(content).mirrors.get('quay.io')?.endpoints;
      expect(endpoints).toEqual([{ protocol: 'https:', host: 'm.lan', path: '/v2' }]);
    }
  });

  test.each([
    ['mirrors:\n  *:\n    endpoint: [a]', 'line 2: * must be written in quotes: "*"'],
    ['mirrors:\n\tquay.io: x', 'line 2: not valid YAML: '],
    ['mirrors:\n  a: {}\n  a: {}', 'line 3: not valid YAML: Map keys must be unique'],
    ['mirrors:\n- quay.io', 'line 2: mirrors must be a map'],
    ['mirrors:\n  a:\n    endpoint:\n    - ftp://x', 'line 4: mirrors.a.endpoint.0 has "ftp://x"'],
    ['mirrors:\n  a:\n    endpoint: [{}]', 'line 3: mirrors.a.endpoint must be a string'],
    ['mirrors:\n  a:\n    rewrite: {"(": b}', 'line 3: mirrors.a.rewrite."(" has no valid pattern'],
    ['configs:\n  a:\n    tls: {cert_file: x}', 'has only one of cert_file and key_file'],
    [
      'configs:\n  a:\n    tls:\n      insecure_skip_verify: maybe',
      'line 4: configs.a.tls.insecure_skip_verify must be true or false',
    ],
    ['just a text', 'the file must be a map'],
  ])('%j is refused: %s', (file, message) => {
    expect(() => readRegistriesFile(file)).toThrow(message);
  });

  test('is refused in Latin-1, which would change a password', () => {
    const latin = Buffer.from('configs:\n  a: {auth: {password: süß}}', 'latin1');
    expect(() => readRegistriesFile(latin)).toThrow(
      'registries.yaml, the file has characters in line 2 that are not UTF-8; save it as UTF-8',
    );
    const cut = Buffer.from('\ufeffconfigs: {}', 'utf16le').subarray(0, -1);
    expect(() => readRegistriesFile(cut)).toThrow('the file is damaged; save it as UTF-8');
  });

  test('no error message for an invalid file reveals a password', () => {
    const files = [
      'configs:\n  a:\n    auth: {auth: geheim!}',
      'configs:\n  a:\n    auth: {password: {geheim: 1}}',
      'mirrors: {a: {endpoint: ["https://me:geheim@m.lan"]}}',
      'configs: {a: {auth: {password: geheim, password: geheim}}}',
      'configs: {a: {auth: {password: "geheim}}}',
      'configs: {a: {auth: {password: *geheim}}}',
      'configs: {a: {auth: {password: !geheim}}}',
      'configs: {a: {auth: {password: "a" geheim}}}',
      'configs:\n  a: {auth: {password: x}} geheim',
      'configs: {a: {auth: {password: "\\geheim"}}}',
    ];
    for (const file of files) {
      expect(() => readRegistriesFile(file)).toThrow(/^registries\.yaml, (?!.*geheim)/s);
    }
  });

  test('any text is read, or refused with ORD_REGISTRIES_FILE', () => {
    const pieces = [
      'mirrors',
      'configs',
      'endpoint',
      'rewrite',
      'auth',
      'tls',
      '"*"',
      'a.io',
      '(.*)',
    ];
    const signs = [
      ': ',
      ':\n',
      '\n',
      '\n  ',
      '\n    ',
      '- ',
      '[',
      ']',
      '{',
      '}',
      ', ',
      '&x ',
      '*x',
      '<<',
      '~',
    ];
    const piece = fc.constantFrom(...pieces, ...signs, '"', "'", '#', '|', '!!int 1', '\t', '$1');
    const refused = (text: string) => {
      try {
        endpointsOf(parseImageReference('a.io/b'), readRegistriesFile(text));
        return undefined;
      } catch (error) {
        return (error as OrdinalError).code ?? String(error);
      }
    };
    fc.assert(
      fc.property(fc.array(piece, { maxLength: 30 }), (parts) => {
        expect([undefined, 'ORD_REGISTRIES_FILE']).toContain(refused(parts.join('')));
      }),
      { seed: 17, numRuns: 500 },
    );
  });

  test('unknown fields are reported as having no effect', () => {
    const file = 'mirrors:\n  a:\n    endpoints: [https://m.lan]\nmirror: {}';
    expect(readRegistriesFile(file).notes).toEqual([
      'line 4: mirror is an unknown field (known fields: mirrors, configs)',
      'line 3: mirrors.a.endpoints is an unknown field (known fields: endpoint, rewrite)',
    ]);
  });
});
