import { expect, test } from 'vitest';
import type { Pod } from '../api/generated/types.ts';
import { pods } from '../api/resources.ts';
import { silentLogger } from '../base/logger.ts';
import { ManualClock } from '../base/manual-clock.ts';
import { seededRandom } from '../base/random.ts';
import { createClient } from './create-client.ts';
import { createInformerFactory } from './informer-factory.ts';
import { loadWhenNeeded } from './load-when-needed.ts';
import { createFakeApi } from './testing/fake-api.ts';
import { settle } from './testing/settle.ts';

const podOf = (name: string): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'shop', name },
});

test('a lazy controller is loaded once, when the first object that concerns it appears', async () => {
  const clock = new ManualClock();
  const random = seededRandom(1);
  const client = createClient(createFakeApi({ clock, random }).transport);
  const tools = { client, clock, random, logger: silentLogger };
  const informers = createInformerFactory(tools);
  const seen: string[] = [];
  const controller = {
    start: () => Promise.resolve(void seen.push('start')),
    stop: () => Promise.resolve(void seen.push('stop')),
  };
  const lazy = loadWhenNeeded(
    {
      resource: pods,
      concerns: ({ metadata }) => metadata.name !== 'other',
      load: () => Promise.resolve(() => controller),
    },
    { ...tools, informers },
  );
  await informers.start();
  await lazy.start();
  await client.resource(pods).create(podOf('other'));
  await settle();
  expect(seen).toEqual([]);
  await client.resource(pods).create(podOf('one'));
  await client.resource(pods).create(podOf('two'));
  await settle();
  expect(seen).toEqual(['start']);
  await lazy.stop();
  expect(seen).toContain('stop');
  await informers.stop();
});
