// What the operator of MongoDB must do, among members of the model and among real ones.
import {
  events,
  ordinalSets,
  persistentVolumeClaims,
  pods,
  secrets,
  services,
  volumeSnapshots,
} from 'ordinalset';
import { expect } from 'vitest';
import { isHealthy, readReport } from '../../../operators/mongodb/member-report.ts';
import { Database, type World } from './world.ts';

const REPLICA_SET_ID = 'databases.ordinal.dev/replica-set-id';
const LONG = { timeout: 100_000, interval: 100 };

const uidsOf = async (db: Database) => (await db.pods()).map(({ metadata }) => metadata.uid);
const claimsOf = async ({ client, namespace }: Database) =>
  (await client.resource(persistentVolumeClaims).list({ namespace })).items;
const lost = async (db: Database, acknowledged: number[]) => {
  const there = new Set(await db.rows());
  expect(acknowledged.length).toBeGreaterThan(0);
  return acknowledged.filter((id) => !there.has(id));
};
const said = async ({ client, namespace }: Database) =>
  (await client.resource(events).list({ namespace })).items
    .map(({ message }) => message)
    .join('\n');

async function withRow(db: Database, members: number): Promise<string> {
  const { primary } = await (await db.create({ members })).ready();
  await db.at(primary, (run) => db.insert(run, 7));
  return primary;
}

type Case = (db: Database, world: World) => Promise<void>;

export const cases: Readonly<Record<string, Case>> = {
  async 'an update takes the primary last, after a step-down; 3 become 1; no write is lost'(
    db,
    world,
  ) {
    const { primary, votes } = await (await db.create({})).ready();
    expect([primary, votes]).toEqual(['shop-0', '0:1 1:1 2:1']);
    const stop = await db.write();
    const before = await uidsOf(db);
    const order: string[] = [];
    const watch = await db.client.resource(pods).watch(
      { namespace: db.namespace },
      {
        event: ({ type, object }) =>
          type === 'DELETED' && order.push((object['metadata'] as { name: string }).name),
        end() {},
      },
    );
    await db.change({ args: [...(world.spec.args ?? []), '--slowms=200'] });
    expect((await db.ready()).primary).not.toBe('shop-0');
    expect((await uidsOf(db)).filter((uid) => before.includes(uid))).toEqual([]);
    await expect.poll(() => order).toEqual(['shop-2', 'shop-1', 'shop-0']);
    watch.stop();
    await expect
      .poll(() => said(db))
      .toContain('Stepping down the primary shop-0 to update it last');
    // The primary is one of those that go.
    await db.change({ members: 1 });
    expect(await db.ready()).toMatchObject({ primary: 'shop-0', votes: '0:1' });
    const acknowledged = await stop();
    expect(await lost(db, acknowledged)).toEqual([]);
    if (world.isReal) process.stdout.write(`${acknowledged.length} writes, none lost\n`);
    await expect.poll(async () => (await claimsOf(db)).length, LONG).toBe(1);
  },

  async 'a stop keeps all PVCs, and a scale-down waits until the earlier members are back'(db) {
    await withRow(db, 3);
    await db.change({ stopped: true, members: 1 });
    expect(await db.says(/^Stopped/)).toMatchObject({ primary: '', votes: '' });
    await expect.poll(() => db.pods()).toEqual([]);
    expect(await claimsOf(db)).toHaveLength(3);
    await db.change({ stopped: false });
    expect((await db.ready()).votes).toBe('0:1');
    expect(await db.rows()).toEqual([7]);
    await expect.poll(async () => (await claimsOf(db)).length, LONG).toBe(1);
  },

  async 'votes are odd and at most seven'(db) {
    expect((await (await db.create({ members: 2 })).ready()).votes).toBe('0:1 1:0');
    await db.change({ members: 8 });
    expect((await db.ready()).votes?.match(/:1/g)).toHaveLength(7);
    await db.change({ members: 4 });
    expect((await db.ready()).votes?.match(/:1/g)).toHaveLength(3);
  },

  async 'hidden and delayed members, and an arbiter'(db) {
    await (await db.create({ members: 2, arbiters: 1 })).ready();
    await db.change({ arbiters: 0, hidden: 1, delayed: 1, delaySeconds: 600 });
    const { primary, votes } = await db.ready();
    expect(votes).toBe('0:1 1:1 100:1 200:0');
    const { config } = await db.at(primary, readReport);
    expect(
      config?.members.filter(({ hidden }) => hidden).toSorted((a, b) => a.votes - b.votes),
    ).toMatchObject([
      { priority: 0, secondaryDelaySecs: 600 },
      { priority: 0, secondaryDelaySecs: 0 },
    ]);
    await db.change({ arbiters: 1, hidden: 0, delayed: 0 });
    expect((await db.ready()).votes).toBe('0:1 1:1 300:1');
  },

  async 'users follow the spec and their Secrets, and a wrong role is told'(db) {
    const app = { name: 'app', database: 'shop', roles: ['readWrite'] };
    await (await db.create({ members: 1, users: [app] })).ready();
    const logIn = (password: string) =>
      db.at('shop-0', (run) => db.insert(run, 1), [password, 'app', 'shop']);
    const name = { namespace: db.namespace, name: 'shop-user-app' };
    const first = await db.secret('user-app', 'password');
    const body = { stringData: { password: 'new' } };
    await db.client.resource(secrets).patch(name, { type: 'merge', body });
    await expect.poll(() => logIn('new').then(() => 'in'), LONG).toBe('in');
    await expect(logIn(first)).rejects.toThrow('AuthenticationFailed');
    await db.change({ users: [{ ...app, roles: ['writeAll'] }] });
    await db.says(/^Failing: Could not find role: writeAll@shop/);
    await db.change({ users: [] });
    await db.ready();
    await expect(logIn('new')).rejects.toThrow('AuthenticationFailed');
  },

  async 'it is never pending without a reason, and the cure needs no healthy member'(db, { spec }) {
    await db.create({ members: 1, args: ['--wrong'] });
    await db.says(/shop-0 exited with code 2: .*unrecognised option '--wrong'/);
    await db.change({ args: spec.args ?? [] });
    await db.ready();
  },

  async 'a member that is listed by its address comes back by its name'(db) {
    await withRow(db, 1);
    const [pod] = await db.pods();
    await db.at('shop-0', async (run) => {
      const { config } = await readReport(run);
      const members = [{ ...config?.members[0], host: `${pod?.status?.podIP}:27017` }];
      await run({ replSetReconfig: { ...config, term: undefined, members }, force: true });
    });
    await db.client.resource(pods).delete({ namespace: db.namespace, name: 'shop-0' });
    const host = async () => (await db.at('shop-0', readReport)).config?.members[0]?.host;
    await expect.poll(host, LONG).toMatch(/^shop-0\.shop\./);
    await expect.poll(() => db.rows(), LONG).toEqual([7]);
  },

  async 'a set that is down at once comes back by itself, also with an empty first member'(db) {
    await withRow(db, 3);
    const { client, namespace } = db;
    const before = await uidsOf(db);
    await client.resource(persistentVolumeClaims).delete({ namespace, name: 'data-shop-0' });
    await client.resource(pods).deleteCollection({ namespace }, { gracePeriodSeconds: 1 });
    const replaced = async () => (await uidsOf(db)).filter((uid) => !before.includes(uid)).length;
    await expect.poll(replaced, LONG).toBe(3);
    await expect
      .poll(() => db.at('shop-0', readReport), LONG)
      .toMatchObject({ lastWrite: expect.anything() as unknown });
    await expect.poll(() => db.rows(), LONG).toEqual([7]);
  },

  async 'without a majority nothing is forced or removed until a person says so'(db, world) {
    await withRow(db, 3);
    const freeze = (is: boolean) =>
      Promise.all(['shop-0', 'shop-2'].map((pod) => world.freeze(db.namespace, pod, is)));
    await freeze(true);
    await db.change({ members: 2 });
    const { message, votes } = await db.says(
      /^NoMajority: 1 of 3 voting members respond.*continue from shop-1/,
    );
    expect(votes).toBe('0:0 1:0 2:0');
    const [, key = '', token] = /--overwrite (\S+)=(\S+)`$/.exec(message) ?? [];
    await db.change({ members: 3 }, { annotations: { [key]: 'yes' } });
    await db.says(/^NoMajority/);
    expect((await db.at('shop-1', readReport)).state).toBe('SECONDARY');
    await db.change({}, { annotations: { [key]: token } });
    expect((await db.says(/^Waiting: shop-0 does not respond/)).primary).toBe('shop-1');
    await freeze(false);
    // A real primary may write a no-op before it learns of the repair, and its peer may copy it.
    let advice = '';
    const isEachBackOrNamed = async () => {
      advice = (await db.says(/^(Ready|ResyncRequired)/)).message;
      const others = ['shop-0', 'shop-2'].filter((pod) => !advice.includes(`pod/${pod}`));
      const reports = await Promise.all(others.map((pod) => db.at(pod, readReport)));
      return reports.every(({ state }) => isHealthy(state));
    };
    await expect.poll(isEachBackOrNamed, LONG).toBe(true);
    await db.deleteAsAdvised(advice);
    expect((await db.ready()).votes).toBe('0:1 1:1 2:1');
    expect(await db.rows()).toEqual([7]);
  },

  async 'a backup is taken of a secondary, and begins a set of another name'(db, world) {
    const primary = await withRow(db, 3);
    await db.change({ backup: { request: 'first' } });
    await db.says(world.isReal ? /latest snapshot is shop-first/ : /shop-first/, 'BackedUp');
    const name = { namespace: db.namespace, name: 'shop-first' };
    const { source } = (await db.client.resource(volumeSnapshots).get(name)).spec;
    expect(source.persistentVolumeClaimName).toMatch(/^data-shop-/);
    expect(source.persistentVolumeClaimName).not.toBe(`data-${primary}`);
    const copy = new Database(world, db.namespace, 'copy');
    await copy.create({ members: 2, restoreFrom: 'shop-first' });
    expect(await copy.rows()).toEqual([7]);
    expect((await db.ready()).votes).toBe('0:1 1:1 2:1');
  },

  async 'a recreated MongoDB keeps its data and its passwords'(db) {
    await withRow(db, 1);
    const password = await db.secret('user-admin', 'password');
    await db.delete();
    await db.create({ members: 1 });
    expect(await db.rows()).toEqual([7]);
    await db.at('shop-0', (run) => db.insert(run, 8), [password, 'admin', 'admin']);
  },

  async 'deleted Secrets are reported and not replaced'(db) {
    await withRow(db, 1);
    const api = db.client.resource(secrets);
    for (const name of ['shop-keyfile', 'shop-user-admin']) {
      const metadata = { namespace: db.namespace, name };
      const { data = {} } = await api.get(metadata);
      await api.delete(metadata);
      await db.says(new RegExp(`^SecretMissing: Secret ${name} is missing`), 'Stalled');
      await api.create({ apiVersion: 'v1', kind: 'Secret', metadata, data });
      await db.ready();
    }
    const keyfile = { namespace: db.namespace, name: 'shop-keyfile' };
    await api.patch(keyfile, { type: 'merge', body: { stringData: { key: 'not a key!' } } });
    await db.says(/^InvalidKeyfile: .*shop-keyfile/, 'Stalled');
    // Without its copy of the old key, the operator cannot change to a new one in steps.
    await api.delete({ namespace: db.namespace, name: 'shop-member-keys' });
    await api.patch(keyfile, { type: 'merge', body: { stringData: { key: 'anotherKey' } } });
    await db.says(/^KeyfileMismatch: .*shop-keyfile/, 'Stalled');
  },

  async 'a restart after pruned Secrets replaces no key and no password that is in use'(db) {
    await withRow(db, 1);
    const key = await db.secret('keyfile', 'key');
    const password = await db.secret('user-admin', 'password');
    const prune = (part: string) =>
      db.client.resource(secrets).delete({ namespace: db.namespace, name: `shop-${part}` });
    await prune('keyfile');
    expect((await db.says(/^SecretMissing: Secret shop-keyfile/)).primary).toBe('shop-0');
    await prune('user-admin');
    const restart = async () => {
      await db.delete();
      await db.create({ members: 1 });
      await db.says(/^SecretMissing: Secret shop-user-admin/);
      await db.at('shop-0', (run) => run({ usersInfo: 1 }), [password, 'admin', 'admin']);
      return await db.secret('keyfile', 'key');
    };
    expect(await restart()).toBe(key);
    await prune('keyfile');
    await prune('member-keys');
    await restart();
  },

  async 'a user that was created by hand keeps its password when the spec takes it over'(db) {
    const primary = await withRow(db, 1);
    await db.at(primary, (run) => run({ createUser: 'app', pwd: 'in use', roles: [] }));
    await db.change({ users: [{ name: 'app', roles: ['read'] }] });
    await db.says(/^SecretMissing: Secret shop-user-app/);
    await db.at(primary, (run) => run({ hello: 1 }), ['in use', 'app', 'admin']);
  },

  async 'no member starts on the volume of another replica set'(db) {
    await withRow(db, 3);
    await db.delete();
    await db.deleteAsAdvised(' pvc/data-shop-0');
    await (await db.create({ members: 1 })).ready();
    await db.change({ members: 3 });
    const { message } = await db.says(/^ForeignVolume: .*data-shop-1, data-shop-2/, 'Stalled');
    expect(await db.pods()).toHaveLength(1);

    // On a PVC without the operator's marks, the member starts, is found out and is stopped.
    const claims = db.client.resource(persistentVolumeClaims);
    const name = { namespace: db.namespace, name: 'data-shop-1' };
    const body = { metadata: { labels: null, annotations: { [REPLICA_SET_ID]: null } } };
    await claims.patch(name, { type: 'merge', body });
    const recordedId = async () => (await claims.get(name)).metadata.annotations?.[REPLICA_SET_ID];
    await expect.poll(recordedId, LONG).toBeDefined();
    await expect.poll(() => db.pods(), LONG).toHaveLength(1);
    await db.deleteAsAdvised(message);
    expect((await db.ready()).votes).toBe('0:1 1:1 2:1');
    expect(await db.rows()).toEqual([]);
  },

  async 'restoreFrom reports leftover volumes and a misspelt snapshot'(db, world) {
    await withRow(db, 1);
    await db.change({ backup: { request: 'good' } });
    await db.says(world.isReal ? /latest snapshot is shop-good/ : /shop-good/, 'BackedUp');
    const copy = new Database(world, db.namespace, 'copy');
    await (await copy.create({ members: 1 })).ready();
    await copy.change({ restoreFrom: 'shop-good' });
    await copy.says(/^AlreadyInitiated/, 'Restored');
    await copy.delete();

    await copy.create({ members: 1, restoreFrom: 'shop-godo' });
    const { message } = await copy.says(/^RestoreBlocked: .*pvc\/data-copy-0`$/, 'Stalled');
    await copy.deleteAsAdvised(message);
    await copy.says(/^SnapshotNotFound: VolumeSnapshot shop-godo/);
    await copy.change({ restoreFrom: 'shop-good' });
    expect(await copy.rows()).toEqual([7]);
    await copy.says(/^Restored/, 'Restored');
  },

  async 'a change of the template makes the primary step down'(db, { spec }) {
    await (await db.create({})).ready();
    await db.change({ template: { ...spec.template, metadata: { annotations: { v: '2' } } } });
    expect((await db.ready()).primary).not.toBe('shop-0');
    await expect.poll(() => said(db)).toContain('Stepping down the primary shop-0');
  },

  async "somebody else's Service is left alone"(db) {
    const metadata = { namespace: db.namespace, name: 'shop' };
    const api = db.client.resource(services);
    const spec = { ports: [{ port: 80 }] };
    const before = await api.create({ apiVersion: 'v1', kind: 'Service', metadata, spec });
    await db.create({ members: 1 });
    await db.says(/^Failing: Service shop already exists/, 'Stalled');
    expect(await api.get(metadata)).toEqual(before);
  },

  async 'storage grows'(db, world) {
    await withRow(db, 1);
    await db.change({ storage: '11Gi' });
    const sizes = async () => {
      const set = await db.client
        .resource(ordinalSets)
        .get({ namespace: db.namespace, name: 'shop' });
      const asked = set.spec?.volumeClaimTemplates?.[0]?.spec?.resources?.requests;
      return world.isReal ? (await claimsOf(db))[0]?.status?.capacity : asked;
    };
    await expect.poll(sizes, LONG).toEqual({ storage: '11Gi' });
    await expect(db.change({ storage: '1Gi' })).rejects.toThrow('can only grow');
  },
};
