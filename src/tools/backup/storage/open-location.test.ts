import { expect, test } from 'vitest';
import { openLocation } from './open-location.ts';

test('a path below a file is refused in plain words', async () => {
  await expect(openLocation(`${process.execPath}/a/b`, {})).rejects.toThrow(
    `because ${process.execPath} is a file`,
  );
});

test.runIf(process.platform === 'linux')(
  'a folder that cannot be created fails at once',
  async () => {
    const { place } = await openLocation('/proc/nope/x', {});
    await expect(place.create('20260101T000000.000Z-shop.db')).rejects.toThrow('created in /proc');
  },
);
