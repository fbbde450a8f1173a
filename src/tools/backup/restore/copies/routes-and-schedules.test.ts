import { expect, test } from 'vitest';
import { withoutRouteOrSchedule } from './routes-and-schedules.ts';

function copyOf(apiVersion: string, kind: string, spec: object) {
  const object = { apiVersion, kind, metadata: { namespace: 'staging', name: 'one' }, spec };
  return withoutRouteOrSchedule({ object });
}
const cronJobWith = (...args: string[]) =>
  copyOf('batch/v1', 'CronJob', {
    jobTemplate: { spec: { template: { spec: { containers: [{ name: 'main', args }] } } } },
  });

test('a route is left out if it has a host', () => {
  const route = (spec: object) => copyOf('gateway.networking.k8s.io/v1', 'HTTPRoute', spec);
  expect(route({ hostnames: ['shop.example'] }).skipped?.reason).toContain('shop.example');
  expect(route({}).skipped).toBeUndefined();
});

test("only a CronJob with the original's location is suspended", () => {
  expect(cronJobWith('backup', 's3://shop')).toMatchObject({
    object: { spec: { suspend: true } },
    caveat: expect.stringContaining('kubectl patch cronjob one -n staging'),
  });
  expect(cronJobWith('report').object).not.toHaveProperty('spec.suspend');
});

test.each([
  ['ordinal backup /backups sts/db -n shop', true],
  ['ordinal backup -n shop /backups sts/db', true],
  ['ordinal backup /pvc/daily sts/db', undefined],
  ['ordinal backup list /backups', undefined],
])('a CronJob that runs `%s` is suspended: %s', (script, suspend) => {
  const volumeMounts = [{ name: 'own', mountPath: '/pvc' }];
  const volumes = [{ name: 'own', persistentVolumeClaim: { claimName: 'own' } }];
  for (const command of [script.split(' '), ['sh', '-c', script]]) {
    const spec = { containers: [{ name: 'main', command, volumeMounts }], volumes };
    const { object } = copyOf('batch/v1', 'CronJob', {
      jobTemplate: { spec: { template: { spec } } },
    });
    expect((object as { spec?: { suspend?: boolean } }).spec?.suspend).toBe(suspend);
  }
});

test("an operator's schedule is suspended by its own field, or else left out", () => {
  expect(copyOf('velero.io/v1', 'Schedule', {})).toMatchObject({
    object: { spec: { paused: true } },
    caveat: expect.stringMatching(/--type=merge schedule.velero.io one .*"paused":false/),
  });
  expect(copyOf('k8up.io/v1', 'Schedule', {}).skipped).toBeDefined();
});
