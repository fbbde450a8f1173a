import { expect, test } from 'vitest';
import { leases } from '../../core/api/resources.ts';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { seededRandom } from '../../core/base/random.ts';
import { createClient } from '../../core/client/create-client.ts';
import { createFakeApi } from '../../core/client/testing/fake-api.ts';
import { settle } from '../../core/client/testing/settle.ts';
import { lock } from './lock.ts';

function setUp() {
  const clock = new ManualClock();
  const api = createFakeApi({ clock, random: seededRandom(1) });
  const site = { name: 'a', client: createClient(api.transport) };
  const set = { kind: 'StatefulSet', namespace: 'shop', name: 'web' };
  const { signal } = new AbortController();
  return {
    holders: () => api.list(leases).map(({ spec }) => spec?.holderIdentity),
    take: (mover: string, own = clock) => lock(site, set, { mover, clock: own, signal }),
    pass: async (ms: number) => {
      for (let passed = 0; passed < ms; passed += 250) {
        await settle();
        clock.advance(250);
      }
      await settle();
    },
  };
}

test('a second command is refused while the first renews the Lease', async () => {
  const { take, pass, holders } = setUp();
  const release = await take('first');
  const second = take('second').catch((error: unknown) => error);
  await pass(2000);
  expect(await second).toMatchObject({ code: 'ORD_MOVE_BUSY' });
  await release();
  expect(holders()).toEqual([]);
});

test('the Lease of a killed command is taken over, and the old holder can no longer release it', async () => {
  const { take, pass, holders } = setUp();
  const releaseKilled = await take('killed', new ManualClock());
  const next = take('next');
  await pass(3500);
  await next;
  await releaseKilled();
  expect(holders()).toEqual(['next']);
});
