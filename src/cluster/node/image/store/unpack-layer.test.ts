import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { skipWithout } from '../../runtime/needs-tools.fixture.ts';
import { skipFor } from '../../runtime/skip-reasons.fixture.ts';
import { hardLink, type Layer } from './testing/archive-builder.ts';
import { attributeSuite } from './testing/attribute-suite.ts';
import { mergeSuite } from './testing/merge-suite.ts';
import {
  OWN_NAMESPACE,
  createTestImageStore,
  overlayUnavailableReason,
} from './testing/overlay-test-kit.ts';

beforeEach((context) => skipWithout(context, ['tar']));

const bench = await createTestImageStore(OWN_NAMESPACE);
const refusal = await overlayUnavailableReason(bench);
const victim = join(bench.directory, 'victim');
writeFileSync(victim, 'untouched');

describe('layers', skipFor(refusal), () => {
  mergeSuite(bench);
  attributeSuite(bench);
});

/** An overlay file system, such as a container's disk, does not allow creating whiteouts. */
const withoutWhiteouts = ['sh', '-c', '[ "$1" = mknod ] || exec "$@"; exit 1', 'sh'];
const onOverlay = await createTestImageStore({ ids: OWN_NAMESPACE.ids, prefix: withoutWhiteouts });

describe('layers that can hide nothing', skipFor(refusal), () => {
  mergeSuite(onOverlay);
});

const outside = '../'.repeat(30) + victim.slice(1);

/** Each would touch a file outside the layer, or is malformed. */
const refused: readonly (readonly [string, Layer, RegExp])[] = [
  ['a name that leaves the root', [`../${victim}`], /points outside the image/],
  ['one that begins at the root', [`/${outside}`], /points outside the image/],
  ['a hard link to the outside', [hardLink('a', outside)], /points outside the image/],
  ['a link for the root', [{ name: '/', type: 'symlink', linkname: bench.directory }], /the root/],
  ['a link for the root, CVE-2021-29136', [{ name: '/.', type: 'symlink', linkname: '/' }], /root/],
  ['a file for the root', [{ name: './', type: 'file' }], /the root of the image a file/],
  ['a whiteout without a name', ['d/', 'd/.wh.'], /whiteout without a name: d\/.wh./],
  ['a hard link to nothing', [hardLink('a', 'b')], /hard link, a, to b, which is missing/],
  ['a hard link to a directory', ['d/', hardLink('a', 'd')], /which is a directory/],
  ['a circle of links', ['a -> b', 'b -> a', 'a/x'], /symbolic link loop/],
];

describe('archives that are refused', () => {
  test.each(refused)(
    'unpacking fails and writes nothing outside the layer: %s',
    async (_, entries, message) => {
      await expect(bench.imageOf(entries)).rejects.toThrow(message);
      expect(readFileSync(victim, 'utf8')).toBe('untouched');
      expect(readdirSync(join(bench.directory, 's/imports'))).toEqual([]);
    },
  );

  test('symlinks that point outside the layer are kept, but unpacking never writes through them to the host', async () => {
    const evil = [`l -> ${outside}`, 'l', `m -> ${bench.directory}`, 'm/victim', `n -> ${victim}`];
    const image = await bench.imageOf([
      ...evil,
      hardLink('o', 'n'),
      { name: 'n', content: 'evil' },
    ]);
    expect(readFileSync(victim, 'utf8')).toBe('untouched');
    const [lower = ''] = image.lowerDirectories;
    expect(readFileSync(join(lower, victim), 'utf8')).toBe('m/victim');
    expect(existsSync(join(lower, 'l'))).toBe(true);
  });
});
