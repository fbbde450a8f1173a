import { expect, test } from 'vitest';
import { dataRecordAnnotations } from '../../../../core/api/ordinal/data-records.ts';
import type { Client } from '../../../../core/client/client.ts';
import { operatedSets } from './operated-sets.ts';

const setOf = (name: string, owner: string) => ({
  apiVersion: 'apps.ordinal.dev/v1alpha1',
  kind: 'OrdinalSet',
  metadata: {
    namespace: 'default',
    name,
    annotations: dataRecordAnnotations({ objects: { 'ConfigMap/ring': [] } }),
    ownerReferences: [
      { apiVersion: 'example.com/v1', kind: 'Ring', name: owner, uid: owner, controller: true },
    ],
  },
});

test.each([
  ['the only set of its owner gets its records back', 'other', 1],
  ['one of two sets does not, because the records describe the other one too', 'shop', 0],
])('when a set is restored without its owner, %s', async (_, ownerOfSecond, count) => {
  const items = [setOf('shop-a', 'shop'), setOf('second', ownerOfSecond)] as const;
  const api = { get: async () => items[0], list: async () => ({ items, metadata: {} }) };
  const client = { resource: () => api } as unknown as Client;
  expect(await operatedSets(client, [items[0]])).toHaveLength(count);
});
