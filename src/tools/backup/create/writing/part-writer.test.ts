import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { PartWriter } from './part-writer.ts';

test('four volumes together keep at most seven parts in flight, and store them all', async () => {
  let [running, most] = [0, 0];
  const write = async () => {
    most = Math.max(most, ++running);
    await setImmediate();
    running--;
  };
  const output = { draft: { write }, sums: new Map(), written: { bytes: 0, newBytes: 0 } };
  const store = async (namespace: string) => {
    const volume = { namespace, claim: 'data', kind: 'tar', compression: 'zst' } as const;
    const writer = new PartWriter(
      { volume, fingerprint: String, earlierSegments: [] },
      output as never,
    );
    const segments = [];
    for (let part = 0; part < 10; part++) {
      await writer.push(Buffer.from(`${part}`));
      segments.push({ parts: await writer.endSegment() });
    }
    await writer.finish(segments);
  };
  await Promise.all(['a', 'b', 'c', 'd'].map(store));
  expect(most).toBeLessThanOrEqual(7);
  expect(output.sums.size).toBe(4 * 11);
});
