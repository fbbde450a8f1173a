import { expect, test } from 'vitest';
import { swapVolumeAdvice } from './released-volumes.ts';

test('the advice to use a Released volume retains the PVCs before it scales their set to zero', () => {
  const claim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace: 'shop', name: 'data-db-0' },
  };
  const set = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { namespace: 'shop', name: 'db' },
    spec: {
      template: {},
      volumeClaimTemplates: [{ metadata: { name: 'data' } }],
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
    },
  };
  const [, first, second] = swapVolumeAdvice({ claim, volume: 'old' }, [set]).split('\n');
  expect(first).toMatch(/patch statefulset\/db .*"whenScaled":"Retain"/);
  expect(second).toMatch(/scale statefulset\/db .*--replicas 0/);
});
