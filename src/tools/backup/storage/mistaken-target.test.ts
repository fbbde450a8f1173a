import { expect, test } from 'vitest';
import { refuseObjectAsTarget, refuseRemoteTarget } from './mistaken-target.ts';

async function check(target: string, set?: string) {
  refuseRemoteTarget(target, expect.unreachable);
  const isServed = (type: string) => Promise.resolve(['kafka', 'backups'].includes(type));
  await refuseObjectAsTarget({ target, set }, isServed);
}

test.each([
  'sts/db',
  'StatefulSet/db',
  'statefulset.apps/db',
  'namespace/shop',
  'kafka/main',
  'sts',
  'get',
  'gs://bucket/prod',
  'S3://bucket',
  's3//bucket',
  'nas:/backups',
  'me@nas:backups',
  'nas10:22/backups',
  'azure:container:/prod',
])('the new target %s is refused', async (target) => {
  await expect(check(target)).rejects.toMatchObject({
    action: expect.stringContaining(`./${target}`),
  });
});

test.each([
  './sts/db',
  './nas:/backups',
  '/mnt/a:b',
  'backups/prod',
  'nightly/db',
  's3://bucket',
  'C:\\backups',
  'db-2026-03-01T02:30:00.tar',
])('%s is accepted as a backup target', async (target) => {
  await expect(check(target)).resolves.toBeUndefined();
});

test('swapped arguments are refused', async () => {
  await expect(check('sts/db', 'backups/')).rejects.toThrow('looks like an object');
});
