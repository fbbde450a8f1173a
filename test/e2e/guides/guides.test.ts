// Follows the guides that show output: each command is typed as the page has it, and must print
// what the page shows. The steps between them cause the incident, and look at the data.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { expect, onTestFinished, test, vi } from 'vitest';
import { startS3Server } from '../../../src/tools/backup/testing/s3-server.ts';
import { describeUnless, isRootless, noPods } from '../support/server.ts';
import { Reader } from './reader.ts';

vi.setConfig({ testTimeout: 1_200_000 });

const BACKUPS = '/mnt/nas/backups';
const noPostgresql = existsSync('/usr/lib/postgresql') ? undefined : 'there is no PostgreSQL';
const noSizes = isRootless ? 'only root can enforce the sizes of volumes' : undefined;

const createNamespace = (reader: Reader, name: string) =>
  reader.run(
    `echo '{apiVersion: v1, kind: Namespace, metadata: {name: ${name}}}' | ordinal apply -f -`,
  );

async function startDatabase(reader: Reader, namespace: string, size = '1Gi'): Promise<void> {
  await createNamespace(reader, namespace);
  const edits = `-e s/change-me/${namespace}-password/ -e s/1Gi/${size}/`;
  await reader.run(`sed ${edits} db.yaml | ordinal apply -f - -n ${namespace} --wait`);
}

async function sql(reader: Reader, namespace: string, query: string): Promise<string> {
  await reader.run(`ordinal rollout status sts/db -n ${namespace}`);
  const psql = `ordinal exec db-0 -n ${namespace} -- psql -U postgres -Atc`;
  return (await reader.run(`${psql} '${query}'`)).trim();
}

const deleteWithData = (reader: Reader, set: string, namespace = 'default') =>
  reader.run(`ordinal delete sts/${set} -n ${namespace}
    ordinal delete pvc data-${set}-0 -n ${namespace} --allow-data-loss`);

async function startWeb(reader: Reader, page: string): Promise<void> {
  await reader.run('ordinal apply -f web.yaml --wait');
  await reader.run(`ordinal exec web-0 -- sh -c 'echo ${page} >/data/index.html'`);
}

async function pageOfWeb(reader: Reader): Promise<string> {
  await reader.run('ordinal rollout status sts/web');
  return (await reader.run('ordinal exec web-0 -- cat /data/index.html')).trim();
}

const ANY_IMAGE = ['--images', 'host'];

async function recoverService(reader: Reader): Promise<void> {
  await reader.run('ordinal delete service db -n shop');
  await reader.follow('Somebody deleted one object');
  expect(await reader.server.field('service/db', '{.spec.clusterIP}', '-n', 'shop')).toBe('None');
  expect(await sql(reader, 'shop', 'select count(*) from later')).toBe('1');
}

/** The new version drops a table at each start. */
async function recoverFromUpgrade(reader: Reader): Promise<void> {
  const migration = 'echo drop table if exists orders | postgres --single postgres';
  const edits = `-e s/change-me/shop-password/ -e s/db:1/db:2/ -e 's/exec postgres/${migration}; &/'`;
  await reader.run(`sed ${edits} db.yaml | ordinal apply -f - -n shop --wait`);
  const tables = await sql(reader, 'shop', 'select relname from pg_stat_user_tables');
  expect(tables).toBe('later');
  await reader.next('An upgrade has damaged the data', { exitCode: 1 });
  await reader.follow('An upgrade has damaged the data');
  expect(await sql(reader, 'shop', 'select count(*) from orders')).toBe('1000');
}

/** Production has outgrown the volume of staging, so the first attempt is refused. */
async function refreshSmallStaging(reader: Reader): Promise<void> {
  await startDatabase(reader, 'staging', '320Mi');
  await reader.run(`ordinal exec db-0 -n shop -- sh -c 'head -c 320M /dev/zero >/data/ballast'`);
  await reader.run(`ordinal backup ${BACKUPS} sts/db -n shop`);
  const refresh = `ordinal restore ${BACKUPS} sts/db -n shop --new-namespace staging --in-place`;
  expect(await reader.run(refresh, 1)).toContain('PVC data-db-0 in namespace staging is too small');
  await reader.follow("If staging's volume is too small");
  const usage = () => reader.run('ordinal df -n staging');
  await expect.poll(usage, { timeout: 120_000 }).toMatch(/data-db-0 +1Gi .* \d%/);
  await reader.follow('Refresh staging from production');
  expect(await sql(reader, 'staging', 'select count(*) from orders')).toBe('1000');
  await reader.run('ordinal delete namespace staging --allow-data-loss');
}

describeUnless(noPods ?? noPostgresql ?? noSizes, 'the guides show real output', () => {
  test('apply.md', () =>
    Reader.reads('apply.md', async (reader) => {
      await reader.follow('Applying, inspecting and deleting objects');
      await reader.next('When nothing is applied', { exitCode: 1 });
      await reader.follow('Creating a Secret');
      await reader.follow('Scaling and deleting');
    }));

  test('audit.md', () =>
    Reader.reads('audit.md', async (reader) => {
      await startDatabase(reader, 'shop');
      await reader.next('Finding data at risk', { exitCode: 1 });
      reader.save('.ordinal.yaml', reader.manifestWith('accept:'));
      await reader.follow('Accepting a finding');
    }));

  test('volumes.md', () =>
    Reader.reads('volumes.md', async (reader) => {
      const write = (file: string, size: string) =>
        `ordinal exec web-0 -- sh -c 'head -c ${size} /dev/zero >/data/${file}'`;
      await startWeb(reader, 'kept');
      expect(await reader.run(write('big', '1100M'), 1)).toContain('No space left on device');
      await reader.follow('A volume is full');
      const pod = await reader.server.field('pod/web-0', '{.metadata.uid}');
      await reader.follow('Expanding a volume');
      await reader.run(write('more', '100M'));
      await reader.run('sed -i s/1Gi/2Gi/ web.yaml && ordinal apply -f web.yaml');
      expect(await pageOfWeb(reader)).toBe('kept');
      expect(await reader.server.field('pod/web-0', '{.metadata.uid}')).toBe(pod);
    }));

  test('ordinalset.md', () =>
    Reader.reads('ordinalset.md', async (reader) => {
      await reader.run('ordinal apply -f db.yaml --wait');
      await sql(reader, 'default', 'create table orders as select 7');
      await reader.follow('Converting a running StatefulSet');

      const converted = readFileSync(join(reader.folder, 'db.yaml'), 'utf8').replace(
        'apiVersion: apps/v1\nkind: StatefulSet\n',
        reader.manifestWith('kind: OrdinalSet'),
      );
      const stopped = converted.replace(
        /^spec:\n(?=  serviceName)/m,
        reader.manifestWith('stopped'),
      );
      reader.save('db.yaml', stopped);
      await reader.next('Stopping a set');
      expect(await reader.server.kubectl('get', 'pods', '--output', 'name')).toBe('');
      await reader.next('Stopping a set');
      reader.save('db.yaml', stopped.replace('stopped: true', 'stopped: false'));
      await reader.follow('Stopping a set');
      await reader.follow('Rollout status');
      const rows = await reader.run(`ordinal exec db-0 -- psql -U postgres -Atc 'table orders'`);
      expect(rows).toBe('7\n');

      reader.save('account.yaml', reader.manifestWith('kind: RoleBinding'));
      await reader.run('ordinal apply -f account.yaml');
      const asMember = '--as=system:serviceaccount:default:db';
      await reader.server.kubectl('auth', 'can-i', 'update', 'leases', asMember);
    }));

  test('backup.md', () =>
    Reader.reads('backup.md', async (reader) => {
      await startWeb(reader, 'first');
      await reader.next('Take the first backup');
      await reader.next('Take the first backup');
      await deleteWithData(reader, 'web');
      await reader.follow('Take the first backup');
      expect(await pageOfWeb(reader)).toBe('first');
      await reader.follow('Clusters without snapshots');
      await reader.follow('Verify a backup');
      await reader.follow('Each namespace is judged by itself');

      // The scenarios `backup-guide` and `three-nights` run the Jobs, on real Kubernetes.
      await createNamespace(reader, 'shop');
      reader.placeholders.set('IMAGE', 'localhost/ordinal:test').set('HOST', '127.0.0.1:1');
      reader.save('secrets.yaml', reader.manifestWith('name: s3'));
      await reader.next('Back up and verify every night');
      await reader.next('Back up and verify every night');
      reader.save('restic.yaml', reader.manifestWith('name: restic'));
      await reader.follow('One schedule for the cluster');
    }));

  test('backup-storage.md', () =>
    Reader.reads('backup-storage.md', async (reader) => {
      const bucket = await startS3Server('bucket');
      onTestFinished(() => bucket.stop());
      Object.assign(reader.variables, bucket.environment);
      const identity = await generateIdentity();
      reader.save('key.txt', identity);
      reader.placeholders.set('age1...', await identityToRecipient(identity));
      await startWeb(reader, 'first');
      await reader.follow('S3');
      await reader.follow('Encryption');

      const backUp = `ordinal backup ${BACKUPS} sts/web`;
      await reader.run(`${backUp}; ${backUp}`);
      await reader.follow('Retention');
      await deleteWithData(reader, 'web');
      await startWeb(reader, 'recreated');
      await reader.run(backUp);
      await reader.follow('When volumes were replaced or emptied');
      expect(await pageOfWeb(reader)).toBe('first');
    }));

  test('restore.md', () =>
    Reader.reads('restore.md', async (reader) => {
      const count = (namespace: string, table: string) =>
        sql(reader, namespace, `select count(*) from ${table}`);
      const backUp = (what: string) => reader.run(`ordinal backup ${BACKUPS} ${what}`);
      const tables = () =>
        sql(reader, 'shop', 'select relname from pg_stat_user_tables order by 1');
      await reader.newCluster(...ANY_IMAGE);
      await reader.run("sed -i 's|image: host|image: example.com/db:1|' db.yaml");
      await startDatabase(reader, 'shop');
      await sql(reader, 'shop', 'create table orders as select generate_series(1, 1000)');
      await backUp('sts/db -n shop');

      await sql(reader, 'shop', 'drop table orders; create table later as select 1');
      await reader.follow('Somebody deleted rows or files');
      await reader.follow('Get a dropped table back');
      expect([await count('shop', 'orders'), await count('shop', 'later')]).toEqual(['1000', '1']);
      await reader.follow('Take all data back to the backup');
      expect(await tables()).toBe('orders');
      await reader.follow('Undoing a restore');
      expect(await tables()).toBe('later\norders');
      await reader.follow('Get one volume back');
      await reader.run('ordinal delete pvc data-yesterday -n shop --allow-data-loss');
      await recoverService(reader);
      await recoverFromUpgrade(reader);

      await deleteWithData(reader, 'db', 'shop');
      await startDatabase(reader, 'shop');
      await backUp('sts/db -n shop');
      await reader.next('GitOps has already recreated it, empty', { exitCode: 1 });
      await reader.follow('GitOps has already recreated it, empty');
      expect(await count('shop', 'orders')).toBe('1000');

      await refreshSmallStaging(reader);
      await reader.next("One member's node and disk are gone");

      await reader.run('ordinal delete namespace shop --allow-data-loss');
      await reader.follow('The application or its namespace is gone');
      expect(await count('shop', 'orders')).toBe('1000');

      const volume = await reader.server.field('pvc/data-db-0', '{.spec.volumeName}', '-n', 'shop');
      reader.placeholders.set('VOLUME', volume);
      await reader.run('ordinal delete pvc data-db-0 -n shop --wait=false --allow-data-loss');
      const retain = '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}';
      await reader.server.kubectl('patch', `pv/${volume}`, '--patch', retain);
      await reader.run('ordinal delete pod db-0 -n shop --allow-data-loss');
      await expect.poll(() => tables(), { timeout: 120_000 }).toBe('');
      await reader.follow('Somebody deleted a PVC');
      expect(await count('shop', 'orders')).toBe('1000');
      await reader.run('ordinal delete pvc data-db-0-newer -n shop --allow-data-loss');

      await startWeb(reader, 'hello');
      await backUp('sts/web');
      await reader.follow('Getting single files');
      expect(readFileSync(join(reader.folder, 'out/data-web-0/index.html'), 'utf8')).toBe(
        'hello\n',
      );

      await backUp('--all-namespaces');
      await reader.next('Rehearse a restore');
      expect(await count('rehearsal', 'orders')).toBe('1000');
      await reader.newCluster(...ANY_IMAGE);
      await reader.follow('The cluster is gone');
      expect([await count('shop', 'orders'), await pageOfWeb(reader)]).toEqual(['1000', 'hello']);
    }));
});
