import { expect, test } from 'vitest';
import { readContainerMetrics } from './read-container-metrics.ts';

const PROCESSES = {
  '/proc/1/status': 'RssAnon:\t 2 kB\nRssFile:\t 3 kB\nVmSwap:\t 1 kB\n',
  '/proc/2/status': 'RssAnon:\t 4 kB\nRssFile:\t 1 kB\n',
  '/proc/1/io': 'read_bytes: 10\nwrite_bytes: 20\ncancelled_write_bytes: 5\n',
  '/proc/1/net/dev':
    '    lo: 9 9 0 0 0 0 0 0 9 9 0 0 0 0 0 0\n  eth0:100 4 1 2 0 0 0 0  50 3 0 0 0 0 0 0\n',
};

function detailsOf(ofGroup: Record<string, string>) {
  const files: Record<string, string> = { ...PROCESSES, ...ofGroup };
  const container = { pids: [1, 2], cgroups: ['/g'], memoryLimitBytes: 64, hasOwnNetwork: true };
  return readContainerMetrics(container, (path) => files[path] ?? '');
}

test("without cgroups, a container's usage is the sum over its processes", () => {
  expect(detailsOf({})).toEqual({
    processes: 2,
    anonymousBytes: 6144,
    cacheBytes: 4096,
    swapBytes: 1024,
    memoryLimitBytes: 64,
    readBytes: 10,
    writtenBytes: 20,
    network: {
      receive: { bytes: 100, packets: 4, errors: 1, dropped: 2 },
      transmit: { bytes: 50, packets: 3, errors: 0, dropped: 0 },
    },
  });
});

test.each([
  [1, 'rss 1\ntotal_cache 8\ntotal_rss 7\ntotal_rss_huge 0', 'throttled_time 1500000000'],
  [2, 'anon 7\nfile 8\nanon_thp 0\nfile_mapped 1', 'throttled_usec 1500000'],
])(
  'container metrics are read from the cgroup v%i files if the container has cgroups',
  (_version, memory, time) => {
    const cpu = `nr_periods 30\nnr_throttled 20\n${time}`;
    expect(detailsOf({ '/g/memory.stat': memory, '/g/cpu.stat': cpu })).toMatchObject({
      anonymousBytes: 7,
      cacheBytes: 8,
      throttling: { periods: 30, throttledPeriods: 20, throttledSeconds: 1.5 },
    });
  },
);
