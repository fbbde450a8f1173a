import { expect, test } from 'vitest';
import { keepsWritesInMemory, mustHaveFiles, savesOnPvc } from './persistence.ts';
import { configAt, serverOf, type ServerParts } from './servers.fixture.ts';

const args = (...words: string[]) => ({ container: { args: words } });
const withFile = (text: string) => ({
  ...args('redis-server', '/conf/redis.conf'),
  ...configAt('/conf', { 'redis.conf': text }),
});
const aofEnabled = (value: string) => ({ env: [{ name: 'REDIS_AOF_ENABLED', value }] });
const fromSecret = (name: string) => ({
  container: {
    args: ['redis-server', `$(${name})`],
    env: [{ name, valueFrom: { secretKeyRef: { name: 'login', key: 'a' } } }],
  },
});

test.for<[string, string, ServerParts, boolean]>([
  ['redis:7', 'its defaults', {}, true],
  ['valkey/valkey:8', 'its defaults', {}, true],
  ['eqalpha/keydb', 'its defaults', {}, true],
  ['redis:7', 'a password from a Secret', fromSecret('REDIS_PASSWORD'), true],
  ['redis:7', 'a config file without the option', withFile('maxmemory 1gb'), true],
  ['bitnami/redis:7', 'the option off', withFile('appendonly no'), true],
  ['redis:7', 'the option on', args('--appendonly', 'yes'), false],
  ['redis:7', 'the option on in its file', withFile('appendonly yes'), false],
  ['redis:7', 'a file that includes another', withFile('include /other.conf'), false],
  ['redis:7', 'a file that is not known', args('/etc/redis/redis.conf'), false],
  ['redis:7', 'arguments from a Secret', fromSecret('REDIS_ARGS'), false],
  ['redis:7', 'a script', { container: { command: ['/start.sh'] } }, false],
  ['bitnami/redis:7', 'a variable that turns it off', { container: aofEnabled('no') }, true],
  [
    'bitnami/redis:7',
    'a variable that overrides its file',
    { ...withFile('appendonly no'), container: aofEnabled('yes') },
    false,
  ],
  ['bitnami/redis:7', 'its defaults', {}, false],
  ['postgres:17', 'its defaults', {}, false],
])('whether %s with %s is known to have unsaved writes', ([image, , parts, expected]) => {
  expect(keepsWritesInMemory(serverOf(image, { mountPath: '/data', ...parts }))).toBe(expected);
});

test.for<[string, string, ServerParts, string?]>([
  ['redis:7', 'its defaults', {}],
  ['redis:7', 'the option on', args('--appendonly', 'yes'), 'certainly'],
  ['redis:7', 'the option on in its file', withFile('appendonly yes'), 'certainly'],
  ['redis:7', 'the option on in an unused file', configAt('/conf', { a: 'appendonly yes' })],
  ['redis:7', 'a variable that it ignores', { container: aofEnabled('yes') }],
  ['redis:7', 'a script', args('sh', '-c', 'a && redis-server --appendonly yes'), 'probably'],
  ['postgres:17', 'its defaults', {}, 'certainly'],
])('whether %s with %s must have files', ([image, , parts, expected]) => {
  expect(mustHaveFiles(serverOf(image, { mountPath: '/data', ...parts }))).toBe(expected);
});

test.for<[object, string, boolean]>([
  [{ ports: [{ containerPort: 6379 }] }, '/data', true],
  [{ ports: [{ containerPort: 6379 }] }, '/store', false],
  [{ command: ['redis-server'] }, '/data', true],
  [{ command: ['redis-server'] }, '/store', false],
  [{ command: ['redis-server', '--dir', '/store'] }, '/store', true],
  [{ command: ['redis-server', '--dir', '/store'] }, '/data', false],
])('whether an unknown image with %j saves on a PVC at %s', ([container, mountPath, expected]) => {
  expect(savesOnPvc(serverOf('shop/sessions:1', { container, mountPath }))).toBe(expected);
});
