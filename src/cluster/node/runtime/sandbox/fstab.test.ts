import { expect, test } from 'vitest';
import type { Clock } from '../../../../core/base/clock.ts';
import { cachedHostMounts } from './fstab.ts';

test.each([
  [0, 1000],
  [5, 5000],
  [200, 30_000],
])(
  'a mount list that takes %i ms to read is cached for %i ms, and excludes the mounts of pods',
  (readMs, keptMs) => {
    let nowMs = 0;
    let reads = 0;
    const mounts = cachedHostMounts({ now: () => nowMs } as Clock, () => {
      nowMs = nowMs + readMs;
      reads = reads + 1;
      const paths = ['/opt', '/run', '/run/netns/a', '/run/ordinal/shm/a'];
      return paths.map((path) => ({ path, options: [] }));
    });
    expect(mounts().map(({ path }) => path)).toEqual(['/opt', '/run']);
    const readsAt = (ms: number) => ((nowMs = ms), mounts(), reads);
    expect([readsAt(keptMs), readsAt(keptMs + 1)]).toEqual([1, 2]);
  },
);
