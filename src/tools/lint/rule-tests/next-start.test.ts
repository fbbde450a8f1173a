import { expect, test } from 'vitest';
import { linesOf, mountAt, object, set } from '../manifests.fixture.ts';

const findingOf = (rule: 'floating-tag' | 'keys-lost-on-stop', container: object, more = {}) => {
  const { pod, objects = [] } = more as { pod?: object; objects?: never[] };
  return linesOf(rule)({ current: [set('db', { container, ...(pod && { pod }) }), ...objects] });
};

test('only a tag that is pulled at each start, and may bring a major version, gives a warning', () => {
  const found = (container: object) => findingOf('floating-tag', container);
  expect(found({ image: 'postgres' })).toMatch(/^warning: .*postgres is pulled at each start/);
  expect(found({ image: 'mongo:latest' })).toMatch(/^warning: /);
  expect(found({ image: 'postgres:alpine', imagePullPolicy: 'Always' })).toMatch(/^warning: /);
  expect(found({ image: 'postgres:alpine' })).toBe('');
  expect(found({ image: 'postgres:17', imagePullPolicy: 'Always' })).toBe('');
  expect(found({ image: 'redis:latest' })).toBe('');
});

const redis = (shell: string, script: string, image = 'redis:7') => ({
  image,
  command: [shell, '-c', script],
});

test.for<[object, boolean]>([
  [redis('sh', 'redis-server --dir /data; echo ended'), true],
  [redis('bash', 'redis-server --dir /data 2>&1 | tee /tmp/log'), true],
  [redis('bash', 'redis-server --dir /data & wait'), true],
  // Debian's sh does not replace itself with its last command.
  [redis('sh', 'redis-server --dir /data'), true],
  [{ image: 'redis/redis-stack-server:7.4.0-v1' }, true],
  [redis('sh', 'redis-server --dir /data', 'redis:7-alpine'), false],
  [redis('bash', 'umask 77 && redis-server --dir /data 2>&1'), false],
  [redis('sh', 'umask 77; exec redis-server --dir /data'), false],
  [redis('sh', 'trap "redis-cli shutdown" TERM; redis-server --dir /data & wait'), false],
  [redis('sh', 'redis-server --appendonly yes; echo ended'), false],
  [redis('sh', 'redis-server --save ""; echo ended'), false],
  [{ image: 'redis/redis-stack', env: [{ name: 'REDIS_ARGS', value: '--appendonly yes' }] }, false],
  [{ image: 'redis:7', args: ['--dir', '/data'] }, false],
])('the Redis %j loses keys: %s', ([container, loses]) => {
  const found = findingOf('keys-lost-on-stop', { ...mountAt('/data'), ...container });
  expect(found).toMatch(loses ? /^warning: .*never gets SIGTERM/ : /^$/);
});

test.for([
  ['exec redis-server --dir /data', false],
  ['redis-server --dir /data', true],
] as const)('a mounted script with `%s` loses keys: %s', ([line, loses]) => {
  const data = { 'start.sh': `#!/bin/bash\n${line}\n` };
  const volumeMounts = [...mountAt('/data').volumeMounts, { name: 'bin', mountPath: '/scripts' }];
  const container = { image: 'redis:7', command: ['bash', '/scripts/start.sh'], volumeMounts };
  const found = findingOf('keys-lost-on-stop', container, {
    pod: { volumes: [{ name: 'bin', configMap: { name: 'bin' } }] },
    objects: [object('v1 ConfigMap', 'bin', { data })],
  });
  expect(found !== '').toBe(loses);
});
