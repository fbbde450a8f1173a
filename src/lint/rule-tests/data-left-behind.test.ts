import { expect, test } from 'vitest';
import { claim, deployment, hook, linesOf, mountAt, set, workload } from '../manifests.fixture.ts';

const found = linesOf('data-left-behind');

const between = (old: object, next: object) =>
  found({ previous: [set('db', { container: old })], current: [set('db', { container: next })] });

test('a renamed set and a change of kind get the old volume', () => {
  const previous = [set('db')];
  expect(found({ previous, current: [set('new')] })).toMatch(
    /^error: .*reassign pvc\/data-db-0 --to data-new-0 -n/,
  );
  expect(found({ previous, current: [deployment('db'), claim('db')] })).toMatch(
    /--to db --release db/,
  );
});

test('a changed subPath or data directory is an error, unless the setting moves with the mount', () => {
  expect(between({}, mountAt('/data', { subPath: 'db' }))).toMatch(
    /^error: .*at \/db on the volume/,
  );
  const at = (mount: string, value: string) => ({
    ...mountAt(mount),
    env: [{ name: 'DATA_DIR', value }],
  });
  expect(between(at('/a', '/a/db'), at('/a', '/a/v2'))).toMatch(/^error: .*DATA_DIR/);
  expect(between(at('/a', '/a/db'), at('/b', '/b/db'))).toBe('');
  expect(between({}, mountAt('/other'))).toMatch(/^warning: /);
});

test('persistence is switched off', () => {
  const current = [deployment('db', { pod: { volumes: [{ name: 'data', emptyDir: {} }] } })];
  expect(found({ previous: [deployment('db'), claim('db')], current })).toMatch(
    /^error: .*no longer mount db/,
  );
});

test('a variable that is not about data does not decide for another image', () => {
  const env = [{ name: 'INSTANCE_ID_PATH', value: '/data/instance' }];
  expect(between({ env }, { env, ...mountAt('/other') })).toMatch(/^error: /);
  expect(between({ env }, { env, ...mountAt('/other'), image: 'other:1' })).toMatch(/^warning: /);
});

test('of the workloads that share a PVC, each is followed by the one with its subPath or image', () => {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'shared' } }];
  const part = (name: string, subPath: string) =>
    deployment(name, {
      pod: { volumes },
      container: { image: name, ...mountAt('/data', { subPath }) },
    });
  const previous = [part('scanner', 'scanner'), part('roundcube', 'mail')];
  const current = [part('webmail', 'mail'), set('scanner', { container: { image: 'scanner' } })];
  expect(found({ previous, current })).toMatch(/^error: [^\n]*data-scanner-0[^\n]*$/);
});

test('no command rests on a guessed successor', () => {
  const sets = (...names: string[]) => names.map((name) => set(name));
  expect(found({ previous: sets('a', 'b'), current: sets('c', 'd') })).not.toContain('reassign');
  expect(found({ previous: sets('a-x', 'a-y'), current: sets('b-y', 'b-x') })).toContain(
    'reassign pvc/data-a-x-0 --to data-b-x-0',
  );
});

test('the volume is retained if a rollback would delete the new set with its PVCs', () => {
  const spec = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } };
  expect(found({ previous: [set('db')], current: [set('new', { spec })] })).toContain('--retain');
});

const jobOn = (claimName: string) =>
  workload('batch/v1 Job', 'job', {
    pod: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }] },
  });

test('the finished pods that mount the old PVC are deleted before the database is stopped', () => {
  const withJob = (job: ReturnType<typeof jobOn>) =>
    found({ previous: [set('db'), job], current: [set('new')] });
  expect(withJob(hook(jobOn('data-db-0'), 'post-install'))).toMatch(
    /; delete job\/job .*; delete statefulset\/db .*; reassign/,
  );
  expect(withJob(jobOn('data-db-0'))).toMatch(
    /; delete pod --selector=job-name=job .*phase!=Running.*; delete statefulset/,
  );
  expect(withJob(hook(jobOn('other'), 'post-install'))).not.toContain('job');
});

test('no command removes a PVC that a hook of the upgrade mounts', () => {
  const withHook = (events: string) =>
    found({ previous: [set('db')], current: [set('new'), hook(jobOn('data-db-0'), events)] });
  expect(withHook('pre-upgrade')).toMatch(/^error: [^;]*$/);
  expect(withHook('post-install,post-upgrade')).toMatch(/^error: [^;]*$/);
  expect(withHook('pre-install')).toContain('; reassign');
});
