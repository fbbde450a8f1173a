import { expect, test } from 'vitest';
import { statusError } from '../../../../core/api/meta/status-error.ts';
import type { Client } from '../../../../core/client/client.ts';
import { createClient } from '../../../../core/client/create-client.ts';
import { mayReachCluster } from './may-reach-cluster.ts';

const VERSION = 'multicluster.x-k8s.io/v1alpha1';

function clientWith({ servesApi, forbidden }: { servesApi: boolean; forbidden: RegExp }): Client {
  const request = async ({ path }: { path: string }) => {
    if (forbidden.test(path)) throw statusError('Forbidden', 'not for this user');
    if (path === '/apis')
      return { groups: servesApi ? [{ versions: [{ groupVersion: VERSION }] }] : [] };
    if (path !== `/apis/${VERSION}`) return { metadata: {}, items: [] };
    return { resources: [{ name: 'serviceimports', kind: 'ServiceImport', verbs: ['list'] }] };
  };
  return createClient({ request } as never);
}

test.for([
  { servesApi: true, forbidden: /secrets/, reason: 'may not list its links' },
  {
    servesApi: true,
    forbidden: /serviceimports/,
    reason: 'may not list the ServiceImports in shop',
  },
  { servesApi: true, forbidden: /nothing/ },
  { servesApi: false, forbidden: /secrets|serviceimports/ },
])('another cluster with $forbidden forbidden, and the API served: $servesApi', async (given) => {
  const reach = await mayReachCluster(clientWith(given), { origin: 'other', namespace: 'shop' });
  expect(reach).toEqual(given.reason && { assumption: expect.stringContaining(given.reason) });
});
