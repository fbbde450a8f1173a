import { expect, test } from 'vitest';
import { pods } from '../../core/api/resources.ts';
import { ManualClock } from '../../core/base/manual-clock.ts';
import type { Client } from '../../core/client/client.ts';
import type { Transport, WatchEvent } from '../../core/client/transport.ts';
import { watchSelection } from './watch-selection.ts';

/** Each connection sends its events, such as `ADDED 5`, and is cut after a minute. */
async function watch(resourceVersion: string, connections: string[][]) {
  const clock = new ManualClock();
  const asked: unknown[] = [];
  const printed: unknown[] = [];
  const serve: Transport['watch'] = async ({ query }, handler) => {
    asked!.push(query?.['resourceVersion']);
    for (const [type, version] of connections.shift()!.map((one) => one.split(' ')))
      handler.event({ type, object: { metadata: { resourceVersion: version } } } as WatchEvent);
    if (connections.length > 0) clock.advance(60_000);
    handler.end(connections.length > 0 ? new Error('other side closed') : undefined);
    return { stop() {} };
  };
  await watchSelection(
    { transport: { watch: serve } } as Client,
    { resource: pods, namespace: 'a' },
    {
      resourceVersion,
      clock,
      onObject: ({ metadata }) => printed!.push(Object.values(metadata!)[0]),
    },
  );
  return { asked, printed };
}

test('a watch resumes after its last event or bookmark', async () => {
  expect(await watch('3', [['ADDED 5'], [], ['BOOKMARK 9'], ['MODIFIED 10']])).toEqual({
    asked: ['3', '5', '5', '9'],
    printed: ['5', '10'],
  });
});

test('a single object is printed once, and its old version is not resumed at', async () => {
  expect(await watch('', [['ADDED 2'], ['ADDED 2', 'MODIFIED 8'], ['DELETED 9']])).toEqual({
    asked: ['', '', '8'],
    printed: ['2', '8', '9'],
  });
});
