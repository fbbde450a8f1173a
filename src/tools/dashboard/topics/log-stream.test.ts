import { expect, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import type { ReadLogOptions } from '../../../core/client/pod-streams.ts';
import type { LogLine } from '../protocol.ts';
import { streamLogs } from './log-stream.ts';

const pod: Pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'db-0', namespace: 'shop', uid: '1' },
  status: {
    containerStatuses: [
      {
        name: 'main',
        image: '',
        imageID: '',
        ready: true,
        restartCount: 0,
        state: { running: {} },
      },
    ],
  },
};

test('an interrupted log stream resumes without duplicate lines, in UTC and without colour codes', async () => {
  const clock = new ManualClock();
  const closing = new AbortController();
  const log = ['2026-01-01T13:00:00.5+01:00 \u001B[31mone\u001B[0m', '2026-01-01T12:00:00.75Z two'];
  const queries: ReadLogOptions['query'][] = [];
  const read = async ({ query, onLine }: ReadLogOptions) => {
    log.slice(0, queries.push(query)).forEach(onLine);
    throw new Error('reset');
  };
  const lines: LogLine[] = [];
  const streaming = streamLogs(
    { clock, read, onChange: () => () => {}, pods: () => [pod], previous: false },
    {
      send: async (batch) => void lines.push(...batch.lines),
      onInput() {},
      signal: closing.signal,
    },
  );
  const afterASecond = () => (clock.advance(1000), queries.length);
  await expect.poll(afterASecond).toBeGreaterThan(3);
  closing.abort();
  await streaming;
  expect(lines.map(({ time, text }) => `${time} ${text}`)).toEqual([
    '2026-01-01T12:00:00.500000000Z one',
    '2026-01-01T12:00:00.750000000Z two',
  ]);
  expect(queries[1]).toMatchObject({ follow: 'true', sinceTime: '2026-01-01T12:00:00Z' });
});
