import { expect, it } from 'vitest';
import { mayWrite, writtenHostPaths } from './closed-folders.ts';

const user = { uid: 1000, gid: 1000, supplementalGroups: [50] };

it.each([
  ['of the user', { uid: 1000, gid: 7, mode: 0o40700 }, true],
  ['of root', { uid: 0, gid: 0, mode: 0o40755 }, false],
  ['of a group of the user', { uid: 0, gid: 50, mode: 0o40775 }, true],
  ['that is closed to its own user', { uid: 1000, gid: 50, mode: 0o40577 }, false],
  ['for everybody', { uid: 0, gid: 0, mode: 0o41777 }, true],
])('mayWrite() decides whether the user can write to a folder %s', (_, folder, expected) => {
  expect(mayWrite(folder, user)).toBe(expected);
  expect(mayWrite(folder, { ...user, uid: 0 })).toBe(true);
});

it('writtenHostPaths() lists only writable mounts of hostPath volumes', () => {
  const hostPath = { path: '/src' };
  const volumes = [{ name: 'a', hostPath }, { name: 'b', hostPath }, { name: 'c' }];
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec: { volumes } };
  const volumeMounts = volumes.map(({ name }) => ({
    name,
    mountPath: `/${name}`,
    readOnly: name === 'b',
  }));
  expect(
    writtenHostPaths({ ...pod, spec: { volumes, containers: [] } }, { name: 'm', volumeMounts }),
  ).toEqual(['a']);
});
