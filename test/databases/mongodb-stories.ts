// What the guide of MongoDB promises of TLS and restores. It needs real members, on any cluster.
import { connectToPod, persistentVolumeClaims, pods, secrets } from 'ordinalset';
import { expect } from 'vitest';
import { readReport } from '../../operators/mongodb/member-report.ts';
import { OWNER_LABEL, PORT } from '../../operators/mongodb/names.ts';
import { logIn } from '../../operators/mongodb/session.ts';
import { until } from '../e2e/support/until.ts';
import { backupsOf } from './backups.ts';
import { agedCertificate, secretsOf, servedBy, userCertificate } from './certificates.ts';
import type { Database } from './mongodb/world.ts';
import { GUIDE_USERS, SLOWLY, VerifyingClient, type Site } from './verifying-client.ts';
import { FIRST_ID } from './write-loop.ts';

const TLS = { caOverlapSeconds: 15 };

export const memberNames = ({ namespace }: Site) => [`*.shop.${namespace}.svc.cluster.local`];
const uidsOf = async (db: Database) => (await db.pods()).map(({ metadata }) => metadata.uid);

/** The rows that a story has inserted itself. */
const storyRows = async (db: Database) =>
  (await db.rows()).filter((id) => id < FIRST_ID).toSorted((a, b) => a - b);

export async function restartMembers(db: Database): Promise<void> {
  await db.change({
    template: { metadata: { annotations: { restarted: new Date().toISOString() } } },
  });
  await db.ready();
}

/** A running replica set gets TLS, other certificates, another keyfile, and drops TLS again. */
export async function secureRunningMongodb(db: Database, site: Site): Promise<void> {
  const { connection, namespace } = site;
  const { uri } = await (await db.create({ members: 3, users: GUIDE_USERS })).ready();
  const client = await new VerifyingClient(site).start('mongodb', uri);
  const smoothly = await client.comparedWith(() => restartMembers(db));

  await smoothly('TLS becomes optional', async () => {
    await db.change({ tls: TLS, clientTLS: 'Optional' });
    await db.says(/^CertificatesReady/, 'CertificatesReady');
    await client.refreshMounts();
    await db.ready();
  });
  await smoothly('TLS becomes required', async () => {
    await client.pointAt((await db.ready()).uri);
    await db.change({ clientTLS: 'Required' });
    expect((await db.ready()).uri).toBe(`${uri}&tls=true`);
  });
  const oldKey = await db.secret('keyfile', 'key');
  const plain = await connectToPod(connection, { namespace, pod: 'shop-0', port: PORT });
  await expect(logIn(plain, oldKey)).rejects.toThrow(/closed|reset/i);

  const before = await uidsOf(db);
  await smoothly('a renewal and two new CAs', () => changeCertificates(db, site, client));
  expect(await uidsOf(db)).toEqual(before);

  await smoothly('a new keyfile', async () => {
    await secretsOf(site.client, namespace).change('shop-keyfile', { key: 'anotherKey\n' });
    await db.says(/^(?!Ready)/);
    await db.ready();
  });
  await expect(db.at('shop-0', async () => {}, [oldKey, '__system', 'local'])).rejects.toThrow(
    'AuthenticationFailed',
  );

  await smoothly('TLS is turned off', async () => {
    await db.change({ clientTLS: 'Optional' });
    await db.ready();
    await client.pointAt(uri);
    await db.change({ tls: null as never });
    expect((await db.ready()).uri).toBe(uri);
  });
  await expect(servedBy(site, 'shop-0', PORT)).rejects.toThrow(/disconnected|reset/i);
  await client.expectAllIn(() => db.rows());
}

async function changeCertificates(db: Database, site: Site, client: VerifyingClient) {
  const stored = secretsOf(site.client, site.namespace);
  const says = (words: RegExp) => db.says(words, 'CertificatesReady');
  const served = async () => [
    ...new Set(
      await Promise.all([0, 1, 2].map((ordinal) => servedBy(site, `shop-${ordinal}`, PORT))),
    ),
  ];
  const expectNew = async (step: RegExp, change: () => Promise<unknown>) => {
    const before = await served();
    await change();
    await says(step);
    await client.refreshMounts();
    await says(/^CertificatesReady/);
    const { 'tls.crt': chain = '', 'ca.crt': ca = '' } = await stored.read('shop-member-tls');
    expect((await served()).map((one) => chain.startsWith(one) && !before.includes(one))).toEqual([
      true,
    ]);
    expect(ca.match(/BEGIN/g)).toHaveLength(1);
  };

  const aged = agedCertificate(await stored.read('shop-ca-key'), memberNames(site), 86_400_000);
  await expectNew(/^Reloading/, () => stored.change('shop-member-tls', aged));
  await client.restartForNext('ca');
  await expectNew(/^ChangingCA/, () => stored.delete('shop-ca-key'));

  const own = await served();
  const good = userCertificate(memberNames(site));
  await stored.create('shop-tls', userCertificate(['other']));
  await db.change({ tls: { ...TLS, secretName: 'shop-tls' } });
  await says(/^InvalidCertificate: .*not valid for the name shop-0\.shop\./);
  await stored.change('shop-tls', { 'tls.crt': good['tls.crt'] });
  await says(/^InvalidCertificate: .*does not match/);
  expect(await served()).toEqual(own);
  await client.restartForNext('ca');
  await expectNew(/^ChangingCA/, () => stored.change('shop-tls', good));
}

async function purge(db: Database): Promise<void> {
  const { client, namespace } = db;
  const selection = { namespace, labelSelector: `${OWNER_LABEL}=shop` };
  await db.delete();
  await client.resource(secrets).deleteCollection(selection);
  const claims = client.resource(persistentVolumeClaims);
  await claims.deleteCollection(selection);
  await until(
    'the PVCs are gone',
    async () => (await claims.list(selection)).items.length === 0,
    SLOWLY,
  );
}

/** Returns a check of the story's rows, of all members, and of the running application. */
async function startApplication(db: Database, site: Site) {
  const { uri } = await db.ready();
  const client = await new VerifyingClient(site).start('mongodb', uri);
  return async (rows: number[], members: number) => {
    expect(await storyRows(db)).toEqual(rows);
    await client.expectWriting(uri, () => db.rows());
    const haveAllRows = async () => {
      const counts = (await db.pods()).map(({ metadata }) => db.countIn(metadata.name ?? ''));
      const found = await Promise.all(counts);
      return (
        found.join() ===
        Array(members)
          .fill((await db.rows()).length)
          .join()
      );
    };
    await until('all members have the rows', haveAllRows, SLOWLY);
  };
}

/** Takes the term beyond the one that the first backup reaches with its own next elections. */
async function holdElections(db: Database): Promise<void> {
  const isHighEnough = async () => {
    const secondary = (await db.ready()).primary === 'shop-0' ? 'shop-1' : 'shop-0';
    // A secondary that is behind loses the election.
    await db.at(secondary, (run) => run({ replSetStepUp: 1 })).catch(() => {});
    return ((await db.at(secondary, readReport)).term ?? 0) >= 6;
  };
  await until('there were five elections', isHighEnough, SLOWLY);
}

/** Restores in place across a recreation, a change of the size and a change of the password. */
export async function recoverMongodb(db: Database, site: Site, directory: string): Promise<void> {
  const backups = backupsOf(site, 'mongodb/shop', directory);
  const insert = async (id: number) =>
    db.at((await db.ready()).primary, (run) => db.insert(run, id));
  await db.create({ members: 1, tls: TLS, users: GUIDE_USERS });
  await insert(1);
  const ofOne = await backups.take();

  // Another replica set with other passwords, whose added members are a majority.
  await purge(db);
  await db.create({ members: 3, tls: TLS, users: GUIDE_USERS });
  await insert(2);
  await insert(3);
  const expectRows = await startApplication(db, site);
  await holdElections(db);
  await expectRows([2, 3], 3);
  const ofThree = await backups.restoreInPlace(ofOne);
  await expectRows([1], 3);

  // One of three members cannot bring another identity.
  const before = await uidsOf(db);
  await expect(backups.restoreMember(ofThree, 1)).rejects.toThrow('of an earlier MongoDB shop');
  expect(await uidsOf(db)).toEqual(before);

  // The undo, after a scale-down and a change of the password.
  await db.change({ members: 1 });
  await secretsOf(site.client, site.namespace).change('shop-user-admin', { password: 'changed' });
  await db.ready();
  await backups.restoreInPlace(ofThree);
  await expectRows([2, 3], 1);

  // Users also name the operator's set. Its replaced data does not include the MongoDB.
  const ofSet = backupsOf(site, 'oset/shop', directory);
  const undo = await ofSet.restoreInPlace(ofOne);
  await expectRows([1], 1);
  await ofSet.restoreInPlace(undo);
  await expectRows([2, 3], 1);

  // The only member is the whole database, also after its volume was lost.
  const undoOnly = await backups.restoreMember(ofOne, 0);
  await expectRows([1], 1);
  const { client, namespace } = site;
  await client.resource(persistentVolumeClaims).delete({ namespace, name: 'data-shop-0' });
  await client.resource(pods).delete({ namespace, name: 'shop-0' });
  await db.says(/^DataLost/, 'Stalled');
  await backups.restoreInPlace(undoOnly);
  await expectRows([2, 3], 1);
}

/** A snapshot starts a copy with its own passwords, and the same manifest brings the data back. */
export async function snapshotMongodb(db: Database, site: Site): Promise<void> {
  const users = [...GUIDE_USERS, { name: 'shop_app', database: 'shop', roles: ['readWrite'] }];
  const insertAsApp = async (into: Database, id: number) => {
    const { primary } = await into.ready();
    const password = await into.secret('user-shop-app', 'password');
    await into.at(primary, (run) => into.insert(run, id), [password, 'shop_app', 'shop']);
  };
  const spec = { members: 3, tls: {}, users };
  await insertAsApp(await db.create(spec), 1);
  await db.change({ backup: { request: 'first' } });
  await db.says(/latest snapshot is shop-first/, 'BackedUp');
  await insertAsApp(db, 2);
  const expectRows = await startApplication(db, site);
  await db.delete();

  const copy = await db.beside('copy').create({ ...spec, members: 1, restoreFrom: 'shop-first' });
  await insertAsApp(copy, 3);
  await copy.says(/^Restored/, 'Restored');
  expect(await copy.rows()).toEqual([1, 3]);

  await insertAsApp(await db.create(spec), 4);
  await expectRows([1, 2, 4], 3);
}

/** The certificate in the backup has expired by the time of the restore. */
export async function restoreExpiredMongodb(
  db: Database,
  site: Site,
  directory: string,
): Promise<void> {
  const backups = backupsOf(site, 'mongodb/shop', directory);
  const stored = secretsOf(site.client, site.namespace);
  await db.at(
    (await (await db.create({ members: 1, tls: TLS, users: GUIDE_USERS })).ready()).primary,
    (run) => db.insert(run, 1),
  );
  // Without both keys the operator changes nothing, so the certificate stays expired.
  await stored.delete('shop-keyfile');
  await db.says(/^SecretMissing/);
  await stored.delete('shop-member-keys');
  await expect
    .poll(async () => (await db.says(/^SecretMissing/)).primary, { timeout: 60_000 })
    .toBe('');
  const expired = agedCertificate(await stored.read('shop-ca-key'), memberNames(site), -1000);
  await stored.change('shop-member-tls', expired);
  const source = await backups.take();
  expect(await stored.read('shop-member-tls')).toMatchObject(expired);
  await purge(db);
  await backups.restore(source);
  expect(await db.rows()).toEqual([1]);
  await new VerifyingClient(site).start('mongodb', (await db.ready()).uri);
}
