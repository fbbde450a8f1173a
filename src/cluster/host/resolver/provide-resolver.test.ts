import { execFile, execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { hostsText } from '../../node/runtime/process/hosts-text.ts';
import { podHostsPath, writePodPrograms } from '../../node/runtime/process/pod-programs.ts';
import {
  resolverVariables,
  writeHostsFile,
} from '../../node/runtime/process/resolver-variables.ts';
import { skipFor } from '../../node/runtime/skip-reasons.fixture.ts';
import { findCompiler } from './compile-resolver.ts';
import { installLibrary } from './install-library.ts';
import { canProvideResolver, provideResolver } from './provide-resolver.ts';

const isLinux = process.platform === 'linux';
const root = mkdtempSync(join(tmpdir(), 'ordinal-resolver-test-'));
chmodSync(root, 0o711);
afterAll(() => rmSync(root, { recursive: true }));
afterEach(() => void vi.unstubAllEnvs());

function newFolder(name: string, mode = 0o755): string {
  const folder = join(root, name);
  mkdirSync(folder);
  chmodSync(folder, mode);
  return folder;
}

/** Makes a script the compiler, with a cache of its own, and returns how often it has run. */
function useCompiler(name: string, script: string): () => number {
  const folder = newFolder(name);
  const log = join(folder, 'runs');
  writeFileSync(log, '');
  writeFileSync(join(folder, 'cc'), `#!/bin/sh\necho >>'${log}'\n${script}\n`, { mode: 0o755 });
  vi.stubEnv('PATH', folder);
  vi.stubEnv('XDG_CACHE_HOME', folder);
  return () => statSync(log).size;
}

describe.skipIf(!isLinux)('the installed library', () => {
  const library = Buffer.from('first');

  test('is readable for all, is named by its content, and is replaced only if damaged', () => {
    const folder = join(root, 'installed');
    const path = installLibrary(library, folder) ?? '';
    const { ino, mode } = statSync(path);
    expect(mode & 0o777).toBe(0o755);
    expect(installLibrary(Buffer.from('second'), folder)).not.toBe(path);
    expect(statSync(installLibrary(library, folder) ?? '').ino).toBe(ino);
    truncateSync(path, 1);
    expect(readFileSync(installLibrary(library, folder) ?? '')).toEqual(library);
  });

  test('is never where others can write, or where LD_PRELOAD cannot name it', () => {
    const open = newFolder('open', 0o777);
    for (const folder of [open, join(open, 'below'), newFolder('sticky', 0o1777), newFolder('a b')])
      expect(installLibrary(library, folder), folder).toBeUndefined();
  });

  test.runIf(process.geteuid?.() === 0)('is never where the users of pods cannot read it', () => {
    expect(installLibrary(library, join(newFolder('private', 0o700), 'below'))).toBeUndefined();
  });

  test.for([
    ['fails', 'echo no headers >&2; exit 1', /no headers/],
    ['builds a library that does not work', 'echo junk >resolver.so', /resolved no name/],
  ] as const)('is not used if the compiler %s, which runs only once', async (row) => {
    const [what, script, cause] = row;
    const runs = useCompiler(what.replaceAll(' ', '-'), script);
    const causes: string[] = [];
    const provide = () => provideResolver(join(root, 'failed'), (text) => void causes.push(text));
    expect([await provide(), await provide()]).toEqual([undefined, undefined]);
    expect(causes).toEqual([expect.stringMatching(cause), expect.stringMatching(cause)]);
    expect([runs(), canProvideResolver()]).toEqual([1, false]);
  });
});

const compiler = findCompiler() ?? 'cc';
const noCompiler =
  isLinux && canProvideResolver() ? undefined : 'the resolver library cannot be compiled here';

describe('with a C compiler', skipFor(noCompiler), () => {
  const DB = 'db.shop.svc.cluster.local';
  const hostsFile = join(root, 'hosts', 'shop');
  const program = join(root, 'look-ups');
  const source = fileURLToPath(new URL('look-ups.fixture.c', import.meta.url));
  const writeHosts = (address: string) => {
    const entries = ['127.9.0.1', address].flatMap((ip, ordinal) => [
      { address: ip, name: `db-${ordinal}.${DB}` },
      { address: ip, name: DB },
    ]);
    const machineHosts = '127.9.9.9 localhost';
    writeHostsFile(hostsFile, hostsText(entries, { namespace: 'shop', machineHosts }));
  };
  let env: Record<string, string>;
  const lookUp = async (...args: string[]) =>
    (await promisify(execFile)(program, args, { env })).stdout;

  beforeAll(async () => {
    execFileSync(compiler, ['-pthread', '-o', program, source]);
    const runs = useCompiler('real', `exec '${compiler}' "$@"`);
    const resolver = await provideResolver(join(root, 'first'));
    expect(resolver).toContain(join(root, 'first'));
    // A later cluster gets the library from the cache.
    expect(await provideResolver(join(root, 'second'))).toContain(join(root, 'second'));
    expect(runs()).toBe(1);
    const programs = join(root, 'programs');
    const hostAliases = [
      { ip: '127.9.2.1', hostnames: ['legacy.example', 'db-0.other', 'localhost'] },
    ];
    const pod = { hostname: 'web-0', fullyQualifiedName: 'web-0.web.shop.svc.cluster.local' };
    writePodPrograms(programs, { ...pod, ip: '127.9.2.2', hostAliases, searches: [] }, '');
    env = resolverVariables({}, { hostsFile, podHostsFile: podHostsPath(programs), resolver });
  });

  test('every function finds a pod, also after the program has cleared its environment', async () => {
    writeHosts('127.9.0.2');
    const found = `db-1.${DB} 127.9.0.2`;
    const byName = ['gethostbyname', 'gethostbyname2', 'gethostbyname_r', 'gethostbyname2_r'];
    const lines = [
      `getaddrinfo ${found}`,
      `getnameinfo db-1.${DB} 5432`,
      ...[...byName, 'gethostbyaddr', 'gethostbyaddr_r'].map((name) => `${name} ${found}`),
      'too small 1\n',
    ];
    for (const name of ['db-1.db', 'DB-1.db.shop', `db-1.${DB}.`])
      expect(await lookUp(name)).toBe(lines.join('\n'));
  });

  test('a headless Service has the addresses of all its pods', async () => {
    writeHosts('127.9.0.2');
    expect(await lookUp('db')).toContain(`gethostbyname_r ${DB} 127.9.0.1 127.9.0.2\n`);
  });

  test("a pod finds its own short name and its hostAliases, which are not in the cluster's DNS", async () => {
    writeHosts('127.9.0.2');
    expect(await lookUp('web-0')).toContain(
      'getaddrinfo web-0.web.shop.svc.cluster.local 127.9.2.2\n',
    );
    expect(await lookUp('db-0.other')).toContain('gethostbyname legacy.example 127.9.2.1\n');
  });

  test.for([
    ['AddressSanitizer', compiler, '-fsanitize=address'],
    ['musl', 'musl-gcc', '-O2'],
  ] as const)(
    'a program with %s starts, and finds the pods',
    async ([name, cc, flag], { skip }) => {
      const built = join(root, name);
      spawnSync(cc, [flag, '-pthread', '-o', built, source]);
      if (spawnSync(built, ['localhost']).status !== 0) skip(`no program with ${name} runs here`);
      writeHosts('127.9.0.2');
      const { stdout } = await promisify(execFile)(built, ['db'], { env });
      expect(stdout).toContain(`gethostbyname_r ${DB} 127.9.0.1 127.9.0.2\n`);
      expect(stdout).toMatch(/^getaddrinfo \S+ 127\.9\.0\.1\b/);
    },
  );

  test("a program's own options for AddressSanitizer come last, so they count", () => {
    const options = { hostsFile, resolver: env['LD_PRELOAD'] };
    expect(resolverVariables({ ASAN_OPTIONS: 'detect_leaks=0' }, options)['ASAN_OPTIONS']).toBe(
      'verify_asan_link_order=0:detect_leaks=0',
    );
  });

  test("other names get the C library's own answers, also without a hosts file", async () => {
    const expected = execFileSync(program, ['localhost'], { env: {}, encoding: 'utf8' });
    writeHosts('127.9.0.2');
    expect(await lookUp('localhost')).toBe(expected);
    rmSync(hostsFile);
    expect(await lookUp('localhost')).toBe(expected);
  });

  test('no start of a program with four threads crashes or misses a name while the file changes', async () => {
    writeHosts('127.9.0.2');
    const run = { hasEnded: false, changes: 0 };
    const result = lookUp('db', process.env['STARTS'] ?? '300').finally(
      () => (run.hasEnded = true),
    );
    while (!run.hasEnded) {
      writeHosts(`127.9.1.${run.changes++ % 250}`);
      await setImmediate();
    }
    expect(await result).toBe('0 crashes, 0 misses\n');
    expect(run.changes).toBeGreaterThan(1);
  });
});
