import { expect, test } from 'vitest';
import type { Container } from '../../../../core/api/generated/types.ts';
import { checkedApplicationOf } from '../subject.ts';
import { findCredentials } from './credentials.ts';
import { findServedDatabases } from './find-databases.ts';
import { secret, store } from './manifests.fixture.ts';
import type { GivenCredentials } from './settings.ts';

/** The pod has the Secret `auth` as a volume, which `mounted` mounts. */
function credentialsOf(
  container: Partial<Container>,
  values: Record<string, string> = {},
  given: GivenCredentials = {},
) {
  const volumes = [{ name: 'auth', secret: { secretName: 'auth' } }];
  const subject = checkedApplicationOf([store('db', [container], volumes), secret('auth', values)]);
  const [found] = findServedDatabases(subject, {});
  if (!found) throw new Error('no database was found');
  return findCredentials(subject, found.servers, given);
}

const mounted = { volumeMounts: [{ name: 'auth', mountPath: '/auth' }] };
const variables = (values: Record<string, string>) => ({
  env: Object.entries(values).map(([name, value]) => ({ name, value })),
});

test('the user, the password and the database are read from environment variables', () => {
  const env = variables({ POSTGRES_USER: 'shop', POSTGRES_PASSWORD: 'one', POSTGRES_DB: 'orders' });
  const { logins, source } = credentialsOf({ image: 'postgres', ...env });
  expect(logins[0]).toMatchObject({ user: 'shop', password: 'one', database: 'orders' });
  expect(source).toBe('variable POSTGRES_PASSWORD');
});

test("the administrator's password is tried first, then the application's, then the replication password", () => {
  const values = {
    MYSQL_REPLICATION_PASSWORD: 'three',
    MYSQL_PASSWORD: 'two',
    MYSQL_ROOT_PASSWORD: 'one',
  };
  const envFrom = [{ secretRef: { name: 'auth' } }];
  const { logins } = credentialsOf({ image: 'mysql', envFrom }, values);
  expect(logins.slice(0, 3).map(({ password }) => password)).toEqual(['one', 'two', 'three']);
});

test('a password is read from the mounted file that a *_FILE variable names, without its line break', () => {
  const env = variables({ POSTGRES_PASSWORD_FILE: '/auth/b' });
  const { logins } = credentialsOf(
    { image: 'postgres', ...env, ...mounted },
    { a: 'x', b: 'one\n' },
  );
  expect(logins[0]).toMatchObject({ password: 'one', source: 'key b of Secret auth' });
});

test.each([
  ['port 6379\n# requirepass old\nrequirepass "one"\n', ''],
  ['user default off\nuser shop on >one ~* +@all\n', 'shop'],
])('a password is found in the mounted file %j', (text, user) => {
  const { logins } = credentialsOf({ image: 'redis', ...mounted }, { 'redis.conf': text });
  expect(logins).toContainEqual({ user, password: 'one', source: 'key redis.conf of Secret auth' });
  expect(logins.map(({ password }) => password)).not.toContain('old');
});

test.each([[['--requirepass', 'one']], [['--requirepass=$(A)']], [['exec x --requirepass "one"']]])(
  'a password is found in the arguments %j',
  (args) => {
    const { logins } = credentialsOf({ image: 'redis', args, ...variables({ A: 'one' }) });
    expect(logins[0]).toMatchObject({ password: 'one', source: 'the arguments of container main' });
  },
);

test('switches and references are not taken for passwords', () => {
  const env = variables({ ALLOW_EMPTY_PASSWORD: 'yes', REDIS_PASSWORD: '${OTHER}' });
  expect(credentialsOf({ image: 'redis', ...env }).logins).toEqual([
    { user: '', source: 'no password' },
  ]);
});

test('a given password is the only one that is tried', () => {
  const container = { image: 'redis', ...variables({ REDIS_PASSWORD: 'found' }) };
  const given = { user: 'shop', passwordSecret: 'auth/key' };
  expect(credentialsOf(container, { key: 'one' }, given).logins).toEqual([
    { user: 'shop', password: 'one', source: 'key key of Secret auth' },
  ]);
});

test('TLS is tried first if it is enabled, and uses the mounted certificate', () => {
  const pem = (type: string, text: string) => `-----BEGIN ${type}-----\n${text}\n`;
  const cert = pem('CERTIFICATE', 'own');
  const key = pem('PRIVATE KEY', 'own');
  const files = { 'ca.crt': pem('CERTIFICATE', 'ca'), 'tls.crt': cert, 'tls.key': key };
  const transportsOf = (more: Partial<Container>) =>
    credentialsOf({ image: 'redis', ...more }, files).transports;
  expect(transportsOf({})).toEqual([null, {}]);
  expect(transportsOf({ args: ['--tls-port', '6379'] })).toEqual([{}, null]);
  expect(transportsOf(mounted)).toEqual([{ cert, key }, {}, null]);
});
