// What the guide of Cassandra promises of TLS and restores. It needs real nodes, on any cluster.
import { endpointSlices } from 'ordinalset';
import { expect } from 'vitest';
import { isLoginRefused } from '../../operators/cassandra/cql.ts';
import { CQL_PORT } from '../../operators/cassandra/names.ts';
import { until } from '../e2e/support/until.ts';
import { backupsOf } from './backups.ts';
import { podNames, RACKS, replication, type Ring } from './cassandra-ring.ts';
import { agedCertificate, servedBy, userCertificate } from './certificates.ts';
import { gaugesIn } from './gauges.ts';
import { SLOWLY, VerifyingClient } from './verifying-client.ts';
import { FIRST_ID } from './write-loop.ts';

export const serviceName = ({ site }: Ring) => `shop.${site.namespace}.svc.cluster.local`;

async function createSecured(ring: Ring, spec: object): Promise<void> {
  const { client, namespace } = ring.site;
  await ring.create(spec);
  const isInService = async () => {
    const labelSelector = 'kubernetes.io/service-name=shop';
    const { items } = await client.resource(endpointSlices).list({ namespace, labelSelector });
    return items.some(({ endpoints }) => endpoints?.some(({ conditions }) => conditions?.ready));
  };
  await until('a node is in the Service', isInService, { ...SLOWLY, everyMs: 500 });
  await expect(
    ring.cql('LIST ROLES', { login: { username: 'cassandra', password: 'cassandra' } }),
  ).rejects.toSatisfy(isLoginRefused);
  await ring.ready();
}

/** `expectRows` checks the story's own rows, and that the application can write. */
async function startApplication(ring: Ring) {
  const client = await new VerifyingClient(ring.site).start('cassandra', serviceName(ring));
  await client.pointAt('');
  const expectRows = async (rows: number[]) => {
    expect((await ring.rows()).filter((id) => id < FIRST_ID).toSorted((a, b) => a - b)).toEqual(
      rows,
    );
    await client.expectWriting(serviceName(ring), () => ring.rows());
  };
  return { client, expectRows };
}

/** Waits until all nodes show the certificate of a new CA. */
async function followNewCa(ring: Ring, secretName: string, client: VerifyingClient): Promise<void> {
  await ring.says(/^ChangingCA/, 'CertificatesReady');
  await client.restartForNext('ca');
  await client.refreshMounts();
  await ring.says(/^CertificatesReady/, 'CertificatesReady');
  await expectServed(ring, secretName);
}

async function expectServed(ring: Ring, secretName: string): Promise<void> {
  const { 'tls.crt': chain } = await ring.secrets.read(secretName);
  for (const served of await servedIn(ring)) expect(chain).toContain(served);
}

async function changeOwnCa(ring: Ring, client: VerifyingClient): Promise<void> {
  await ring.secrets.delete('shop-ca-key');
  await ring.change();
  await followNewCa(ring, 'shop-tls', client);
}

/** Restores in place after a replacement, a recreation, scaling both ways and a new password. */
export async function recoverCassandra(ring: Ring, directory: string): Promise<void> {
  const backups = backupsOf(ring.site, 'cassandra/shop', directory);
  const insert = (id: number) => ring.cql(`INSERT INTO shop.rows (id) VALUES ('row-${id};')`);
  await createSecured(ring, { nodes: 1 });
  await ring.createTable(1);
  await insert(1);
  const { client, expectRows } = await startApplication(ring);
  // The second node can join only if the first has really loaded the new CA.
  await changeOwnCa(ring, client);
  await expectRows([1]);
  const ofOne = await backups.take();
  await ring.cql(`ALTER ${replication(2)}`);
  await ring.change({ nodes: 2 });
  const { hostIDs = {} } = await ring.ready();
  const ofTwo = await backups.take();

  await insert(2);
  await ring.secrets.change('shop-superuser', { password: "it's new" });
  await client.restartForNext('password');
  await ring.change({ replace: [hostIDs['shop-a-1']] });
  expect((await ring.ready()).hostIDs).not.toEqual(hostIDs);
  await expectRows([1, 2]);
  await backups.restoreInPlace(ofTwo);
  expect((await ring.ready()).hostIDs).toEqual(hostIDs);
  await expectRows([1]);

  await insert(3);
  await ring.cql(`ALTER ${replication(1)}`);
  const replaced = await backups.restoreInPlace(ofOne);
  expect((await ring.ready()).nodes).toBe(2);
  await expectRows([1]);

  await ring.purge();
  await client.restartForNext('ca');
  await client.restartForNext('password');
  await ring.secrets.create('mine', userCertificate([serviceName(ring)]));
  await createSecured(ring, { nodes: 1, tls: { secretName: 'mine' } });
  await backups.restoreInPlace(replaced);
  expect((await ring.ready()).nodes).toBe(1);
  await expectRows([1, 3]);
  await expectServed(ring, 'mine');
}

const agedOwnCertificate = async (ring: Ring, remainingMs: number) =>
  agedCertificate(await ring.secrets.read('shop-ca-key'), [serviceName(ring)], remainingMs);

const servedIn = async (ring: Ring) =>
  await Promise.all(
    (await ring.pods()).map(({ metadata }) => servedBy(ring.site, metadata.name ?? '', CQL_PORT)),
  );

/** One node gets bad certificates, a backup with an expired one, and a bad setting. */
export async function troubleCassandra(ring: Ring, directory: string): Promise<void> {
  const backups = backupsOf(ring.site, 'cassandra/shop', directory);
  await createSecured(ring, { nodes: 1 });
  await ring.createTable(1);
  await ring.cql("INSERT INTO shop.rows (id) VALUES ('row-1;')");
  const { expectRows } = await startApplication(ring);
  await refuseBadCertificates(ring);

  // Without the login the operator changes nothing, so the certificate stays expired.
  const login = await ring.secrets.read('shop-superuser');
  await ring.secrets.delete('shop-superuser');
  await ring.change({ tls: { secretName: null } });
  await ring.says(/^SecretMissing/);
  const expired = await agedOwnCertificate(ring, -1000);
  await ring.secrets.change('shop-tls', expired);
  const source = await backups.take();
  expect(await ring.secrets.read('shop-tls')).toMatchObject(expired);
  await ring.purge();
  await ring.secrets.create('shop-superuser', login);
  await backups.restore(source);
  await expectRows([1]);

  await ring.change({ config: { role_manager: 'Missing' } });
  await ring.says(/^NodeFails: .*Exception.*Missing/);
  await ring.change({ config: { role_manager: null } });
  await ring.ready();
  await expectRows([1]);
}

async function refuseBadCertificates(ring: Ring): Promise<void> {
  const state = async () => [
    await servedIn(ring),
    (await ring.pods()).map(({ metadata }) => metadata.uid),
  ];
  const before = await state();
  const { 'ca.crt': ca = '' } = await ring.secrets.read('shop-ca-key');
  const { 'tls.crt': expired, 'keystore.pem': keystore } = await agedOwnCertificate(ring, -1000);
  const other = userCertificate(['other']);
  const causes = {
    expired: { 'ca.crt': ca, 'tls.crt': expired, 'tls.key': keystore.replace(expired, '') },
    'not valid for the name shop': other,
    'does not match': { ...userCertificate([serviceName(ring)]), 'tls.key': other['tls.key'] },
  };
  for (const [index, [cause, data]] of Object.entries(causes).entries()) {
    await ring.secrets.create(`bad-${index}`, data);
    await ring.change({ tls: { secretName: `bad-${index}` } });
    await ring.says(new RegExp(`^InvalidCertificate: .*${cause}`), 'CertificatesReady');
    expect(await state()).toEqual(before);
  }
}

/** Three racks restart, change their certificates and scale both ways under a writer. */
export async function operateCassandra(ring: Ring): Promise<void> {
  await createSecured(ring, { racks: RACKS, nodes: 3 });
  await ring.createTable(3);
  const client = await new VerifyingClient(ring.site).start('cassandra', serviceName(ring));
  const change = (spec: object) => ring.change(spec).then(() => ring.ready());
  const smoothly = await client.comparedWith(() => change({ config: { concurrent_reads: 16 } }));
  await smoothly('a renewal', async () => {
    const before = await servedIn(ring);
    const aged = await agedOwnCertificate(ring, 86_400_000);
    await ring.secrets.change('shop-tls', aged);
    await ring.change();
    await ring.says(/^Reloading/, 'CertificatesReady');
    await ring.says(/^CertificatesReady/, 'CertificatesReady');
    await expectServed(ring, 'shop-tls');
    expect([...before, aged['tls.crt']]).not.toContain((await servedIn(ring))[0]);
  });
  await smoothly('a new CA', () => changeOwnCa(ring, client));
  await smoothly("the user's certificate", async () => {
    await ring.secrets.create('mine', userCertificate([serviceName(ring)]));
    await ring.change({ tls: { secretName: 'mine' } });
    await followNewCa(ring, 'mine', client);
    await ring.ready();
  });
  await client.expectAllIn(() => ring.rows());
  for (const nodes of [4, 3]) {
    await change({ nodes });
    expect(await ring.members()).toEqual(podNames(nodes));
  }
  await client.untilWriting();
  await client.expectAllIn(() => ring.rows());
}

/** `scrape` returns the operator's metrics. The ring has three nodes and a user's certificate. */
export async function monitorCassandra(ring: Ring, scrape: () => Promise<string>): Promise<void> {
  await ring.change({ snapshots: ['monday'], repairSchedule: '@every 1s' });
  await ring.says(/^Working: .*repair/, 'Maintained');
  await ring.change({ repairSchedule: '@every 24h' });
  await ring.says(/^Maintained/, 'Maintained');
  const labels = `kind="Cassandra",namespace="${ring.site.namespace}",name="shop"`;
  const { valueOf, daysFromNow } = gaugesIn(await scrape(), labels);
  expect(valueOf('status_condition', ',condition="Ready",reason="Ready"')).toBe(1);
  for (const pod of podNames(3))
    expect(valueOf('member_up', `,member="${pod}",state="Normal"`)).toBe(1);
  const times = ['certificate_expiry', 'last_snapshot', 'last_repair', 'repair_due'];
  expect(times.map(daysFromNow)).toEqual([30, 0, 0, 1].map((days) => expect.closeTo(days, 1)));
}
