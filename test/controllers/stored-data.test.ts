import { afterAll, expect, test } from 'vitest';
import { isConflict } from '../../src/core/api/meta/status-error.ts';
import { secrets } from '../../src/core/api/resources.ts';
import { storedData } from '../../src/operator/framework/stored-data.ts';
import { startControlPlane } from '../../src/testing.ts';

const plane = await startControlPlane({ controllers: '' });
afterAll(() => plane.stop());
const { client } = plane;
const owner = {
  apiVersion: 'example.com/v1',
  kind: 'Db',
  metadata: { namespace: 'default', name: 'shop', uid: 'u' },
};
const open = (name: string, goesWithOwner = false, labels = { db: 'shop' }) =>
  storedData(secrets, name, { client, owner, goesWithOwner, labels });
const stored = async (name: string) =>
  (await client.resource(secrets).get({ namespace: 'default', name })).metadata;

test('stored data is written only if it differs, and never over a concurrent write', async () => {
  await (await open('one')).write({ password: 'größe' });
  const first = await open('one');
  const second = await open('one');
  const before = await stored('one');
  expect(await first.write(first.data)).toEqual({ password: 'größe' });
  expect(await stored('one')).toEqual(before);
  await first.write({ password: 'a' });
  await expect(second.write({ password: 'b' })).rejects.toSatisfy(isConflict);
});

test('stored data has an owner reference only if it must be deleted with its owner; foreign data is detected', async () => {
  await (await open('two', true)).write({});
  expect((await stored('two')).ownerReferences).toMatchObject([{ uid: 'u', controller: true }]);
  await (await open('two')).write({});
  expect((await stored('two')).ownerReferences).toBeUndefined();
  expect((await open('two')).isForeign).toBe(false);
  expect((await open('two', false, { db: 'other' })).isForeign).toBe(true);
});
