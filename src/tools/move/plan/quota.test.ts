import { expect, test } from 'vitest';
import { podQuotaRefusalOf, quotaRefusalOf } from './quota.ts';
import { claim } from './views.fixture.ts';

test.each([
  ['requests.storage', '3Gi', '1Gi', /^PVC data-web-2: exceeded quota: limits/],
  ['requests.storage', '4Gi', '1Gi', /^fits$/],
  ['persistentvolumeclaims', '2', '0', /^PVC data-web-2/],
  ['fast.storageclass.storage.k8s.io/requests.storage', '1Gi', '0', /^PVC data-web-1/],
  ['slow.storageclass.storage.k8s.io/requests.storage', '1Gi', '0', /^fits$/],
])('three PVCs are charged together to %s of %s, with %s used', (name, hard, used, answer) => {
  const claims = [0, 1, 2].map((ordinal) =>
    claim(`data-web-${ordinal}`, { storageClassName: 'fast' }),
  );
  const status = { hard: { [name]: hard }, used: { [name]: used } };
  const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'limits' }, status };
  expect(quotaRefusalOf([quota], claims) ?? 'fits').toMatch(answer);
});

const podOf = (ordinal: number) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: `web-${ordinal}` },
  spec: { containers: [{ name: 'web', resources: { requests: { memory: '1Gi' } } }] },
});

test.each([
  ['requests.memory', '1Gi', '0', [], /^pod web-1: exceeded quota: limits/],
  ['requests.memory', '2Gi', '0', [], /^fits$/],
  ['requests.memory', '2Gi', '1Gi', [], /^pod web-1/],
  ['requests.memory', '2Gi', '1Gi', [podOf(1)], /^fits$/],
  ['limits.memory', '1Gi', '0', [], /^fits$/],
])(
  'two pods are charged together to %s of %s, with %s used',
  (name, hard, used, present, answer) => {
    const status = { hard: { [name]: hard }, used: { [name]: used } };
    const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'limits' }, status };
    expect(podQuotaRefusalOf([quota], [0, 1].map(podOf), present) ?? 'fits').toMatch(answer);
  },
);
