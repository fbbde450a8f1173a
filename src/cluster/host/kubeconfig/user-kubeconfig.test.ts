import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import type { OrdinalError } from '../../../core/base/errors.ts';
import { makeAuthority } from '../../../core/pki/certificate-authority.ts';
import { kubeconfigText } from '../../apiserver/identity/kubeconfig-file.ts';
import { dataDirectory } from '../directory/data-directory.ts';
import {
  addContext,
  assertKubeconfigAcceptsContext,
  fileForNewContext,
  removeContexts,
  userKubeconfigs,
} from './user-kubeconfig.ts';

let folder: string;
let directory: ReturnType<typeof dataDirectory>;
let file: string;

const PROD = stringify({
  clusters: [{ name: 'prod', cluster: { server: 'https://prod' } }],
  users: [{ name: 'me', user: { token: 'dear' } }],
  contexts: [{ name: 'prod', context: { cluster: 'prod', user: 'me' } }],
  'current-context': 'prod',
});

const ca = makeAuthority(0, 'ordinal-ca').certificate;

/** A kubeconfig as a server leaves it in its data directory. */
function writeOwn(name = 'ordinal', port = 6443, isLocal = false): void {
  const keys = { isLocal, ca, certificate: 'CERT', key: 'KEY', token: 'token' };
  writeFileSync(
    directory.kubeconfig,
    kubeconfigText({ name, server: `https://127.0.0.1:${port}`, ...keys }),
  );
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ordinal-kubeconfig-'));
  directory = dataDirectory(join(folder, 'data'));
  mkdirSync(directory.root);
  writeOwn();
  file = join(folder, 'config');
});
afterEach(() => rmSync(folder, { recursive: true }));

const add = (files = [file]) => addContext({ files, directory, makesFolder: true });

/** Resolves with what could not be changed. */
async function remove(): Promise<OrdinalError[]> {
  const problems: OrdinalError[] = [];
  await removeContexts(directory, (error) => problems.push(error));
  return problems;
}

const read = (path = file) => parse(readFileSync(path, 'utf8')) as Record<string, unknown>;
const refusal = (text: string) =>
  expect.objectContaining({
    code: 'ORD_KUBECONFIG',
    message: expect.stringContaining(text) as string,
  }) as Error;

test("a k3d alias context is added and removed with Ordinal's context, unless another cluster has that name", async () => {
  writeOwn('ordinal', 6443, true);
  const named = { context: { cluster: 'k3d-ordinal' } };
  writeFileSync(file, PROD);
  await add();
  expect(read()).toMatchObject({
    contexts: [{}, { name: 'ordinal', ...named }, { name: 'k3d-ordinal', ...named }],
  });
  await remove();
  expect(readFileSync(file, 'utf8')).toBe(PROD);

  const ofK3d = PROD.replaceAll('prod', 'k3d-ordinal');
  writeFileSync(file, ofK3d);
  await add();
  expect(read()).toMatchObject({ contexts: [named, { context: { cluster: 'ordinal' } }] });
  await remove();
  expect(readFileSync(file, 'utf8')).toBe(ofK3d);

  rmSync(file);
  await add();
  await remove();
  expect(existsSync(file)).toBe(false);
});

test('a new kubeconfig is readable only by its owner, and is deleted with the context', async () => {
  file = join(folder, '.kube', 'config');
  expect(await add()).toEqual({ file, name: 'ordinal', isCurrent: true });
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect(readFileSync(file)).toEqual(readFileSync(directory.kubeconfig));
  expect(await remove()).toEqual([]);
  expect(existsSync(file)).toBe(false);
  expect(readdirSync(join(folder, '.kube'))).toEqual([]);
});

test('a kubeconfig that Ordinal created is kept if other clusters were added to it', async () => {
  await add();
  const { clusters, ...rest } = read() as { clusters: object[] };
  const more = [...clusters, { name: 'new', cluster: { server: 'https://new' } }];
  writeFileSync(file, stringify({ ...rest, clusters: more }));
  await remove();
  expect(read()).toMatchObject({ clusters: [{ name: 'new' }], contexts: [], users: [] });
});

test('the other entries, the file mode and a symlink of the kubeconfig are preserved', async () => {
  const real = join(folder, 'dotfiles');
  writeFileSync(real, PROD);
  chmodSync(real, 0o640);
  symlinkSync(real, file);
  expect(await add()).toMatchObject({ isCurrent: false });
  expect(read()).toMatchObject({
    contexts: [{ name: 'prod' }, { name: 'ordinal' }],
    'current-context': 'prod',
  });
  expect(lstatSync(file).isSymbolicLink()).toBe(true);
  expect(statSync(real).mode & 0o777).toBe(0o640);
  await remove();
  expect(readFileSync(real, 'utf8')).toBe(PROD);
  expect(readdirSync(folder).toSorted()).toEqual(['config', 'data', 'dotfiles']);
});

test('a restarted server updates its existing kubeconfig entry with its new port', async () => {
  writeFileSync(file, PROD);
  await add();
  writeOwn('ordinal', 7000);
  await add();
  const servers = (read()['clusters'] as { cluster: { server: string } }[]).map(
    ({ cluster }) => cluster.server,
  );
  expect(servers).toEqual(['https://prod', 'https://127.0.0.1:7000']);
});

test("waits for kubectl's lock file, and names it in the error if it is never released", async () => {
  writeFileSync(file, PROD);
  const lock = `${file}.lock`;
  writeFileSync(lock, '');
  const adding = add();
  rmSync(lock);
  expect(await adding).toMatchObject({ name: 'ordinal' });
  writeFileSync(lock, '');
  const before = readFileSync(file);
  await expect(add()).rejects.toThrow(refusal(lock));
  expect(await remove()).toEqual([refusal(lock)]);
  expect(readFileSync(file)).toEqual(before);
  expect(existsSync(lock)).toBe(true);
  rmSync(lock);
  expect(await remove()).toEqual([]); // what was left for later
  expect(readFileSync(file, 'utf8')).toBe(PROD);
});

test.each([
  ['UTF-16 of Windows', Buffer.from(`\uFEFF${PROD.replaceAll('\n', '\r\n')}`, 'utf16le')],
  ['UTF-16, big end first', Buffer.from(`\uFEFF${PROD}`, 'utf16le').swap16()],
  ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${PROD}`)],
])('a kubeconfig in the encoding "%s" keeps its text, in UTF-8', async (name, bytes) => {
  writeFileSync(file, bytes);
  await add();
  expect(readFileSync(file, 'utf8')).toContain('name: ordinal');
  await remove();
  expect(readFileSync(file, 'utf8')).toBe(
    name.includes('Windows') ? PROD.replaceAll('\n', '\r\n') : PROD,
  );
});

test.each([
  ['Latin-1', Buffer.from(`${PROD}# Müller`, 'latin1'), 'not encoded in UTF-8 or UTF-16'],
  ['broken YAML', Buffer.from('clusters: ['), 'is not valid YAML'],
  ['something else', Buffer.from('hello'), 'is not a kubeconfig'],
])(
  'a kubeconfig file that contains %s is refused with the reason, and is not modified',
  async (_name, bytes, reason) => {
    writeFileSync(file, bytes);
    expect(() => assertKubeconfigAcceptsContext(file, 'ordinal')).toThrow(refusal(reason));
    await expect(add()).rejects.toThrow(refusal(reason));
    expect(readFileSync(file)).toEqual(bytes);
  },
);

test('a context with the same name that belongs to another cluster is not changed', async () => {
  writeFileSync(file, PROD);
  writeOwn('prod');
  expect(() => assertKubeconfigAcceptsContext(file, 'prod')).toThrow(
    refusal('has a context "prod"'),
  );
  await expect(add()).rejects.toThrow(refusal('has a context "prod"'));
  await remove();
  expect(readFileSync(file, 'utf8')).toBe(PROD);
});

test('the context is added to an empty file, such as one from mktemp', async () => {
  writeFileSync(file, '');
  assertKubeconfigAcceptsContext(file, 'ordinal');
  expect(await add()).toMatchObject({ isCurrent: true });
  expect(read()['current-context']).toBe('ordinal');
});

test('the context is added to the first existing file of KUBECONFIG, or else to the last file', async () => {
  const first = join(folder, 'first');
  const second = join(folder, 'second');
  expect(fileForNewContext([first, second])).toBe(second);
  writeFileSync(second, PROD);
  writeFileSync(first, 'contexts: []\n');
  expect(await add([first, second])).toEqual({ file: first, name: 'ordinal', isCurrent: false });
  expect(read(first)).not.toHaveProperty('current-context');
  expect(readFileSync(second, 'utf8')).toBe(PROD);
});

test("userKubeconfigs() ignores a KUBECONFIG entry that is a data directory's own kubeconfig", () => {
  const config = join(folder, 'config');
  expect(userKubeconfigs({ KUBECONFIG: `${config}::${config}` })).toEqual([config]);
  writeFileSync(directory.ownerFile, '');
  const [only, ...others] = userKubeconfigs({ KUBECONFIG: directory.kubeconfig });
  expect(only).toMatch(/\/\.kube\/config$/);
  expect(others).toEqual([]);
});
