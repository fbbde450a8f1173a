import { expect, test } from 'vitest';
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import {
  annotated,
  claim,
  clusterScopedObject,
  deployment,
  linesOf,
  set,
} from '../manifests.fixture.ts';

const found = linesOf('pvc-never-bound');
const pod = { nodeName: 'n1' };
const pinned = set('db', { pod });
const defaultClass = (volumeBindingMode: string) => ({
  ...annotated(clusterScopedObject('storage.k8s.io/v1 StorageClass', 'disk'), {
    'storageclass.kubernetes.io/is-default-class': 'true',
  }),
  provisioner: 'disk',
  volumeBindingMode,
});
const late = defaultClass('WaitForFirstConsumer');

test('nodeName is an error if the class waits for the scheduler, and a warning if it is unknown', () => {
  expect(found({ current: [pinned, late] })).toMatch(/^error: .*nodeName.*data-db-0/);
  expect(found({ current: [pinned] })).toMatch(/^warning: .*If the StorageClass/);
  expect(found({ current: [deployment('db', { pod }), claim('db')] })).toMatch(/^warning/);
  expect(found({ current: [pinned, defaultClass('Immediate')] })).toBe('');
});

test('a PVC that is bound, or that needs no scheduler, gets no finding', () => {
  const bound = claim('data-db-0', { volumeName: 'pv' }) as PersistentVolumeClaim;
  const liveClaims = new Map([['shop/data-db-0', bound]]);
  expect(found({ current: [pinned, late], liveClaims })).toBe('');
  expect(found({ current: [pinned, late], previous: [set('db')] })).toBe('');
  expect(found({ current: [set('db'), late] })).toBe('');
  expect(found({ current: [deployment('db', { pod })] })).toBe('');
  for (const spec of [{ storageClassName: '' }, { volumeName: 'pv' }])
    expect(found({ current: [deployment('db', { pod }), claim('db', spec)] })).toBe('');
});

test('a scale-up names only the new PVC, and an override only that of its member', () => {
  const two = set('db', { pod, spec: { replicas: 2 } });
  expect(found({ current: [two], previous: [set('db')] })).toMatch(/PVC data-db-1 is/);
  const overrides = [{ ordinals: [1], template: { spec: pod } }];
  const kind = { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet' };
  const overridden = { ...set('db', { spec: { replicas: 3, overrides } }), ...kind };
  expect(found({ current: [overridden] })).toMatch(/PVC data-db-1 is/);
});
