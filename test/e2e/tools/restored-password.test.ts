// A real PostgreSQL is installed again with another password. Its client logs in after the restore
// and after the undo, once the printed command has restarted it.
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { at } from '../../support/source-files.ts';
import { describeUnless, isRootless, noPods, TestServer } from '../support/server.ts';

const noPostgresql = existsSync('/usr/lib/postgresql') ? undefined : 'there is no PostgreSQL';
const noUsers = isRootless ? 'PostgreSQL needs a user of its own' : undefined;

const databaseWith = (password: string) =>
  readFileSync(new URL('../guides/db.yaml', import.meta.url), 'utf8')
    .replace('change-me', password)
    .replace('|| initdb', '|| printenv POSTGRES_PASSWORD | initdb -A md5 --pwfile /dev/stdin')
    .replace('exec postgres', 'echo host all all all md5 >>$PGDATA/pg_hba.conf; $& -h 0.0.0.0');

const CLIENT = `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: host
          command: [sleep, infinity]
          env: [{ name: PGPASSWORD, valueFrom: { secretKeyRef: { name: db, key: password } } }]
`;

describeUnless(noPods ?? noPostgresql ?? noUsers, 'after a reinstallation', () => {
  const backups = mkdtempSync(join(tmpdir(), 'ordinal-password-'));
  const server = new TestServer();

  beforeAll(() => server.start());
  afterAll(async () => {
    await server.dispose();
    rmSync(backups, { recursive: true });
  });

  async function ordinal(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await server.runWith(
      process.execPath,
      [at('bin/ordinal.js'), ...args],
      { timeoutMs: 300_000 },
    );
    expect(code, stderr).toBe(0);
    return stderr + stdout;
  }

  async function sql(query: string): Promise<string> {
    const script = `$(ls /usr/lib/postgresql/*/bin/psql | tail -1) -h db -U postgres -Atc '${query}'`;
    return (await server.kubectl('exec', 'web-0', '--', 'sh', '-c', `${script} 2>&1 || :`)).trim();
  }
  const answerTo = (query: string) => expect.poll(() => sql(query), { timeout: 60_000 });

  async function install(password: string): Promise<void> {
    await server.apply(`${databaseWith(password)}---${CLIENT}`);
    for (const set of ['db', 'web']) await server.kubectl('rollout', 'status', `sts/${set}`);
    await answerTo(`create table ${password} ()`).toBe('CREATE TABLE');
  }

  async function expectTableAfterRestart(output: string, table: string): Promise<void> {
    await answerTo('select 1').toContain('password authentication failed');
    const [, restart = ''] = /restart: web-0\b.*?`[^`]*?ordinal\S* (.*?)`/s.exec(output) ?? [];
    expect(restart, output).not.toBe('');
    await ordinal(...restart.split(' '));
    await server.kubectl('rollout', 'status', 'sts/web');
    await answerTo('select relname from pg_stat_user_tables').toBe(table);
  }

  test('the Secret opens the restored database, and the present one after the undo', async () => {
    await install('first');
    await ordinal('backup', backups, 'sts/db', '--allow-downtime');
    await server.kubectl('delete', 'sts,pods,pvc,secret', '--all');
    await install('second');
    const restored = await ordinal('restore', backups, 'sts/db', '--in-place', '--min-ready=1s');
    await expectTableAfterRestart(restored, 'first');
    const [, undo = ''] = /^ +.*?ordinal\S* (restore .*)$/m.exec(restored) ?? [];
    await expectTableAfterRestart(await ordinal(...undo.split(' '), '--min-ready=1s'), 'second');
  }, 600_000);
});
