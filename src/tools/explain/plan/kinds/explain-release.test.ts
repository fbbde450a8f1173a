import { expect, test } from 'vitest';
import { releaseStateOf } from '../../../../core/api/meta/helm-state.ts';
import { commandText } from '../../written.ts';
import { buildFacts } from '../facts.fixture.ts';
import { build } from '../objects.fixture.ts';
import { explainRelease } from './explain-release.ts';

const record = (status: string, at: number) =>
  build('Secret', `v${at}`, {
    metadata: { labels: { name: 'wiki', status, version: `${at + 9}` } },
  });
const explained = (statuses: string[], parts = {}) =>
  explainRelease(releaseStateOf(statuses.map(record))!, buildFacts(parts));

test('a pending release is named with its age, and with a way out that deletes nothing', () => {
  const { waits, severity } = explained(['deployed', 'pending-upgrade']);
  expect(severity).not.toBe('well');
  expect(waits[0]?.message).toMatch(/^revision 10 has been pending-upgrade since 20/);
  expect(waits[0]?.opens[0]?.how).toContain('Helm may still be running');
  expect(waits[0]?.opens[0]?.commands.map(commandText)).toEqual(['helm rollback wiki 10 -n shop']);
});

test('a failed release names the PVC that only a CronJob uses, and is otherwise only a note', () => {
  const metadata = {
    labels: { 'app.kubernetes.io/managed-by': 'Helm' },
    annotations: { 'meta.helm.sh/release-name': 'wiki', 'meta.helm.sh/release-namespace': 'shop' },
  };
  const spec = { storageClassName: 'late' };
  const claims = [
    build('PersistentVolumeClaim', 'dumps', { metadata, spec, status: { phase: 'Pending' } }),
  ];
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'dumps' } }];
  const jobTemplate = { spec: { template: { spec: { containers: [], volumes } } } };
  const cronJobs = [
    { ...build('CronJob', 'dump', { spec: { jobTemplate } }), apiVersion: 'batch/v1' },
  ];
  const storageClasses = [
    { ...build('StorageClass', 'late'), volumeBindingMode: 'WaitForFirstConsumer' },
  ];
  expect(explained(['failed'], { claims, cronJobs, storageClasses }).waits[0]?.message).toMatch(
    /PVC dumps.* only the Jobs of cronjob\/dump use it/,
  );
  expect(explained(['failed'])).toMatchObject({
    severity: 'well',
    waits: [],
    notes: [expect.stringContaining('ready now')],
  });
});
