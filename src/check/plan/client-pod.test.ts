import { expect, test } from 'vitest';
import type { Pod, Service } from '../../api/generated/types.ts';
import { hostsOf } from './client-pod.ts';

const members = ['primary', 'replica'].map((role, ordinal): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: `db-${ordinal}`, namespace: 'shop', labels: { app: 'db', role } },
  spec: { subdomain: 'db', containers: [] },
  status: { podIP: `10.244.0.${ordinal + 2}` },
}));

const service = (name: string, spec: Service['spec']): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'shop' },
  spec,
});
const headless = service('db', { clusterIP: 'None', selector: { app: 'db' } });
const primary = service('primary', { selector: { role: 'primary' } });
const other = service('web', { selector: { app: 'web' } });

test('a client reaches the members by name, else through their Services, else by address', () => {
  expect(hostsOf(members, [other, primary, headless])).toEqual([
    'db-0.db.shop.svc.cluster.local',
    'db-1.db.shop.svc.cluster.local',
  ]);
  expect(hostsOf(members, [other, primary])).toEqual(['primary.shop.svc.cluster.local']);
  expect(hostsOf(members, [other])).toEqual(['10.244.0.2', '10.244.0.3']);
});
