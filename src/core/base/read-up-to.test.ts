import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { readUpTo } from './read-up-to.ts';

test('a file is read whole, unless it is larger than the limit', () => {
  const path = fileURLToPath(import.meta.url);
  expect(readUpTo(path, 1).toString()).toMatch(/^import .*\n$/s);
  expect(() => readUpTo(path, 1 / 4096)).toThrow('larger than 0.25 KiB');
});

test.skipIf(process.platform === 'win32')('an endless file is refused', () => {
  expect(() => readUpTo('/dev/zero', 2)).toThrow('larger than 2 MiB');
});
