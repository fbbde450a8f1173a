import { expect, test } from 'vitest';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isolationLeakOf, trialCopy } from './trial-copy.ts';

const metadata = { namespace: 'scratch', name: 'db' };
const owner = { apiVersion: 'batch/v1', kind: 'Job', name: 'lock', uid: '1' };
const wanted = (apiVersion: string, kind: string, more: object) => ({
  object: { apiVersion, kind, metadata, ...more } as KubernetesObject,
});
const set = (pod: object, spec: object = {}) =>
  wanted('apps.ordinal.dev/v1alpha1', 'OrdinalSet', {
    spec: { replicas: 3, template: { spec: { containers: [], ...pod } }, ...spec },
  });

test('the trial copy is confined to its own namespace and cluster', () => {
  const clusters = [
    { context: 'a', ordinals: '0' },
    { context: 'b', ordinals: '1-9' },
  ];
  const containers = [{ name: 'db', ports: [{ containerPort: 80, hostPort: 80 }] }];
  const objects = [
    set({ containers, priorityClassName: 'high' }, { clusters }),
    wanted('v1', 'Service', { spec: { type: 'LoadBalancer', externalIPs: ['192.0.2.1'] } }),
    wanted('networking.k8s.io/v1', 'NetworkPolicy', { spec: { egress: [{}] } }),
    wanted('batch/v1', 'CronJob', {}),
  ];
  const copy = trialCopy(objects, { owner, customKind: undefined, cluster: 'b' });
  expect(copy.map(({ object }) => object)).toMatchObject([
    { spec: { ordinals: { offline: [0] } }, metadata: { ownerReferences: [owner] } },
    { kind: 'Service' },
  ]);
  expect(JSON.stringify(copy)).not.toMatch(/clusters|hostPort|priority|LoadBalancer|externalIPs/);
});

test('writable NFS volumes and hostNetwork are reported as isolation leaks, also in an override', () => {
  const mounting = (readOnly: boolean) => ({
    containers: [{ name: 'db', volumeMounts: [{ name: 'shared', readOnly }] }],
    volumes: [{ name: 'shared', nfs: { server: 'nas', path: '/' } }],
  });
  expect(isolationLeakOf([set(mounting(true))])).toBeUndefined();
  expect(isolationLeakOf([set(mounting(false))])).toContain('nfs volume shared');
  const overrides = [{ ordinals: [1], template: { spec: { hostNetwork: true } } }];
  expect(isolationLeakOf([set({}, { overrides })])).toContain("host's network");
});
