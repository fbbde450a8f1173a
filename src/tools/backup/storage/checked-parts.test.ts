// Which parts a backup in a folder reads before it reuses them.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { formatSums, sha256 } from '../format/backup-format.ts';
import { CHECKS_FILE, parseChecks } from './checked-parts.ts';
import { folderLocation } from './folder-location.ts';

const content = Buffer.alloc(16 * 2 ** 20);
const digest = sha256(content);
const files = [0, 1, 2, 3].map((index) => `volumes/shop/data.tar.gz.00000${index}`);
const nameOf = (day: number) => `2026120${day}T020000.000Z-shop.db`;
let root: string;
let clock = 0;
/** Each command opens the folder anew. */
const place = () => folderLocation(root, () => ++clock);

/** Returns the numbers of the parts that were read, and of those that could not be reused. */
async function backUp(day: number) {
  const startMs = clock;
  const draft = await place().create(nameOf(day));
  const written: number[] = [];
  for (const [index, file] of files.entries()) {
    if (await draft.reuse(file, { backup: nameOf(day - 1), file, digest })) continue;
    await draft.write(file, content);
    written.push(index);
  }
  await draft.finish(Buffer.from(formatSums(new Map(files.map((file) => [file, digest])))));
  const checks = parseChecks(await place().read(nameOf(day), CHECKS_FILE));
  const isRead = (index: number) => checks.get(files[index]!)!.readMs > startMs;
  return {
    read: [...files.keys()].filter((key) => isRead(key) && !written.includes(key)),
    written,
  };
}

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'ordinal-checked-'));
  await backUp(1);
});
afterEach(() => rmSync(root, { recursive: true }));

it('each backup rereads the next reused parts in rotation, also after an earlier backup was removed', async () => {
  expect(await backUp(2)).toEqual({ read: [0, 1], written: [] });
  await place().remove(nameOf(1));
  expect(await backUp(3)).toEqual({ read: [2, 3], written: [] });
});

it('a part is written again if it is missing, or was modified without a change of its mtime', async () => {
  const script = `rm ${files[2]}; touch -r ${files[3]} time; echo x 1<>${files[3]}; touch -r time ${files[3]}`;
  execFileSync('sh', ['-ec', script], { cwd: join(root, nameOf(1)) });
  expect(await backUp(2)).toEqual({ read: [0, 1], written: [2, 3] });
});
