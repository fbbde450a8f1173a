// MySQL and MariaDB, also with Galera or Group Replication: one row for each ID.
import { createConnection, escapeId, type ResultSetHeader, type RowDataPacket } from 'mysql2';
import {
  Failure,
  onClose,
  tlsOptionsOf,
  DEFAULT_WRITES_PER_SECOND,
  type Driver,
} from '../driver.ts';

const PAGE_ROWS = 50_000;
const DENIED = /ACCESS_DENIED|HOST_NOT_PRIVILEGED|SECURE_TRANSPORT|NOT_SUPPORTED_AUTH|MUST_CHANGE/;
const REFUSED = /^ER_(OPTION_PREVENTS_STATEMENT|NO_SUCH_TABLE|BAD_DB_ERROR|UNKNOWN_COM_ERROR)$/;
/** MariaDB 12 prints words where others print numbers. */
const IS_WRITABLE = `CONCAT(@@read_only) IN ('0', 'OFF')`;

export const driver: Driver = {
  writesPerSecond: DEFAULT_WRITES_PER_SECOND,
  concurrency: 1,
  kindOf({ code, message }) {
    if (DENIED.test(String(code)) || /^Access denied|insecure transport/.test(message))
      return 'login';
    return REFUSED.test(String(code)) ? 'refused' : undefined;
  },
  async connect(target) {
    const { user, password = '', database = 'ordinal_check' } = target.login;
    const ssl = tlsOptionsOf(target);
    const options = { host: target.host, port: target.port, user, password, ...(ssl && { ssl }) };
    const connection = createConnection(options).on('error', () => {});
    onClose(target, () => {
      // The server counts connections that end without a QUIT, and finally blocks their host.
      connection.end(() => {});
      setImmediate(() => connection.destroy());
    });
    const client = connection.promise();
    await client.connect();
    const table = `${escapeId(database)}.ordinal_check`;
    const select = async (sql: string, ...values: unknown[]) =>
      (await client.query<RowDataPacket[]>(sql, values))[0];
    const hasRows = async (sql: string, ...values: unknown[]) =>
      (await select(sql, ...values)).length > 0;
    const hasTable = () =>
      hasRows(
        `SELECT 1 FROM information_schema.tables WHERE table_schema = ? AND table_name = 'ordinal_check'`,
        database,
      );
    // The statement has two names, and needs a privilege that an application's user lacks.
    const replicates = () =>
      hasRows('SHOW REPLICA STATUS')
        .catch(() => hasRows('SHOW SLAVE STATUS'))
        .catch(() => false);
    return {
      async role() {
        if (!(await hasRows(`SELECT 1 FROM DUAL WHERE ${IS_WRITABLE}`))) return 'follower';
        const isPeer = await hasRows(`SHOW GLOBAL VARIABLES WHERE
          (Variable_name = 'wsrep_provider' AND Value NOT IN ('', 'none')) OR
          (Variable_name = 'group_replication_single_primary_mode' AND Value = 'OFF')`);
        if (isPeer) return 'peer';
        return (await replicates()) ? 'follower' : 'leader';
      },
      async prepare() {
        if (await hasTable()) return;
        await client.query(`CREATE DATABASE IF NOT EXISTS ${escapeId(database)}`);
        await client.query(`CREATE TABLE IF NOT EXISTS ${table} (id bigint PRIMARY KEY)`);
      },
      async write(id) {
        // The statement checks `read_only` itself, because root can write to a read-only replica,
        // which an application could not.
        const sql = `REPLACE INTO ${table} SELECT ${id} FROM DUAL WHERE ${IS_WRITABLE}`;
        const [{ affectedRows }] = await client.query<ResultSetHeader>(sql);
        if (affectedRows === 0) throw new Failure('refused', 'the server is read-only');
      },
      async read(add) {
        if (!(await hasTable())) return;
        for (let last = 0, count = PAGE_ROWS; count === PAGE_ROWS;) {
          const rows = await select(
            `SELECT id FROM ${table} WHERE id > ${last} ORDER BY id LIMIT ${PAGE_ROWS}`,
          );
          for (const row of rows) add((last = Number(row['id'])));
          count = rows.length;
        }
      },
    };
  },
};
