import { expect, test } from 'vitest';
import { LAST_APPLIED } from '../../../core/api/meta/patch/last-applied.ts';
import { retainCommand } from './command.ts';

test('the manifest that retains a volume removes no field that was applied before', () => {
  const type = { apiVersion: 'v1', kind: 'PersistentVolume' } as const;
  const metadata = { name: 'pv', labels: { team: 'shop' } };
  const spec = { mountOptions: ['noatime'], persistentVolumeReclaimPolicy: 'Delete' };
  const annotations = { [LAST_APPLIED]: JSON.stringify({ ...type, metadata, spec }) };
  const volume = { ...type, metadata: { ...metadata, annotations }, spec };
  expect(retainCommand('pv', [volume]).manifest).toEqual({
    ...type,
    metadata,
    spec: { ...spec, persistentVolumeReclaimPolicy: 'Retain' },
  });
  expect(retainCommand('pv', []).manifest).toBeUndefined();
});
