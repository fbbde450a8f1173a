// Each write is a system call, so `backup files` must not make one for each file.
import { expect, onTestFinished, test, vi } from 'vitest';
import { printFiles } from '../../src/cmd/backup/backup-files.ts';
import { rawEntry, type Visitor } from '../../src/tools/backup/format/visit-archive.ts';

vi.mock('../../src/tools/backup/files/backup-files.ts', () => ({
  openFiles: async () => ({ backup: 'nightly' }),
  async visitSelected(_files: unknown, _source: unknown, visit: Visitor) {
    for (let file = 0; file < 10_000; file++) {
      const entry = rawEntry(`data-db-0/order-${file}`, file);
      visit({ ...entry, attributes: { ...entry.attributes, mtime: `${file / 4}` } });
    }
    throw new Error('the next part is damaged');
  },
}));

test('`backup files` prints 10,000 files in ten writes, also before an error', async () => {
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  await expect(printFiles('backups', undefined, {})).rejects.toThrow('damaged');
  const texts = write.mock.calls.map(([text]) => text);
  expect(texts.length).toBeLessThanOrEqual(1 + 10);
  const lines = texts.join('').trimEnd().split('\n').slice(1);
  expect(lines).toHaveLength(10_000);
  expect([lines[3], lines[4], lines.at(-1)]).toEqual([
    '            3  1970-01-01T00:00:00Z  data-db-0/order-3',
    '            4  1970-01-01T00:00:01Z  data-db-0/order-4',
    '         9999  1970-01-01T00:41:39Z  data-db-0/order-9999',
  ]);
});
