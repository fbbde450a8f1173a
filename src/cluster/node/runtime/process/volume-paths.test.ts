import { expect, test } from 'vitest';
import { withVolumePaths } from './volume-paths.ts';

const mounts = [
  { hostPath: '/volumes/1', containerPath: '/data', readOnly: false },
  { hostPath: '/volumes/2', containerPath: '/etc/app.d/', readOnly: true },
];
const told = (argv: readonly string[], more = {}) =>
  withVolumePaths({ argv, env: [], mounts, ...more }, '/r');

test.each([
  ['/data', '/r/data'],
  ['--dir=/data/db', '--dir=/r/data/db'],
  ['hostname >/data/name; cat "/data/name"', 'hostname >/r/data/name; cat "/r/data/name"'],
  ["open('/etc/app.d/x')", "open('/r/etc/app.d/x')"],
  ['/usr/bin:/data/bin', '/usr/bin:/r/data/bin'],
])('%s is recognized as a path in a volume', (text, expected) => {
  expect(told([text]).argv).toEqual([expected]);
});

test.each(['/database', '/var/data', 'http://host/data', '/etc/appxd', './data', '~/data'])(
  '%s is not a path in a volume',
  (text) => expect(told([text]).argv).toEqual([text]),
);

test('volume paths are also rewritten in variables and in the working directory', () => {
  const env = [{ name: 'PGDATA', value: '/data/pg' }];
  expect(told([], { env, workingDir: '/data' })).toMatchObject({
    env: [{ name: 'PGDATA', value: '/r/data/pg' }],
    workingDir: '/r/data',
  });
});

test('a container that uses $ORDINAL_ROOT itself gets no path rewritten', () => {
  const env = [{ name: 'PGDATA', value: '/data/pg' }];
  const argv = ['sh', '-c', 'exec postgres -D "$ORDINAL_ROOT"$PGDATA'];
  expect(told(argv, { env })).toMatchObject({ argv, env });
});

test('volume paths are not rewritten if the root path would need shell quoting', () => {
  const argv = ['cat', '/data/x'];
  expect(withVolumePaths({ argv, env: [], mounts }, "/my data's")).toMatchObject({ argv });
});
