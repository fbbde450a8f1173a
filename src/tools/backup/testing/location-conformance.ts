// What every place for backups does: a folder, a file, and a bucket of any service.
import { beforeEach, expect, it } from 'vitest';
import { sha256 } from '../format/backup-format.ts';
import type { BackupLocation } from '../format/backup-location.ts';

export const FIRST_BACKUP = '20261221T010000.000Z-shop.web';
export const SECOND_BACKUP = '20261221T020000.000Z-shop.web';
export const PART = 'volumes/shop/data-web-0.tar.zst.000000';
export const DATA = Buffer.from('data of a volume');

export async function writeTestBackup(
  place: BackupLocation,
  name: string,
  from?: string,
): Promise<boolean> {
  const draft = await place.create(name);
  await draft.write('backup.yaml', Buffer.from('format: 1\n'));
  const isReused =
    from !== undefined &&
    (await draft.reuse(PART, { backup: from, file: PART, digest: sha256(DATA) }));
  if (!isReused) await draft.write(PART, DATA);
  await draft.finish(Buffer.from('sums'));
  return isReused;
}

interface TestedPlace {
  /** Returns an empty place. */
  readonly open: () => BackupLocation;
  /** The files of unfinished backups. */
  readonly leftovers: () => string[] | Promise<string[]>;
  readonly holdsOnlyOne?: boolean;
}

export function testLocationConformance({ open, leftovers, holdsOnlyOne }: TestedPlace): void {
  let place: BackupLocation;
  beforeEach(() => void (place = open()));

  it('stores a file that is produced in pieces', async () => {
    const draft = await place.create(FIRST_BACKUP);
    await draft.write('backup.yaml', { length: 2 * DATA.length, pieces: () => [DATA, DATA] });
    await draft.finish(Buffer.from('sums'));
    expect(await place.read(FIRST_BACKUP, 'backup.yaml')).toEqual(Buffer.concat([DATA, DATA]));
  });

  it('has a backup when it is finished, and reads what was written', async () => {
    expect(await place.list()).toEqual([]);
    const draft = await place.create(FIRST_BACKUP);
    await draft.write('backup.yaml', Buffer.from('format: 1\n'));
    await Promise.all([1, 2, 3].map((n) => draft.write(`${PART}${n}`, Buffer.alloc(n, `${n}`))));
    expect(await place.list()).toEqual([]);
    await draft.finish(Buffer.from('sums'));
    expect(await place.list()).toEqual([FIRST_BACKUP]);
    expect(String(await place.read(FIRST_BACKUP, 'SHA256SUMS'))).toBe('sums');
    expect(String(await place.read(FIRST_BACKUP, `${PART}3`))).toBe('333');
    expect(await place.read(FIRST_BACKUP, 'none')).toBeUndefined();
  });

  it('an abandoned backup leaves no files, and earlier backups stay', async () => {
    await writeTestBackup(place, FIRST_BACKUP);
    const draft = await place.create(SECOND_BACKUP);
    await draft.write('backup.yaml', Buffer.from('format: 1\n'));
    await draft.abandon();
    expect(await place.list()).toEqual([FIRST_BACKUP]);
    expect(await leftovers()).toEqual([]);
  });

  it('knows the sizes of the files, and reuses a part of the last backup', async () => {
    await writeTestBackup(place, FIRST_BACKUP);
    expect((await place.sizes(FIRST_BACKUP)).get(PART)).toBe(DATA.length);
    expect(await writeTestBackup(place, SECOND_BACKUP, FIRST_BACKUP)).toBe(true);
    expect(await place.read(SECOND_BACKUP, PART)).toEqual(DATA);
  });

  it('refuses to read a part that is larger than any that is written', async () => {
    const draft = await place.create(FIRST_BACKUP);
    await draft.write('backup.yaml', Buffer.from('format: 1\n'));
    await draft.write(PART, Buffer.alloc(17 * 2 ** 20 + 1));
    await draft.finish(Buffer.from('sums'));
    await expect(place.read(FIRST_BACKUP, PART)).rejects.toThrow('larger than the limit of 17 MiB');
  });

  it.skipIf(holdsOnlyOne)(
    'reuses unchanged parts, and either backup can then be removed',
    async () => {
      await writeTestBackup(place, FIRST_BACKUP);
      expect(await writeTestBackup(place, SECOND_BACKUP, FIRST_BACKUP)).toBe(true);
      expect(await place.list()).toEqual([FIRST_BACKUP, SECOND_BACKUP]);
      await place.remove(FIRST_BACKUP);
      expect(await place.list()).toEqual([SECOND_BACKUP]);
      expect(String(await place.read(SECOND_BACKUP, PART))).toBe('data of a volume');
      // A part cannot be reused from a backup that does not exist, so it has to be written again.
      expect(await writeTestBackup(place, FIRST_BACKUP, '20200101T000000Z-all')).toBe(false);
    },
  );
}
