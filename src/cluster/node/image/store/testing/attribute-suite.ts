// Tests of how unpacking preserves file attributes, names and links.
import { appendFileSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { commandRunner } from '../../../runtime/command-runner.ts';
import { hardLink } from './archive-builder.ts';
import { namesOfImage, runInImage, type TestImageStore } from './overlay-test-kit.ts';

/** The number of owners that a non-root user has in a namespace with subordinate IDs. */
const RANGE = 65_536;

export function attributeSuite(bench: TestImageStore): void {
  /** The expected owner on disk of a file that the archive assigns to `id`. */
  const owner = (id: number) => {
    if (bench.ids === 'single') return 0;
    return bench.prefix.length > 0 && id >= RANGE ? 65_534 : id;
  };

  test('unpacking keeps owners, modes, times and extended attributes, also of links', async () => {
    const image = await bench.imageOf([
      { name: './', mode: 0o751, uid: 5, gid: 6, mtime: 11 },
      { name: 'd/', mode: 0o1770, gid: 7, pax: { uid: '3000000', mtime: '12.5' } },
      {
        name: 'd/f',
        mode: 0o4755,
        uid: 9,
        gid: 8,
        mtime: 13,
        pax: { 'SCHILY.xattr.user.a': 'b=c\n' },
      },
      { name: 'd/l', type: 'symlink', linkname: 'f', uid: 4, gid: 4, mtime: 14 },
      { name: 'p', type: 'fifo', mode: 0o600, mtime: 15 },
    ]);
    const [lower = ''] = image.lowerDirectories;
    const find = ['find', '.', '-printf', '%p %y %m %U %G %T@\\n'];
    const { stdout } = await commandRunner([...bench.prefix, 'env', '-C', lower]).run(find);
    expect(stdout.trim().split('\n').sort()).toEqual([
      `. d 751 ${owner(5)} ${owner(6)} 11.0000000000`,
      `./d d 1770 ${owner(3_000_000)} ${owner(7)} 12.5000000000`,
      `./d/f f 4755 ${owner(9)} ${owner(8)} 13.0000000000`,
      `./d/l l 777 ${owner(4)} ${owner(4)} 14.0000000000`,
      './p p 600 0 0 15.0000000000',
    ]);
    const script = 'import os; print(os.getxattr("d/f", "user.a"))';
    expect(await runInImage(bench, image, ['python3', '-c', script])).toBe("b'b=c\\n'\n");
  });

  test('unpacking keeps the binary file capabilities of programs', async () => {
    const value = '\x01\0\0\x02\0 '.padEnd(20, '\0');
    const pax = { 'SCHILY.xattr.security.capability': value };
    const image = await bench.imageOf([{ name: 'ping', mode: 0o755, pax }]);
    const script = 'import os; print(os.getxattr("ping", "security.capability").hex())';
    const text = await runInImage(bench, image, ['python3', '-c', script]);
    expect(text.trim()).toBe(Buffer.from(value).toString('hex'));
  });

  test('overlay attributes in a layer are ignored, so they hide no files', async () => {
    const names = ['trusted.overlay.opaque', 'user.overlay.opaque'];
    const pax = Object.fromEntries(names.map((name) => [`SCHILY.xattr.${name}`, 'y']));
    const image = await bench.imageOf(['d/', 'd/x'], [{ name: 'd/', pax }, 'd/y']);
    expect(await namesOfImage(bench, image)).toEqual(['d/', 'd/x', 'd/y']);
  });

  test.each([
    '--format=gnu',
    '--sparse-version=0.0',
    '--sparse-version=0.1',
    '--sparse-version=1.0',
  ])('a sparse file from tar %s is unpacked with its holes', async (form) => {
    const file = join(bench.directory, `holes${form}`);
    writeFileSync(file, 'begin');
    truncateSync(file, 5_000_000);
    appendFileSync(file, 'end');
    const argv = ['tar', '-S', '--format=pax', form, '-C', bench.directory, '-c'];
    const packed = join(bench.directory, 'holes.tar');
    await commandRunner().run([...argv, '-f', packed, `holes${form}`]);
    const tar = readFileSync(packed);
    const image = await bench.imageOfTars([tar]);
    const name = join(image.lowerDirectories[0] ?? '', `holes${form}`);
    expect(readFileSync(name).equals(readFileSync(file))).toBe(true);
    expect(statSync(name).blocks).toBeLessThan(100);
  });

  test('a directory that a layer only implies keeps its attributes from lower layers', async () => {
    const described = { name: 'd/', mode: 0o700, uid: 3, gid: 4, mtime: 20 };
    const image = await bench.imageOf(['x', described, 'd/a'], ['d/b', 'd/n/c', 'd/.wh.a']);
    const find = ['find', 'd', '-type', 'd', '-printf', '%p %m %U %G %Ts\\n'];
    const text = await runInImage(bench, image, find);
    expect(text.split('\n').sort()).toEqual([
      '',
      `d 700 ${owner(3)} ${owner(4)} 20`,
      'd/n 755 0 0 0',
    ]);
  });

  test('the last entry of a directory decides its attributes, also after a file in it is replaced', async () => {
    const image = await bench.imageOf([
      { name: 'd/', mode: 0o700, mtime: 1 },
      'd/e/',
      'd/e/x',
      { name: 'd/', mode: 0o555, mtime: 2 },
      'd/e',
      'd/f',
    ]);
    const text = await runInImage(bench, image, ['stat', '-c', '%a %Y', 'd']);
    expect(text).toBe('555 2\n');
  });

  test('hard links work within a layer, to symlinks, to lower layers and to replaced files', async () => {
    const image = await bench.imageOf(
      ['a', 's -> a', 'c'],
      [hardLink('b', 'a'), hardLink('t', 's'), 'c', hardLink('d', '/c'), hardLink('e', 'b'), 'a'],
    );
    expect(await namesOfImage(bench, image)).toEqual(['a', 'b', 'c', 'd', 'e', 's -> a', 't -> a']);
    const text = await runInImage(bench, image, ['stat', '-c', '%n %i', 'a', 'b', 'c', 'd', 'e']);
    const inodes = new Map(
      text
        .trim()
        .split('\n')
        .map((line) => line.split(' ') as [string, string]),
    );
    expect(inodes.get('b')).toBe(inodes.get('e'));
    expect(inodes.get('c')).toBe(inodes.get('d'));
    expect(inodes.get('a')).not.toBe(inodes.get('b'));
  });

  test('non-ASCII names, long names and names with line breaks are unpacked', async () => {
    const long = `${'ü'.repeat(100)}/${'x'.repeat(200)}`;
    const names = ['ü', 'a\nb', long, `${long}-link`];
    const image = await bench.imageOf([...names.slice(0, 3), hardLink(`${long}-link`, long)]);
    const text = await runInImage(bench, image, ['find', '.', '-type', 'f', '-printf', '%P\\0']);
    expect(text.split('\0').filter(Boolean).sort()).toEqual([...names].sort());
  });
}
