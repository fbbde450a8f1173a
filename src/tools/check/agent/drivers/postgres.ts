// PostgreSQL: one row for each ID.
import pg from 'pg';
import { onClose, tlsOptionsOf, DEFAULT_WRITES_PER_SECOND, type Driver } from '../driver.ts';

const PAGE_ROWS = 50_000;
/**
 * The SQLSTATE codes for invalid authorization, a missing database or schema, and insufficient
 * privilege.
 */
const DENIED = /^(28|3D000|3F000|42501)/;
/**
 * The SQLSTATE codes that prove a write was not stored: a read-only transaction and a missing
 * table. Other errors may arrive after the commit.
 */
const REFUSED = /^(25006|42P01)$/;

export const driver: Driver = {
  writesPerSecond: DEFAULT_WRITES_PER_SECOND,
  concurrency: 1,
  kindOf({ code, message }) {
    if (
      DENIED.test(String(code)) ||
      /password must be|(authentication|login) failed/i.test(message)
    )
      return 'login';
    return REFUSED.test(String(code)) ? 'refused' : undefined;
  },
  async connect(target) {
    const { host, port, login } = target;
    const ssl = tlsOptionsOf(target) ?? false;
    const client = new pg.Client({ host, port, ...login, ssl }).on('error', () => {});
    onClose(target, () => client.end());
    await client.connect();
    const isTrue = async (condition: string) =>
      (await client.query<{ is: boolean }>(`SELECT ${condition} AS is`)).rows[0]?.is === true;
    const hasTable = () => isTrue(`to_regclass('ordinal_check') IS NOT NULL`);
    return {
      role: async () => ((await isTrue('pg_is_in_recovery()')) ? 'follower' : 'leader'),
      async prepare() {
        if (await hasTable()) return;
        await client.query('CREATE TABLE IF NOT EXISTS ordinal_check (id bigint, padding text)');
      },
      async write(id) {
        // The padding makes the table need a new block soon, so that writes fail on a full volume.
        await client.query(`INSERT INTO ordinal_check VALUES (${id}, repeat('x', 200))`);
      },
      async read(add) {
        if (!(await hasTable())) return;
        await client.query('BEGIN; DECLARE ids CURSOR FOR SELECT id FROM ordinal_check');
        for (let count = PAGE_ROWS; count === PAGE_ROWS;) {
          const { rows } = await client.query<{ id: string }>(`FETCH ${PAGE_ROWS} FROM ids`);
          for (const { id } of rows) add(Number(id));
          count = rows.length;
        }
        await client.query('COMMIT');
      },
    };
  },
};
