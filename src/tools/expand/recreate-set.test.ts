import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { claimsAfterAdoption } from './recreate-set.ts';

const SET = {
  kind: 'StatefulSet',
  metadata: { namespace: 'shop', name: 'db' },
  spec: {
    replicas: 5,
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
    volumeClaimTemplates: [{ metadata: { name: 'data' } }],
  },
};

test.each([5, 3])('waits for a slow controller that gives %i of 5 PVCs an owner', async (most) => {
  const clock = new ManualClock(0);
  const claimOf = (at: number) => {
    const isOwned = at < Math.min(most, Math.floor(clock.now() / 15_000));
    return { metadata: { name: `data-db-${at}`, ownerReferences: isOwned ? [{}] : [] } };
  };
  const list = async () => ({ metadata: {}, items: [0, 1, 2, 3, 4].map(claimOf) });
  const client = { resource: () => ({ list }) } as never;
  const waiting = claimsAfterAdoption(SET as never, { client, clock });
  while (!(await Promise.race([waiting, setImmediate()]))) clock.advance(1000);
  const owned = (await waiting).filter(({ metadata }) => metadata.ownerReferences?.length);
  expect(owned).toHaveLength(most);
});
