// Tests of how layers merge in the kernel's overlay.
import { expect, test } from 'vitest';
import { hardLink, type Layer } from './archive-builder.ts';
import { namesOfImage, type TestImageStore } from './overlay-test-kit.ts';

interface Merge {
  readonly rule: string;
  readonly layers: readonly Layer[];
  readonly shows: readonly string[];
}

/**
 * Test cases from the OCI image specification, and from the tests of umoci and containers/storage.
 */
const merges: readonly Merge[] = [
  {
    rule: 'a whiteout hides a file, a directory and a hidden file of the layers below',
    layers: [
      ['a', 'd/', 'd/x', '.h', 'e/', 'e/.h', 'e/k'],
      ['.wh.a', '.wh.d', '.wh..h', 'e/', 'e/.wh..h'],
    ],
    shows: ['e/', 'e/k'],
  },
  {
    rule: 'a whiteout hides nothing of its own layer, wherever it stands',
    layers: [
      ['a', 'd/', 'd/low'],
      ['.wh.a', 'a', 'd/', 'd/own', '.wh.d', 'n', '.wh.n'],
    ],
    shows: ['a', 'd/', 'd/own', 'n'],
  },
  {
    rule: 'an opaque directory hides all below it, also deep in directories that both have',
    layers: [
      ['a/', 'a/b/', 'a/b/c/', 'a/b/c/bar', 'a/b/x', 'a/y/', 'a/y/z'],
      ['a/', 'a/.wh..wh..opq', 'a/b/', 'a/b/c/', 'a/b/c/foo'],
    ],
    shows: ['a/', 'a/b/', 'a/b/c/', 'a/b/c/foo'],
  },
  {
    rule: 'an opaque whiteout may come last',
    layers: [
      ['a/', 'a/b/', 'a/b/c/', 'a/b/c/bar'],
      ['a/', 'a/b/', 'a/b/c/', 'a/b/c/foo', 'a/.wh..wh..opq'],
    ],
    shows: ['a/', 'a/b/', 'a/b/c/', 'a/b/c/foo'],
  },
  {
    rule: 'an opaque root',
    layers: [
      ['a', 'd/', 'd/x'],
      ['.wh..wh..opq', 'b'],
    ],
    shows: ['b'],
  },
  {
    rule: 'a directory that was removed and made again has only its new files',
    layers: [
      ['d/', 'd/old', 'd/s/', 'd/s/old'],
      ['.wh.d', 'd/', 'd/new', 'd/s/', 'd/s/new'],
    ],
    shows: ['d/', 'd/new', 'd/s/', 'd/s/new'],
  },
  {
    rule: 'whiteouts of what does not exist leave no trace',
    layers: [
      ['d/', 'd/x'],
      ['.wh.no', 'd/.wh.no', 'no/.wh.x', 'no/.wh..wh..opq', 'e/', 'e/.wh.x'],
    ],
    shows: ['d/', 'd/x', 'e/'],
  },
  {
    rule: 'what is hidden in a directory does not bring it back when that is hidden later',
    layers: [
      ['a/', 'a/c/', 'a/c/x', 'b/', 'b/x', 'k/', 'k/x'],
      ['a/c/.wh..wh..opq', 'a/.wh..wh..opq', 'b/.wh.x', '.wh.b', 'k/.wh.x'],
    ],
    shows: ['a/', 'k/'],
  },
  {
    rule: 'a directory that came back in a third layer shows nothing of the first',
    layers: [['d/', 'd/1'], ['.wh.d'], ['d/', 'd/3']],
    shows: ['d/', 'd/3'],
  },
  {
    rule: 'a file replaces a directory, a directory a file',
    layers: [
      ['d/', 'd/x', 'f'],
      ['d', 'f/', 'f/x'],
      ['d/', 'd/new'],
    ],
    shows: ['d/', 'd/new', 'f/', 'f/x'],
  },
  {
    rule: 'the same within one layer',
    layers: [
      ['d/', 'd/low'],
      ['d/', 'd/x', 'd', 'f', 'f/', 'f/x', 'g/', 'g/x', 'g -> f', 'h -> f', 'h/', 'h/x'],
      ['d', 'd/', 'd/x'],
    ],
    shows: ['d/', 'd/x', 'f/', 'f/x', 'g -> f', 'h/', 'h/x'],
  },
  {
    rule: 'a link to a directory below is followed',
    layers: [
      ['usr/', 'usr/bin/', 'usr/bin/a', 'bin -> usr/bin'],
      ['bin/b', 'bin/.wh.a'],
    ],
    shows: ['bin -> usr/bin', 'usr/', 'usr/bin/', 'usr/bin/b'],
  },
  {
    rule: 'a link of the same layer is followed too, also to the root and to nowhere',
    layers: [['s -> /', 't -> ../../../x/y', 's/a', 't/b']],
    shows: ['a', 's -> /', 't -> ../../../x/y', 'x/', 'x/y/', 'x/y/b'],
  },
  {
    rule: 'a directory replaces a link to one',
    layers: [
      ['usr/', 'usr/lib/', 'usr/lib/a', 'lib -> usr/lib'],
      ['lib/', 'lib/b'],
    ],
    shows: ['lib/', 'lib/b', 'usr/', 'usr/lib/', 'usr/lib/a'],
  },
  {
    rule: 'a parent that is a file becomes a directory',
    layers: [['n'], ['n/foo/bar/baz', 'm', 'm/x']],
    shows: ['m/', 'm/x', 'n/', 'n/foo/', 'n/foo/bar/', 'n/foo/bar/baz'],
  },
  {
    rule: 'absolute names are meant from the root of the image',
    layers: [['/a', '/./b/../c']],
    shows: ['a', 'c'],
  },
  {
    rule: 'devices are left out, with what they replace; so are the directories of AUFS',
    layers: [
      ['dev/', 'dev/null', 'd/', 'd/x'],
      [
        { name: 'dev/null', type: 'character-device', devmajor: 1, devminor: 3 },
        { name: 'dev/sda', type: 'block-device', devmajor: 8 },
        { name: 'd', type: 'character-device' },
        hardLink('dev/sdb', 'dev/sda'),
        '.wh..wh.plnk/',
        '.wh..wh.plnk/1.2',
      ],
    ],
    shows: ['dev/'],
  },
];

export function mergeSuite(bench: TestImageStore): void {
  test.each(merges)('$rule', async ({ layers, shows }) => {
    expect(await namesOfImage(bench, await bench.imageOf(...layers))).toEqual(shows);
  });
}
