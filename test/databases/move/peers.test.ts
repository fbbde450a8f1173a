// Each kind of copy and of move, with real members that know each other and a client that writes.
// The original keeps its members and every acknowledged write, or the command has refused.
import { expect, test } from 'vitest';
import type { TestServer } from '../../e2e/support/server.ts';
import { until } from '../../e2e/support/until.ts';
import { etcd, ETCDCTL, redisWithSentinel, type PeerDatabase } from './peer-databases.ts';
import { useTwoClusters } from './two-clusters.ts';

const programs = process.env['K8S_BIN'];
if (programs === undefined) throw new Error('there is no etcd: set K8S_BIN to its folder');

const { old, two, folder, succeeds, fails } = useTwoClusters();
const MEMBERS = ['db-0', 'db-1', 'db-2'];
const WAIT = { timeout: 180_000, interval: 1000 };
const WITH_NAMESPACE = 'db.$(NS).svc.cluster.local';

const inMember = (site: TestServer, [namespace, member]: readonly string[], script: string) =>
  site.run(['exec', '-n', namespace!, member!, '-c', 'main', '--', 'sh', '-c', script]);

async function start(namespace: string, database: PeerDatabase) {
  const here = ['-n', namespace];
  const expectWhole = async (site: TestServer) => {
    for (const member of MEMBERS) {
      const ask = async () => (await inMember(site, [namespace, member], database.isWhole)).code;
      await expect.poll(ask, { ...WAIT, message: `${member} has its peers` }).toBe(0);
    }
  };
  const acknowledged = async () =>
    (await old.run(['logs', 'writer', ...here])).stdout
      .split('\n')
      .filter((id) => /^\d+$/.test(id));
  const untilWritten = async () => {
    const { length } = await acknowledged();
    const hasMore = async () => (await acknowledged()).length > length + 2;
    await until('more rows are acknowledged', hasMore, { seconds: 180, everyMs: 500 });
  };
  await old.kubectl('create', 'namespace', namespace);
  await old.apply({ apiVersion: 'v1', kind: 'List', items: database.objects }, ...here);
  await expectWhole(old);
  await old.apply(database.writer, ...here);
  await untilWritten();
  return {
    move: `ordinal move sts/db -n ${namespace} --to two --timeout 3m`,
    source: `${folder}/backups sts/db -n ${namespace} --timeout 5m`,
    untilWritten,
    /** The UID and the restarts of each member's pod. */
    lives: () =>
      old.field('pods', '{.items[*].metadata.uid} {..restartCount}', ...here, '-l', 'app=db'),
    async expectIntact(site: TestServer) {
      await expectWhole(site);
      const ids = await acknowledged();
      for (const member of MEMBERS) {
        const missing = async () => {
          const { stdout } = await inMember(site, [namespace, member], database.rows);
          const rows = new Set(stdout.split('\n'));
          return ids.filter((id) => !rows.has(id));
        };
        await expect.poll(missing, WAIT).toEqual([]);
      }
    },
  };
}

const remove = (...namespaces: string[]) =>
  Promise.all(
    [old, two].map((site) =>
      site.kubectl('delete', 'namespace', '--ignore-not-found', ...namespaces),
    ),
  );

/** The copy takes a write, which must not appear in the original. */
async function expectOwnCluster(site: TestServer, copy: string, original: string) {
  const put = async () => (await inMember(site, [copy, 'db-0'], `${ETCDCTL} put of-copy 1`)).code;
  await expect.poll(put, WAIT).toBe(0);
  const read = await inMember(old, [original, 'db-0'], `${ETCDCTL} get of-copy`);
  expect(read).toMatchObject({ code: 0, stdout: '' });
}

test('copies of etcd with short names run by themselves, except under another name', async () => {
  const db = await start('short', etcd(programs, 'db'));
  await succeeds(`ordinal backup ${db.source}`);
  await db.expectIntact(old);
  const lives = await db.lives();
  expect(await fails(`ordinal restore ${db.source} --new-name copy`)).toContain('could join');
  await succeeds(`ordinal restore ${db.source} --new-namespace staging`);
  await expectOwnCluster(old, 'staging', 'short');
  await succeeds(`ordinal restore ${db.source} --new-namespace staging --in-place`);
  await expectOwnCluster(old, 'staging', 'short');
  await remove('staging');
  await succeeds(`ordinal backup verify ${db.source} --without-isolation`);
  await db.untilWritten();
  await db.expectIntact(old);
  expect(await db.lives()).toBe(lives);
  await remove('short');
});

test('copies of etcd with the namespace in its names need isolation or another cluster', async () => {
  const db = await start('long', etcd(programs, WITH_NAMESPACE));
  await succeeds(`ordinal backup ${db.source}`);
  await db.expectIntact(old);
  const lives = await db.lives();
  await fails(`ordinal restore ${db.source} --new-name copy`);
  expect(await fails(`ordinal backup verify ${db.source} --without-isolation`)).toContain(
    'could join',
  );
  const refusal = await fails(`ordinal restore ${db.source} --new-namespace rehearsal`);
  await succeeds(/`(.* --isolated.*)`/.exec(refusal)![1]!);
  await succeeds('kubectl rollout status sts/db -n rehearsal --timeout 3m');
  await succeeds(`ordinal restore ${db.source} --new-namespace long --context two`);
  await expectOwnCluster(two, 'long', 'long');
  await db.untilWritten();
  await db.expectIntact(old);
  expect(await db.lives()).toBe(lives);
  await succeeds('kubectl delete sts/db -n rehearsal --cascade=foreground');
  await remove('long', 'rehearsal');
});

const APART = [
  ['etcd', etcd(programs, WITH_NAMESPACE)],
  ['redis', redisWithSentinel(0)],
] as const;
// A failover may lose a write that only the primary of Redis has, so that move is refused. A user
// who insists is warned, and must keep each write that a replica has confirmed.
const LINKED = [
  ['etcd', etcd(programs, WITH_NAMESPACE), false],
  ['redis', redisWithSentinel(1), true],
] as const;

test.for(APART)('without a link, %s moves only at once', async ([name, database]) => {
  const db = await start(`${name}-apart`, database);
  const lives = await db.lives();
  expect(await fails(db.move)).toMatch(/--at-once.* link` first/);
  expect(await db.lives()).toBe(lives);
  await succeeds(`${db.move} --at-once`);
  await db.expectIntact(two);
  await fails(`${db.move} --back`);
  await succeeds(`${db.move} --back --at-once`);
  await db.untilWritten();
  await db.expectIntact(old);
  await remove(`${name}-apart`);
});

test.for(LINKED)(
  'over a link, %s moves one by one, and is not copied',
  async ([name, database, mayLoseWrites]) => {
    await succeeds('ordinal link two');
    const db = await start(`${name}-linked`, database);
    if (mayLoseWrites) expect(await fails(db.move)).toMatch(/a failover can lose.*--at-once/s);
    const move = mayLoseWrites ? `${db.move} --one-by-one` : db.move;
    expect((await succeeds(move)).includes('a failover can lose')).toBe(mayLoseWrites);
    await db.untilWritten();
    await db.expectIntact(two);
    await succeeds(`${move} --back`);
    await db.untilWritten();
    await db.expectIntact(old);
    await succeeds(`ordinal backup ${db.source}`);
    const refusal = await fails(`ordinal restore ${db.source} --new-namespace copy --context two`);
    expect(refusal).toContain('could join');
    await remove(`${name}-linked`);
  },
);
