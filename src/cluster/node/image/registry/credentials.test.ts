import { chmod, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { systemClock } from '../../../../core/base/clock.ts';
import {
  joinKeyrings,
  registriesKeyring,
  secretKeyring,
  userKeyring,
  type Keyring,
} from './credentials.ts';
import { readRegistriesFile } from './registries-file.ts';

const base64 = (text: string) => Buffer.from(text).toString('base64');
const configOf = (logins: Record<string, string>) =>
  JSON.stringify({
    auths: Object.fromEntries(
      Object.entries(logins).map(([host, login]) => [host, { auth: base64(login) }]),
    ),
  });
const secret = (name: string, content: string) => ({
  metadata: { name, namespace: 'default' },
  type: 'kubernetes.io/dockerconfigjson',
  data: { '.dockerconfigjson': base64(content) },
});
/** `USERNAME of SOURCE`, best first. */
const lookup = async (keyring: Keyring, host = 'docker.io') => {
  const { credentials, notes } = await keyring.lookup(host, 'library/redis');
  return { logins: credentials.map(({ username, source }) => `${username} of ${source}`), notes };
};

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ordinal-credentials-'));
});
afterEach(() => rm(folder, { recursive: true }));

const write = async (name: string, content: string | Buffer) => {
  const path = join(folder, name);
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, content);
  return path;
};
const user = (env: Record<string, string> = {}, helperTimeoutMs = 20_000) => {
  const PATH = `${folder}/bin:${process.env['PATH']}`;
  const options = { clock: systemClock, home: folder, uid: 12_345, helperTimeoutMs };
  return userKeyring({ ...options, env: { PATH, XDG_RUNTIME_DIR: `${folder}/run`, ...env } });
};

describe('pull secrets', () => {
  test("of the types dockerconfigjson and dockercfg are used in the pod's order, and no others", async () => {
    const old = {
      metadata: { name: 'old', namespace: 'shop' },
      type: 'kubernetes.io/dockercfg',
      data: { '.dockercfg': base64(`{"docker.io": {"auth": "${base64('b:x')}"}}`) },
    };
    const opaque = { ...secret('c', configOf({ 'docker.io': 'c:x' })), type: 'Opaque' };
    const keyring = secretKeyring([
      secret('regcred', configOf({ 'https://index.docker.io/v1/': 'a:x', 'quay.io': 'q:x' })),
      old,
      opaque,
    ]);
    expect(await lookup(keyring)).toEqual({
      logins: ['a of secret default/regcred', 'b of secret shop/old'],
      notes: [],
    });
  });

  test('that are malformed are reported by name, without revealing their content', async () => {
    const keyring = secretKeyring([secret('a', '{"auths": geheim}'), secret('b', '[]')]);
    expect((await lookup(keyring)).notes).toEqual([
      'secret default/a is not valid JSON',
      'secret default/b is not a JSON object',
    ]);
  });
});

test("credentials are tried in the order: pull secrets, registries.yaml, the user's Docker config", async () => {
  await write('.docker/config.json', configOf({ 'docker.io': 'user:x' }));
  const registries = readRegistriesFile('configs: {docker.io: {auth: {username: machine}}}');
  const keyring = joinKeyrings([
    secretKeyring([secret('regcred', configOf({ 'docker.io': 'pod:x' }))]),
    registriesKeyring(registries),
    user(),
  ]);
  expect((await lookup(keyring)).logins).toEqual([
    'pod of secret default/regcred',
    'machine of registries.yaml',
    `user of ${folder}/.docker/config.json`,
  ]);
  expect((await lookup(keyring, 'quay.io')).logins).toEqual([]);
});

describe('logins of the user', () => {
  test('are read from the Docker and podman files, honouring DOCKER_CONFIG and REGISTRY_AUTH_FILE', async () => {
    const config = (name: string) => configOf({ 'docker.io': `${name}:x` });
    await write('.docker/config.json', config('home'));
    await write('elsewhere/config.json', config('elsewhere'));
    await write('run/containers/auth.json', config('podman'));
    await write('.config/containers/auth.json', config('settings'));
    const file = await write('own.json', config('own'));
    const names = async (env?: Record<string, string>) =>
      (await lookup(user(env))).logins.map((login) => login.split(' ')[0]);
    expect(await names()).toEqual(['home', 'podman', 'settings']);
    expect(await names({ DOCKER_CONFIG: `${folder}/elsewhere`, REGISTRY_AUTH_FILE: file })).toEqual(
      ['elsewhere', 'own'],
    );
  });

  test('a login that is added to the file is used at the next lookup', async () => {
    const keyring = user();
    expect(await lookup(keyring)).toEqual({ logins: [], notes: [] });
    const text = Buffer.from(`\ufeff${configOf({ 'docker.io': 'new:x' })}`, 'utf16le');
    const path = await write('.docker/config.json', text);
    expect((await lookup(keyring)).logins).toEqual([`new of ${path}`]);
  });

  test('an unreadable or malformed credentials file is named in a note', async () => {
    const path = await write('.docker/config.json', '{"auths": geheim');
    const latin = await write('.config/containers/auth.json', Buffer.from('{\n"ä": 1}', 'latin1'));
    await mkdir(join(folder, 'run/containers/auth.json'), { recursive: true });
    expect((await lookup(user())).notes).toEqual([
      `${path} is not valid JSON`,
      `cannot read ${folder}/run/containers/auth.json: EISDIR`,
      `${latin} has characters in line 2 that are not UTF-8; save it as UTF-8`,
    ]);
  });
});

describe('credential helpers', () => {
  const helper = async (name: string, script: string) => {
    const path = await write(`bin/docker-credential-${name}`, `#!/bin/sh\n${script}\n`);
    await chmod(path, 0o755);
  };
  /** Prints the server it was asked for as the name of the user. */
  const echo = `test "$1" = get && read -r s; echo "{\\"Username\\": \\"$s\\", \\"Secret\\": \\"x\\"}"`;

  test('a helper for one host wins over credsStore', async () => {
    await helper('all', echo);
    await helper('quay', 'echo \'{"Username": "<token>", "Secret": "refresh"}\'');
    const text = '{"credsStore": "all", "credHelpers": {"quay.io": "quay"}}';
    const path = await write('.docker/config.json', text);
    expect((await lookup(user())).logins).toEqual([`https://index.docker.io/v1/ of ${path}`]);
    expect((await lookup(user(), 'ghcr.io')).logins).toEqual([`ghcr.io of ${path}`]);
    const { credentials } = await user().lookup('quay.io', 'a');
    expect(credentials).toEqual([{ identityToken: 'refresh', source: path }]);
  });

  test.each([
    ['missing', undefined, 'docker-credential-missing is not installed'],
    ['../evil', undefined, '"docker-credential-../evil" is not a valid program name'],
    [
      'locked',
      'echo "store is locked"; exit 1',
      'docker-credential-locked failed: store is locked',
    ],
    ['leaky', `${echo}; exit 1`, 'docker-credential-leaky failed: no reason given'],
    ['odd', 'echo geheim', 'docker-credential-odd did not return valid JSON'],
  ])(
    'the failing helper "%s" causes a note, and the other credentials are still used',
    async (name, script, fault) => {
      if (script !== undefined) await helper(name, script);
      const login = { auth: base64('me:x') };
      const text = JSON.stringify({ credsStore: name, auths: { 'docker.io': login } });
      const path = await write('.docker/config.json', text);
      expect(await lookup(user())).toEqual({
        logins: [`me of ${path}`],
        notes: [`${fault} (configured in ${path})`],
      });
    },
  );

  test('a helper that has no credentials causes no note', async () => {
    await helper('empty', 'echo "credentials not found in native keychain"; exit 1');
    await write('.docker/config.json', '{"credsStore": "empty"}');
    expect(await lookup(user())).toEqual({ logins: [], notes: [] });
  });

  test('a helper that hangs is killed together with its child processes', async () => {
    const pidFile = join(folder, 'pid');
    // The child holds the output open.
    await helper('slow', `sleep 1000 & echo $! > ${pidFile}; wait`);
    const path = await write('.docker/config.json', '{"credsStore": "slow"}');
    const { notes } = await lookup(user({}, 1_000));
    expect(notes).toEqual([
      `docker-credential-slow did not respond within 1 s (configured in ${path})`,
    ]);
    const pid = Number(await readFile(pidFile, 'utf8'));
    // Gone, or a zombie.
    const state = () => readFile(`/proc/${pid}/stat`, 'utf8').catch(() => 'gone Z');
    await expect.poll(state).toMatch(/ Z/);
  });
});
