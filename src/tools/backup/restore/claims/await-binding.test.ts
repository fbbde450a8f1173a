import { expect, test } from 'vitest';
import type { ResourceDefinition } from '../../../../core/api/resource-definition.ts';
import { operationContextOf } from '../../../../core/volume-copy/operation-context.ts';
import { awaitBinding } from './await-binding.ts';

const common = { storageClassName: 'manual', accessModes: ['ReadWriteOnce'] };
const claim = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace: 'shop', name: 'data', uid: 'own' },
  spec: { ...common, resources: { requests: { storage: '1Gi' } } },
};

test.for([
  ['an available volume fits it', 'Immediate', {}, true],
  ['a volume names it already', 'WaitForFirstConsumer', { claimRef: claim.metadata }, true],
  ['its class waits for a pod', 'WaitForFirstConsumer', {}, false],
  ['no volume fits it', 'Immediate', { storageClassName: 'other' }, false],
] as const)(
  'an unbound PVC is waited for only if it will be bound: %s',
  async ([, volumeBindingMode, fields, waits]) => {
    const spec = { ...common, capacity: { storage: '1Gi' }, ...fields };
    const volume = { metadata: { name: 'media' }, spec, status: { phase: 'Available' } };
    const bound = { ...claim, spec: { ...claim.spec, volumeName: 'media' } };
    const client = {
      resource: ({ kind }: ResourceDefinition) => ({
        list: async () => ({ metadata: {}, items: [volume] }),
        get: async () => (kind === 'StorageClass' ? { volumeBindingMode } : bound),
      }),
    };
    expect(await awaitBinding(client as never, claim, operationContextOf({}))).toBe(waits);
  },
);
