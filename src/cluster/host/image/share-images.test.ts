import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { dataDirectory, type DataDirectory } from '../directory/data-directory.ts';
import { sharedImagesDirectory, shareImages } from './share-images.ts';

let home: string;
let shared: string;

beforeEach(() => {
  home = realpathSync(mkdtempSync(join(tmpdir(), 'ordinal-share-')));
  vi.stubEnv('XDG_DATA_HOME', join(home, 'data'));
  shared = sharedImagesDirectory(process.env);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(home, { recursive: true, force: true });
});

function cluster(name: string, image?: string): DataDirectory {
  const directory = dataDirectory(join(home, name));
  mkdirSync(directory.images, { recursive: true });
  if (image !== undefined) writeFileSync(join(directory.images, image), image);
  return directory;
}

test('all clusters share one image folder', () => {
  for (const directory of [cluster('a'), cluster('b')]) {
    shareImages(directory, { isOwner: false });
    shareImages(directory, { isOwner: true });
    expect(realpathSync(directory.images)).toBe(shared);
  }
});

test("an early cluster's image folder becomes the shared folder, or stays separate if a shared folder exists", () => {
  const first = cluster('first', 'one');
  const second = cluster('second', 'two');
  shareImages(first, { isOwner: false });
  expect(lstatSync(first.images).isDirectory()).toBe(true); // its server may be at work
  shareImages(first, { isOwner: true });
  shareImages(second, { isOwner: true });
  expect(realpathSync(first.images)).toBe(shared);
  expect(readFileSync(join(first.images, 'one'), 'utf8')).toBe('one');
  expect(readFileSync(join(second.images, 'two'), 'utf8')).toBe('two');
  expect(lstatSync(second.images).isDirectory()).toBe(true);
});

test("a user's custom images symlink is kept, and a symlink copied from another user or machine is recreated", () => {
  const own = dataDirectory(join(home, 'own'));
  const copied = dataDirectory(join(home, 'copied'));
  for (const { root } of [own, copied]) mkdirSync(root);
  mkdirSync(join(home, 'disk'));
  symlinkSync(join(home, 'disk'), own.images);
  symlinkSync('/home/somebody/.local/share/ordinal.images', copied.images);
  for (const directory of [own, copied]) shareImages(directory, { isOwner: true });
  expect(realpathSync(own.images)).toBe(join(home, 'disk'));
  expect(realpathSync(copied.images)).toBe(shared);
});
