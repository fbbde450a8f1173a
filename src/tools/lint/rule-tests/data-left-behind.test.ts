import { expect, test } from 'vitest';
import { claim, deployment, hook, linesOf, mountAt, set, workload } from '../manifests.fixture.ts';

const found = linesOf('data-left-behind');

const between = (old: object, next: object) =>
  found({ previous: [set('db', { container: old })], current: [set('db', { container: next })] });

test('the fix for a renamed set or a changed workload kind reassigns the old volume', () => {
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

test('switching persistence off is an error, because the data is left behind', () => {
  const current = [deployment('db', { pod: { volumes: [{ name: 'data', emptyDir: {} }] } })];
  expect(found({ previous: [deployment('db'), claim('db')], current })).toMatch(
    /^error: .*no longer mount db/,
  );
});

test('a moved mount is only a warning if the image changes too, despite a path in an unrelated variable', () => {
  const env = [{ name: 'INSTANCE_ID_PATH', value: '/data/instance' }];
  expect(between({ env }, { env, ...mountAt('/other') })).toMatch(/^error: /);
  expect(between({ env }, { env, ...mountAt('/other'), image: 'other:1' })).toMatch(/^warning: /);
});

test('workloads that share a PVC are matched with their successors by subPath or image', () => {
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

test('no commands are suggested if the successor of a workload is only a guess', () => {
  const sets = (...names: string[]) => names.map((name) => set(name));
  expect(found({ previous: sets('a', 'b'), current: sets('c', 'd') })).not.toContain('reassign');
  expect(found({ previous: sets('a-x', 'a-y'), current: sets('b-y', 'b-x') })).toContain(
    'reassign pvc/data-a-x-0 --to data-b-x-0',
  );
});

test('the fix uses --retain if a rollback would delete the new set together with its PVCs', () => {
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

test('a subPathExpr is compared after its variables are expanded', () => {
  const of = (variable: object) => ({
    ...mountAt('/data', { subPathExpr: '$(V)' }),
    env: [{ name: 'V', ...variable }],
  });
  const ofPod = of({ valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } });
  expect(between(of({ value: '1' }), of({ value: '2' }))).toMatch(/^error: .*at \/2 on the/);
  expect(between(mountAt('/data', { subPath: '1' }), of({ value: '1' }))).toBe('');
  expect(between(ofPod, ofPod)).toBe('');
  expect(between(of({ value: 'db-0' }), ofPod)).toMatch(/^warning: /);
});

test('a changed ordinals.start that swaps PVCs is an error, but plain scaling is not', () => {
  const to = (replicas: number, start: number) =>
    found({
      previous: [set('db', { spec: { replicas: 2 } })],
      current: [set('db', { spec: { replicas, ordinals: { start } } })],
    });
  expect(to(2, 1)).toMatch(/^error: .*data in data-db-0, .*empty PVC data-db-2/);
  expect([to(3, 0), to(1, 0)]).toEqual(['', '']);
});

test.each([
  ['mysql:8.0', '/var/lib/mysql', '--datadir='],
  ['mariadb:11.4', '/var/lib/mysql', '--datadir='],
  ['mongo:7.0', '/data/db', '--dbpath '],
  ['postgres:16', '/var/lib/postgresql/data', '-D '],
  ['postgres:16', '/var/lib/postgresql/data', '-c data_directory='],
  ['redis:7.2', '/data', '--dir '],
])(
  'a command-line option overrides the default data directory of %s',
  (image, directory, option) => {
    const plain = { image, ...mountAt(directory) };
    const at = (path: string) => ({ ...plain, args: `${option}${path}`.split(' ') });
    expect(between(plain, at(`${directory}/x`))).toMatch(/^error: .*at \/x on the volume/);
    expect(between(at(`${directory}/x`), plain)).toMatch(/^error: /);
    expect(between(plain, at('/tmp'))).toMatch(/^error: .*outside the volume/);
    expect(between(plain, at(directory))).toBe('');
  },
);

test('options for other directories or other programs are not treated as moving the data', () => {
  const mysql = { image: 'mysql:8.0', ...mountAt('/var/lib/mysql') };
  expect(between(mysql, { ...mysql, args: ['--innodb-data-home-dir=/other'] })).toBe('');
  const postgres = { image: 'postgres:16', ...mountAt('/var/lib/postgresql/data') };
  const command = ['sh', '-c', 'pg_basebackup -U postgres -D /copy'];
  expect(between(postgres, { ...postgres, command })).toBe('');
});

test('a changed hostPath is an error for a database, but not for another image', () => {
  const on = (path: string, image = 'postgres:16') => [
    deployment('db', {
      container: { image, ...mountAt('/var/lib/postgresql/data') },
      pod: { volumes: [{ name: 'data', hostPath: { path } }] },
    }),
  ];
  expect(found({ previous: on('/a'), current: on('/b') })).toMatch(/^error: .*in \/a .*use \/b\./);
  expect(found({ previous: on('/a'), current: on('/a/') })).toBe('');
  expect(found({ previous: on('/a', 'app:1'), current: on('/b', 'app:1') })).toBe('');
});
