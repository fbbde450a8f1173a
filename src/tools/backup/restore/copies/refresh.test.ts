import { expect, it } from 'vitest';
import { operationContextOf } from '../../../../core/volume-copy/operation-context.ts';
import { checkCopiedDatabases } from '../precautions/check-copied-databases.ts';
import { backupForCopy } from './backup-for-copy.ts';

const claimIn = (namespace: string) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace, name: 'data-db-0' },
  spec: {},
});
const subjectIn = (namespace: string) => ({ kind: 'StatefulSet', namespace, name: 'db' }) as const;

it('a copy gets no data of a set with the same name in another namespace', () => {
  const backup = {
    info: {},
    objects: ['shop', 'blog'].map(claimIn),
    volumes: ['shop', 'blog'].map((namespace) => ({
      namespace,
      claim: 'data-db-0',
      of: namespace,
    })),
  };
  const original = { backup: backup as never, subject: subjectIn('shop') };
  const { volumes, objects } = backupForCopy(original, { namespace: 'staging', workloads: [] });
  expect(volumes).toEqual([{ namespace: 'staging', claim: 'data-db-0', of: 'shop' }]);
  expect(objects).toHaveLength(1);
});

it('the advice to stop a copy of Patroni keeps its PVCs before it scales to zero', async () => {
  const set = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { namespace: 'staging', name: 'db' },
    spec: {
      replicas: 1,
      selector: { matchLabels: { app: 'db' } },
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
      template: { spec: { containers: [{ name: 'db', image: 'patroni' }] } },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: {} }],
    },
  };
  const copy = {
    backup: { info: {}, objects: [set, claimIn('staging')], volumes: [] },
    set: subjectIn('staging'),
    workloads: [set],
    again: { program: 'ordinal', args: ['restore'] },
  };
  const client = { resource: () => ({ list: async () => ({ metadata: {}, items: [] }) }) };
  const check = checkCopiedDatabases(client as never, copy as never, operationContextOf({}));
  await expect(check).rejects.toMatchObject({
    action: expect.stringMatching(/"whenScaled":"Retain"[^]*--replicas=0/),
  });
});
