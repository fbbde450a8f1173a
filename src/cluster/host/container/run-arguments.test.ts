import { expect, test } from 'vitest';
import { assertMountable, pathInContainer, runArguments } from './run-arguments.ts';

test('the Docker container gets three added capabilities, and publishes only the API port on loopback', () => {
  const record = {
    name: 'ordinal-1',
    root: '/data',
    image: 'image',
    port: 7,
    mounts: ['C:\\my app'],
  };
  const words = runArguments(
    { command: 'docker', isPodman: false },
    { ...record, engine: 'docker', options: {}, isStopped: false },
    ['--nodes=2'],
  );
  expect(
    words.filter((word) => /^--(cap-add|privileged|publish|mount|network|pid)/.test(word)),
  ).toEqual([
    '--cap-add=SYS_ADMIN',
    '--cap-add=NET_ADMIN',
    '--cap-add=SYS_PTRACE',
    '--publish=127.0.0.1:7:6443',
    '--mount=type=bind,source=C:\\my app,target=/c/my app',
  ]);
  expect(words.slice(-4)).toEqual(['image', 'container', 'serve', '--nodes=2']);
});

test.each(['/Users/me/app', '/var/folders/a', '/usrs'])(
  'the host path %s is mounted at the same path in the container',
  (path) => {
    assertMountable(path);
    expect(pathInContainer(path)).toBe(path);
  },
);

test.each(['/', '/usr/local', '/var', '/var/lib/ordinal/a', '/a,readonly', '\\\\server\\share'])(
  'the host path %s is refused as a mount',
  (path) => expect(() => assertMountable(path)).toThrow('cannot mount'),
);
