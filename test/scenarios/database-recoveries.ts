// The recoveries with PostgreSQL and MongoDB in a restricted namespace, counting their rows.
import { expect } from 'vitest';
import { TIMEOUT } from './backups.ts';
import { startMongodb } from './mongodb.ts';
import { placedExample, primaryOf } from './postgresql.ts';
import {
  recoverDeletedRows,
  recoverLostVolume,
  recoverNamespace,
  replaceLostMember,
  type Recoverable,
} from './recoveries.ts';
import type { Scenario } from './scenario.ts';
import { isRunning } from './test-namespace.ts';

const ROWS = 50_000;
const DOCUMENTS = 20;

async function recoverFromAll(app: Recoverable, lostOrdinal?: number): Promise<void> {
  await app.expectBackedUp();
  await app.namespace.ordinal('backup', app.location, app.word, ...TIMEOUT);
  await recoverLostVolume(app, lostOrdinal);
  await recoverDeletedRows(app);
  await replaceLostMember(app, 'annotate');
  await app.expectBackedUp();
  await recoverNamespace(app);
}

const common = { profiles: ['hardened'], runsAlone: true, needsRealCluster: true } as const;

export const databaseRecoveryScenarios: readonly Scenario[] = [
  {
    ...common,
    name: 'recover-postgresql',
    changing: /^(?!.*PG_VERSION$)/,
    alsoWithRestic: true,
    images: ['postgresql', 'node'],
    async run({ namespace, location }) {
      const members = [0, 1, 2].map((ordinal) => `postgresql-${ordinal}`);
      const sql = (pod: string, query: string) =>
        namespace.shell(pod, `psql -h /tmp -U postgres -Atc "${query}"`, 'postgresql');
      const write = async (query: string) => await sql(await primaryOf(namespace), query);
      const allShow = (query: string, expected: number) =>
        namespace.until(`each member answers ${expected} to ${query}`, async () => {
          if (!members.every((pod) => isRunning(namespace.pod(pod)))) return false;
          const answers = await Promise.all(members.map((pod) => sql(pod, query).catch(String)));
          return answers.every((answer) => answer === `${expected}`);
        });
      await namespace.apply(placedExample(namespace).objects);
      await allShow('select 1', 1);
      await write(
        `create table ledger as select generate_series(1, ${ROWS}) id; create table beat as select 0 n`,
      );
      let beat = 0;
      const app: Recoverable = {
        namespace,
        location,
        word: 'oset/postgresql',
        name: 'postgresql',
        async damage() {
          // This is more WAL than Patroni lets a new primary lag behind.
          await write('delete from ledger where id > 100');
          await allShow('select count(*) from ledger', 100);
        },
        async expectBackedUp() {
          await allShow('select count(*) from ledger', ROWS);
          await write(`update beat set n = ${++beat}`);
          await allShow('select n from beat', beat);
        },
      };
      // The primary is the hard case, because its backup diverges from the member that takes over.
      await namespace.kubectl('wait', 'oset/postgresql', '--for=condition=Ready', '--timeout=180s');
      await recoverFromAll(app, members.indexOf(await primaryOf(namespace)));
    },
  },
  {
    ...common,
    name: 'recover-mongodb',
    changing: /^(?!.*(WiredTiger|storage\.bson)$)/,
    images: ['mongodb', 'node'],
    async run({ namespace, location }) {
      const shop = await startMongodb(namespace);
      await shop.at((await shop.ready()).primary, async (run) => {
        for (let id = 0; id < DOCUMENTS; id++) await shop.insert(run, id);
      });
      await recoverFromAll({
        namespace,
        location,
        word: 'mongodb/shop',
        name: 'shop',
        async damage() {
          await shop.deleteRows();
          expect(await shop.rows()).toEqual([]);
        },
        async expectBackedUp() {
          await namespace.until('each member has all documents', async () => {
            const counts = [0, 1, 2].map((ordinal) =>
              shop.countIn(`shop-${ordinal}`).catch(String),
            );
            return (await Promise.all(counts)).every((count) => count === DOCUMENTS);
          });
          await namespace.until('all are ready', () => namespace.podNames(isRunning).length === 3);
          await shop.ready();
          expect(await shop.rows()).toHaveLength(DOCUMENTS);
        },
      });
    },
  },
];
