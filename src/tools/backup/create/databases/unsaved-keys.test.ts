// Real servers on loopback, each as the plain process of a pod. The dump shows what was saved.
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { skipWithout } from '../../../../cluster/node/runtime/needs-tools.fixture.ts';
import { freePort } from '../../../../core/base/free-port.fixture.ts';
import { type Warning, warningLine } from '../../../../core/base/pure/warning.ts';
import {
  ExecFailure,
  StreamFailure,
  type ExecCommand,
} from '../../../../core/client/exec-stream.ts';
import { operationContextOf } from '../../../../core/volume-copy/operation-context.ts';
import { UnsavedKeys } from './unsaved-keys.ts';

const PASSWORD = `s3cret $HOME "it's" \\ é`;
const WORD = 's3cret';

let root: string;
let port: string;
let child: ChildProcess | undefined;

beforeEach(async (context) => {
  skipWithout(context, ['redis-server', 'redis-cli', 'openssl']);
  context.skip(process.platform !== 'linux', 'it needs Linux');
  root = mkdtempSync(join(tmpdir(), 'ordinal-redis-'));
  mkdirSync(join(root, 'data'));
  port = `${await freePort()}`;
});

afterEach(async () => {
  if (child?.exitCode === null) {
    process.kill(-child.pid!, 'SIGKILL');
    await once(child, 'exit');
  }
  child = undefined;
  if (root) rmSync(root, { recursive: true, force: true });
});

interface Layout {
  /** Follows the arguments for the address and the directory. */
  readonly args?: readonly string[];
  /** Replaces the command. `$SERVER` has those arguments. */
  readonly script?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly files?: Readonly<Record<string, string>>;
  /** How the test's own client connects. */
  readonly client?: readonly string[];
  /** What the test does to the running server. */
  readonly later?: readonly string[];
  readonly hasHook?: boolean;
  readonly volumeHasAof?: boolean;
  readonly excluded?: string;
  /** The only programs of its image. `files` are then also the keys of a mounted Secret. */
  readonly programs?: readonly string[];
  readonly isUnreachable?: boolean;
  /** The pod may be stopped, although the backup lacks keys so far. */
  readonly savesOnStop?: boolean;
  /** May replace what a command prints. */
  readonly answer?: (stdin: string, run: (stdin: string) => Buffer) => Buffer;
}

const dump = () => join(root, 'data', 'dump.rdb');
const isSaved = () =>
  statSync(dump(), { throwIfNoEntry: false })?.isFile() === true &&
  readFileSync(dump(), 'latin1').includes('apples');

function podOf(command: readonly string[], { env = {}, programs }: Layout) {
  const volumeMounts = [{ name: 'data', mountPath: join(root, 'data') }];
  const container = { name: 'main', image: 'redis:7', command, volumeMounts };
  const bare = {
    env: Object.entries(env).map(([name, value]) => ({ name, value })),
    volumeMounts: [{ name: 'conf', mountPath: root }, ...volumeMounts],
  };
  const containerID = `${programs ? 'containerd' : 'process'}://1`;
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'shop', name: 'db-0' },
    spec: {
      containers: [{ ...container, ...(programs && bare) }],
      volumes: [
        { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
        { name: 'conf', secret: { secretName: 'conf' } },
      ],
    },
    status: { containerStatuses: [{ name: 'main', containerID, state: { running: {} } }] },
  };
}

async function backUp(layout: Layout) {
  const { args = [], script, files = {}, client = [], later = [], hasHook = false } = layout;
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, name), text);
  const own = ['--bind', '127.0.0.1', '--port', port, '--dir', join(root, 'data')];
  const command = script ? ['sh', '-c', script] : ['redis-server', ...own, ...args];
  const env = { PATH: process.env['PATH'], SERVER: own.join(' '), ...layout.env };
  const filled = command.map((word) => word.replace('$(PASS)', layout.env?.['PASS'] ?? ''));
  child = spawn(filled[0]!, filled.slice(1), { cwd: root, env, detached: true, stdio: 'ignore' });
  const cli = (...words: string[]) =>
    String(spawnSync('redis-cli', ['-p', port, ...client, ...words], { cwd: root }).stdout).trim();
  await expect.poll(() => cli('set', 'order', 'apples')).toBe('OK');
  if (later.length > 0) expect(cli(...later)).toBe('OK');
  const shown: string[] = [];
  const exec = async ({ command: [program, ...words], stdin }: ExecCommand) => {
    shown.push(...words);
    if (layout.isUnreachable) throw new StreamFailure('the node does not answer');
    if (layout.programs?.includes(program!) === false)
      throw new ExecFailure(`exec: "${program}": executable file not found in $PATH`);
    const run = (input: string) =>
      spawnSync(program!, words, { cwd: root, env, input, maxBuffer: 2 ** 28 }).stdout;
    const input = (stdin ?? '') as string;
    return { stdout: layout.answer?.(input, run) ?? run(input), stderr: '', exitCode: 0 };
  };
  const warnings: string[] = [];
  const work = operationContextOf({
    warn: (...warning: Warning) => warnings.push(warningLine(...warning)),
  });
  const keys = new UnsavedKeys({ exec } as never, work);
  const pod = podOf(command, layout);
  const secret = { kind: 'Secret', metadata: { name: 'conf' }, stringData: files };
  const annotations = { 'ordinal.dev/exclude-from-backup': layout.excluded };
  const mayStop = await keys.save({
    pod,
    claims: [{ metadata: { namespace: 'shop', name: 'data', annotations } }],
    title: 'StatefulSet shop/db',
    known: { objects: new Map([['Secret/shop/conf', secret]]) },
    hasHook,
    hasFile: async (name: string) => name === '*.aof' && layout.volumeHasAof === true,
  } as never);
  const reasons = keys.missing.map(({ reason }) => reason).join();
  expect([...shown, ...warnings, reasons].join('\n')).not.toContain(WORD);
  expect(mayStop).toBe(reasons === '' || layout.savesOnStop === true);
  return { isSaved: isSaved(), reasons, warnings };
}

const LOGIN = ['--no-auth-warning', '-a', PASSWORD];
const WORD_LOGIN = ['--no-auth-warning', '-a', WORD];
const CONFIG_LINE = `requirepass ${JSON.stringify(PASSWORD)}\n`;
const NO_CONFIG = ['--rename-command', 'CONFIG', ''];
const LOCKED = { later: ['config', 'set', 'requirepass', WORD] };
const NO_SHELL = { programs: ['redis-cli'] };
const NO_BGSAVE = ['--rename-command', 'BGSAVE', ''];
const HASHED_USER = {
  args: ['--aclfile', '../users.acl'],
  files: {
    'users.acl': `user default off\nuser app on #${createHash('sha256').update(WORD).digest('hex')} ~* +@all`,
  },
  client: ['--user', 'app', ...WORD_LOGIN],
};

test.for<[string, Layout]>([
  ['defaults', {}],
  [
    'a script that also names a Sentinel',
    { script: ': redis-server --sentinel; redis-server $SERVER; sleep 1' },
  ],
  ['an unrelated hook', { hasHook: true }],
  ['a password as an argument', { args: ['--requirepass', PASSWORD], client: LOGIN }],
  [
    'a password that the kubelet fills in',
    { args: ['--requirepass', '$(PASS)'], env: { PASS: PASSWORD }, client: LOGIN },
  ],
  [
    'a password that a shell fills in',
    { script: 'redis-server $SERVER --requirepass "${A}"', env: { A: PASSWORD }, client: LOGIN },
  ],
  [
    'a password that a script reads from a file',
    {
      script: 'sh start.sh',
      files: {
        'start.sh': 'WORD="$(cat "$FILE")"\nexec redis-server $SERVER "--requirepass" "$WORD"',
        secret: `${PASSWORD}\n`,
      },
      env: { FILE: 'secret' },
      client: LOGIN,
    },
  ],
  [
    'a password in a file that a script writes, and another includes',
    {
      script: 'tr A-Z a-z <upper >auth.conf; exec redis-server main.conf $SERVER',
      files: { upper: 'REQUIREPASS S3CRET', 'main.conf': 'include auth.conf' },
      client: WORD_LOGIN,
    },
  ],
  [
    'a quoted password in its file',
    { script: 'exec redis-server a.conf $SERVER', files: { 'a.conf': CONFIG_LINE }, client: LOGIN },
  ],
  [
    'a password in an ACL file',
    {
      script: 'exec redis-server $SERVER --aclfile "$PWD/users.acl" --include "$PWD/a.conf"',
      files: {
        'users.acl': `user default off\nuser app on >a ~* +@all -@admin\nuser admin on >${WORD} ~* +@all\n`,
        'a.conf': '',
      },
      client: ['--user', 'admin', ...WORD_LOGIN],
    },
  ],
  ['a password that only REDISCLI_AUTH has', { ...LOCKED, env: { REDISCLI_AUTH: WORD } }],
  [
    'an append-only file that its next start would ignore',
    { args: ['--appendonly', 'no'], later: ['config', 'set', 'appendonly', 'yes'] },
  ],
  ['an outdated REDISCLI_AUTH', { env: { REDISCLI_AUTH: WORD } }],
  ['REDIS_USERNAME', { ...HASHED_USER, env: { REDIS_USERNAME: 'app', REDIS_PASSWORD: WORD } }],
  ['VALKEY_USERNAME', { ...HASHED_USER, env: { VALKEY_USERNAME: 'app', VALKEY_PASSWORD: WORD } }],
  ['no shell', NO_SHELL],
  ['no shell, and an outdated REDISCLI_AUTH', { ...NO_SHELL, env: { REDISCLI_AUTH: WORD } }],
  [
    'no shell, and a password that the kubelet fills in',
    { ...NO_SHELL, args: ['--requirepass', '$(PASS)'], env: { PASS: PASSWORD }, client: LOGIN },
  ],
  [
    'no shell, and a password in a mounted Secret',
    {
      ...NO_SHELL,
      args: ['--include', '../a.conf'],
      files: { 'a.conf': CONFIG_LINE },
      client: LOGIN,
    },
  ],
  ['a disabled CONFIG', { args: NO_CONFIG }],
  ['a disabled CONFIG and save points', { args: [...NO_CONFIG, '--save', '900', '1'] }],
  [
    'an append-only file that was turned off',
    { args: ['--appendonly', 'yes'], later: ['config', 'set', 'appendonly', 'no'] },
  ],
])('a Redis with %s saves its keys', async ([, layout]) => {
  expect(await backUp(layout)).toEqual({ isSaved: true, reasons: '', warnings: [] });
});

test.for([
  ['yes', 'serverAuth,clientAuth'],
  ['optional', 'serverAuth'],
  ['no', 'serverAuth'],
])('a Redis with `tls-auth-clients %s` and a certificate for %s saves its keys', async (given) => {
  const [mode, usage] = given as [string, string];
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=redis -addext extendedKeyUsage=${usage}`;
  execFileSync('openssl', [...request.split(' '), '-keyout', 'key', '-out', 'crt'], {
    cwd: root,
    stdio: 'ignore',
  });
  const [crt, key] = [join(root, 'crt'), join(root, 'key')];
  const files = ['--tls-cert-file', crt, '--tls-key-file', key, '--tls-ca-cert-file', crt];
  const args = ['--port', '0', '--tls-port', port, '--tls-auth-clients', mode, ...files];
  const client = [
    '--tls',
    '--cacert',
    crt,
    ...(mode === 'yes' ? ['--cert', crt, '--key', key] : []),
  ];
  expect(await backUp({ args, client })).toMatchObject({ isSaved: true, reasons: '' });
});

test('a Redis that binds only IPv6 saves its keys', async ({ skip }) => {
  const addresses = Object.values(networkInterfaces()).flat();
  skip(!addresses.some((one) => one?.address === '::1'), 'it needs IPv6');
  // The server stays on loopback, with the title that `bind ::` would give it.
  const args = ['--bind', '::1', '--proc-title-template', `{title} :::${port}`];
  expect(await backUp({ args, client: ['-h', '::1'] })).toMatchObject({
    isSaved: true,
    reasons: '',
  });
});

test('a backup waits for a child process that INFO does not show', async () => {
  const refusal = 'ERROR,"ERR Another child process is active (AOF?): can\'t BGSAVE right now."\n';
  let refusals = 2;
  const answer: Layout['answer'] = (stdin, run) =>
    stdin.includes('BGSAVE') && refusals-- > 0
      ? Buffer.concat([Buffer.from(refusal), run('INFO\n')])
      : run(stdin);
  expect(await backUp({ ...NO_SHELL, answer })).toMatchObject({ isSaved: true, reasons: '' });
});

test.for<[string, Layout]>([
  ['an append-only file', { args: ['--appendonly', 'yes'] }],
  ['its dump excluded', { excluded: '/dump.rdb' }],
  ['an unknown password and a hook', { ...LOCKED, hasHook: true }],
  [
    'an unknown password and an append-only file on its volume',
    {
      ...LOCKED,
      script: 'exec redis-server a.conf $SERVER',
      files: { 'a.conf': '' },
      volumeHasAof: true,
    },
  ],
  ['an unknown password and `appendonly yes`', { ...LOCKED, args: ['--appendonly', 'yes'] }],
])('a Redis with %s is left alone', async ([, layout]) => {
  expect(await backUp(layout)).toEqual({ isSaved: false, reasons: '', warnings: [] });
});

test.for<[string, Layout]>([
  ['that answers', { args: ['--save', ''] }],
  ['whose CONFIG is disabled', { args: ['--save', '', ...NO_CONFIG] }],
  [
    'whose file disables CONFIG',
    {
      script: 'exec redis-server a.conf $SERVER',
      files: { 'a.conf': 'save 60 1\nsave ""\nrename-command CONFIG ""' },
    },
  ],
  ['with an unknown password', { args: ['--save', ''], ...LOCKED }],
])('a Redis without save points %s does not save, and gets a warning', async ([, layout]) => {
  const warnings = [expect.stringContaining('has its append-only file turned off')];
  expect(await backUp(layout)).toEqual({ isSaved: false, reasons: '', warnings });
});

test.for<[string, Layout, RegExp]>([
  [
    'an unknown password and an outdated append-only file',
    { ...LOCKED, args: ['--appendonly', 'no'], volumeHasAof: true, savesOnStop: true },
    /could not be asked/,
  ],
  [
    'an unknown password',
    { ...LOCKED, savesOnStop: true },
    /could not be asked.*REDISCLI_AUTH.*--without-snapshots/,
  ],
  [
    'an unknown password, behind a shell',
    { ...LOCKED, script: 'redis-server $SERVER; sleep 1' },
    /REDISCLI_AUTH. If it is a cache/,
  ],
  [
    'an unknown password, and a file that turns saving off',
    {
      ...LOCKED,
      args: ['--dir', '..', '--include', 'a.conf', '--dir', 'data'],
      files: { 'a.conf': 'save ""' },
    },
    /could not be asked/,
  ],
  [
    'an unknown password and no shell',
    { ...LOCKED, ...NO_SHELL, savesOnStop: true },
    /accepts. Put the password/,
  ],
  [
    'neither a shell nor a client',
    { programs: [], savesOnStop: true },
    /Use an image with redis-cli/,
  ],
  ['a node that does not answer', { isUnreachable: true }, /no command could be run/],
  [
    'a disabled BGSAVE, even with a hook',
    { args: NO_BGSAVE, hasHook: true, savesOnStop: true },
    /refuses `BGSAVE`/,
  ],
  [
    'a save that fails',
    {
      script:
        'mkdir -p data/dump.rdb/a; exec redis-server $SERVER --dbfilename b.rdb --enable-protected-configs yes',
      later: ['config', 'set', 'dbfilename', 'dump.rdb'],
    },
    /save has failed/,
  ],
])('a Redis with %s makes the backup partial', async ([, layout, reason]) => {
  const { reasons } = await backUp(layout);
  expect(reasons).toMatch(reason);
  expect(reasons).toContain('ordinal.dev/exclude-from-backup');
});
