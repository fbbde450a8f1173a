import {
  chmodSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { findExecutable } from './find-executable.ts';
import { RootView } from './root-view.ts';
import { temporaryDirectory } from './testing/runtime-test-kit.ts';

let dir = '';
let view = new RootView();
const lower = (path: string) => join(dir, 'lower', path);
const upper = (path: string) => join(dir, 'upper', path);
beforeEach(() => {
  dir = temporaryDirectory();
  for (const path of ['lower/etc', 'lower/var', 'lower/bin', 'upper', 'run', 'ro']) {
    mkdirSync(join(dir, path), { recursive: true });
  }
  symlinkSync('/run', lower('var/run'));
  symlinkSync('../run/stub', lower('etc/resolv.conf'));
  symlinkSync('loop', lower('loop'));
  writeFileSync(lower('etc/passwd'), 'root');
  view = new RootView();
  view.add({ at: '/', writable: upper(''), lowers: [lower('')] });
  view.add({ at: '/run', writable: join(dir, 'run'), lowers: [] });
  view.add({ at: '/ro', writable: undefined, lowers: [join(dir, 'ro')] });
});
afterEach(() => rmSync(dir, { recursive: true }));

test('resolve() follows links as the container would, not as the host', () => {
  expect(view.resolve('/var/run/secrets/x')).toBe('/run/secrets/x');
  expect(view.resolve('/etc/resolv.conf')).toBe('/run/stub');
  expect(view.resolve('/a//b/../../../c/.')).toBe('/c');
  expect(() => view.resolve('/loop/x')).toThrow('too many symbolic links');
});

test('hostPath() prefers the file in the writable layer', () => {
  expect(view.hostPath('/etc/passwd')).toBe(lower('etc/passwd'));
  view.placeFile('/etc/passwd', 'mine');
  expect(view.hostPath('/etc/passwd')).toBe(upper('etc/passwd'));
  expect(view.hostPath('/nothing')).toBe(undefined);
});

test('placeFile() replaces a symlink, keeps directory modes, and refuses read-only paths', () => {
  chmodSync(lower('etc'), 0o751);
  expect(view.placeFile('/etc/resolv.conf', 'ours')).toBe(true);
  expect(readFileSync(upper('etc/resolv.conf'), 'utf8')).toBe('ours');
  expect(statSync(upper('etc')).mode & 0o777).toBe(0o751);
  expect(view.placeFile('/ro/file', '')).toBe(false);
});

test('ensureMountPoint() creates a missing mount point in the topmost layer for that path', () => {
  view.ensureMountPoint('/run/secrets/kubernetes.io', 'directory');
  expect(statSync(join(dir, 'run/secrets/kubernetes.io')).isDirectory()).toBe(true);
  view.ensureMountPoint('/var/lib/file', 'file');
  expect(statSync(upper('var/lib/file')).isFile()).toBe(true);
  expect(() => view.ensureMountPoint('/etc/passwd', 'directory')).toThrow('another type of file');
  expect(() => view.ensureMountPoint('/ro/x', 'directory')).toThrow('/ro is read-only');
});

test('findExecutable() searches PATH, and resolves a relative path from the working directory', () => {
  writeFileSync(lower('bin/tool'), '', { mode: 0o755 });
  expect(() => findExecutable(view, 'tool', { path: '/x:/bin', cwd: '/' })).not.toThrow();
  expect(() => findExecutable(view, './tool', { path: '', cwd: '/bin' })).not.toThrow();
  expect(() => findExecutable(view, '/bin', { path: '', cwd: '/' })).toThrow('permission denied');
});
