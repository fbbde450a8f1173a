import { expect, test } from 'vitest';
import type { EndpointSlice, Endpoints } from '../../../../core/api/generated/types.ts';
import { planMirror } from './plan-mirror.ts';

function endpointsOf(subsets: Endpoints['subsets']): Endpoints {
  const metadata = { name: 'db', namespace: 'shop', uid: 'db-uid', labels: { app: 'db' } };
  return { apiVersion: 'v1', kind: 'Endpoints', metadata, subsets };
}

const ports = [{ name: 'pg', port: 5432 }];
const stored = (slice: EndpointSlice, name: string): EndpointSlice => ({
  ...slice,
  metadata: { ...slice.metadata, name },
});

test('mirrors Endpoints into one slice for each address family and list of ports', () => {
  const notReadyAddresses = [{ ip: '192.0.2.11', hostname: 'two' }];
  const endpoints = endpointsOf([
    { addresses: [{ ip: '192.0.2.10' }, { ip: '2001:db8::1' }], notReadyAddresses, ports },
    { addresses: [{ ip: '192.0.2.12' }], ports },
  ]);
  const { create } = planMirror(endpoints, []);
  expect(create.map(({ addressType }) => addressType)).toEqual(['IPv4', 'IPv6']);
  expect(create[0]).toMatchObject({
    metadata: { labels: { app: 'db', 'kubernetes.io/service-name': 'db' } },
    endpoints: [
      { addresses: ['192.0.2.10'], conditions: { ready: true } },
      { addresses: ['192.0.2.11'], conditions: { ready: false }, hostname: 'two' },
      { addresses: ['192.0.2.12'] },
    ],
    ports: [{ name: 'pg', port: 5432, protocol: 'TCP' }],
  });
});

test('an existing mirrored slice is updated only if it differs', () => {
  const one = endpointsOf([{ addresses: [{ ip: '192.0.2.10' }], ports }]);
  const slices = planMirror(one, []).create.map((slice, index) => stored(slice, `db-${index}`));
  expect(planMirror(one, slices)).toEqual({ create: [], update: [], remove: [], skipped: 0 });
  const moved = endpointsOf([{ addresses: [{ ip: '192.0.2.20' }], ports: [{ port: 1 }] }]);
  const plan = planMirror(moved, slices);
  expect(plan.update).toMatchObject([{ metadata: { name: 'db-0' }, ports: [{ port: 1 }] }]);
  expect(planMirror(endpointsOf([]), slices).remove).toEqual(slices);
});
