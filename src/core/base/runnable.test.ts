import { expect, test } from 'vitest';
import { stopAll } from './runnable.ts';

test('stopAll() stops every part even if some fail, and throws the first error', async () => {
  const stopped: string[] = [];
  const part = (name: string, failure?: Error) => ({
    async stop() {
      stopped.push(name);
      if (failure) throw failure;
    },
  });
  const first = new Error('first');
  const parts = [part('a'), part('b', first), part('c', new Error('second')), part('d')];
  await expect(stopAll(parts)).rejects.toBe(first);
  expect(stopped).toEqual(['a', 'b', 'c', 'd']);
});
