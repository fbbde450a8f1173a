import { expect, test } from 'vitest';
import type { Service } from '../../../../core/api/generated/types.ts';
import { serviceIpsIn } from './check-service-ips.ts';

const serviceOf = (namespace: string, name: string, clusterIP: string): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace, name },
  spec: { clusterIP },
});
const SERVICES = [
  serviceOf('shop', 'db', '10.96.0.5'),
  serviceOf('default', 'kubernetes', '10.96.0.1'),
];

test.each([
  ['redis://10.96.0.5:6379', 1],
  ['app%4010.96.0.5', 1],
  ['10.96.0.50 110.96.0.5 https://10.96.0.1', 0],
])('%s has the cluster IP of %d Services', (text, count) => {
  const metadata = { namespace: 'staging', name: 'settings' };
  const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { text } };
  expect(serviceIpsIn(settings, SERVICES)).toHaveLength(count);
});
