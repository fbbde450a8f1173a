import { expect, test } from 'vitest';
import { withBackupAdvice } from './forecast-backup.ts';
import { build } from './plan/objects.fixture.ts';
import { writeStep } from './written.ts';

function notesFor(to: string, volumes: object[]) {
  const spec = { template: { spec: { containers: [{ name: 'c' }], volumes } } };
  const stored = [{ ...build('Deployment', 'wiki', { spec }), apiVersion: 'apps/v1' }];
  const fields = [{ field: 'spec.template.spec.containers[c].image', from: 'wiki:1.9', to }];
  const forecasts = [{ object: 'Deployment/wiki', namespace: 'shop', fields, notes: [] }];
  return withBackupAdvice(forecasts, { stored, write: writeStep })[0]?.notes;
}

test('only a new major version of an application with data gets the backup to take', () => {
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'files' } }];
  expect(notesFor('wiki:2.0', volumes)).toEqual([
    expect.stringContaining('backup ./backups deployment/wiki -n shop'),
  ]);
  expect(notesFor('wiki:1.10', volumes)).toEqual([]);
  expect(notesFor('wiki:2.0', [])).toEqual([]);
});
