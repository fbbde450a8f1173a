import { expect, test } from 'vitest';
import { backupVerdictOf, DATABASE, hoursAgo, object } from './cluster.fixture.ts';

function verdictWith(data: Record<string, string>, mount: object = {}) {
  const volumeMounts = [
    { name: 'data', mountPath: '/data', readOnly: true },
    { name: 'scripts', mountPath: '/scripts', ...mount },
  ];
  const spec = {
    containers: [{ name: 'c', image: 'app', command: ['sh', '/scripts/run.sh'], volumeMounts }],
    volumes: [
      { name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } },
      { name: 'scripts', configMap: { name: 'scripts' } },
    ],
  };
  const cronJob = object('batch/v1 CronJob', 'nightly', {
    spec: { schedule: '@daily', jobTemplate: { spec: { template: { spec } } } },
    status: { lastSuccessfulTime: hoursAgo(1) },
  });
  return backupVerdictOf([
    ...DATABASE,
    cronJob,
    { ...object('v1 ConfigMap', 'scripts'), data } as never,
  ]);
}

const COPIES = 'restic backup /data';

test.for([
  ['the word in its script', { 'run.sh': 'test -e /data/.backup-lock || php cron.php' }],
  ['a comment', { 'run.sh': `# ${COPIES}\nphp cron.php` }],
  ['a script that it does not run', { 'run.sh': 'php cron.php', 'backup.sh': COPIES }],
] as const)('a CronJob is not taken for a backup because of %s', ([, data]) => {
  expect(verdictWith(data)).toBe(backupVerdictOf(DATABASE));
});

test('a CronJob whose script calls a backup program seems to copy the volume', () => {
  const seems = /seems to copy this volume/;
  expect(verdictWith({ 'run.sh': COPIES })).toMatch(seems);
  expect(verdictWith({ 'run.sh': '. /scripts/other.sh', 'other.sh': COPIES })).toMatch(seems);
  const renamed = { mountPath: '/scripts/run.sh', subPath: 'job' };
  expect(verdictWith({ job: COPIES }, renamed)).toMatch(seems);
});
