import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { withTimeout } from './with-timeout.ts';

test('the timeout survives a garbage collection', async () => {
  setFlagsFromString('--expose-gc');
  const signal = withTimeout(new AbortController().signal, 100);
  await new Promise(setImmediate);
  (runInNewContext('gc') as () => void)();
  await expect.poll(() => signal.aborted).toBe(true);
});
