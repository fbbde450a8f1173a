import { expect, test } from 'vitest';
import { secrets } from '../../core/api/resources.ts';
import { storedData } from './stored-data.ts';
import { fakeCluster } from './testing/fake-cluster.ts';

function setUp() {
  const cluster = fakeCluster();
  const open = (goesWithOwner = false, labels = { app: 'db' }) =>
    storedData(secrets, 'users', { ...cluster, goesWithOwner, labels });
  return { ...cluster, open, stored: () => cluster.api.list(secrets)[0] };
}

test('a password is stored encoded, read back as text, and not written again', async () => {
  const { open, stored, writes } = setUp();
  await (await open()).write({ password: 'größe' });
  expect(stored()?.data).toEqual({ password: 'Z3LDtsOfZQ==' });
  const again = await open();
  await again.write(again.data);
  expect([again.data, again.isForeign, writes()]).toEqual([{ password: 'größe' }, false, 1]);
});

test('a password that was written in the meantime is never overwritten', async () => {
  const { open } = setUp();
  const first = await open();
  const late = await open();
  await first.write({ password: 'a' });
  await expect(late.write({ password: 'b' })).rejects.toThrow('already exists');
  const stale = await open();
  await first.write({ password: 'c' });
  await expect(stale.write({ password: 'd' })).rejects.toMatchObject({ status: { code: 409 } });
});

test("the Secret has an owner reference only if it is not retained, and is foreign without the operator's labels", async () => {
  const { open, stored } = setUp();
  await (await open(true)).write({});
  expect(stored()?.metadata.ownerReferences).toMatchObject([{ uid: 'owner' }]);
  await (await open(false)).write({});
  expect(stored()?.metadata.ownerReferences).toBeUndefined();
  expect((await open(false, { app: 'other' })).isForeign).toBe(true);
});
