// Every `ordinal up --detach` loads the launcher's bundle. One wrong import adds the whole server
// to it, which nothing but a slower start would reveal.
import { statSync } from 'node:fs';
import { expect, test } from 'vitest';

/** With the server it has more than 4 MB. */
const LAUNCHER_BYTES_MAX = 1_000_000;

test('the launcher does not contain the server', () => {
  const { size } = statSync(new URL('../dist/launcher.cjs', import.meta.url));
  expect(size).toBeLessThan(LAUNCHER_BYTES_MAX);
});
