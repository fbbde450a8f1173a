// The PostgreSQL of the examples, written to while it is updated: the replicas first, the primary
// last, and nothing that was acknowledged is lost. Its programs are those of Debian, not an image.
import { existsSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { pod, shell } from '../support/manifests.ts';
import { describeUnless, noPods, TestServer } from '../support/server.ts';
import { until } from '../support/until.ts';

const example = readFileSync(new URL('../../../examples/postgresql.yaml', import.meta.url), 'utf8');
const manifest = example
  .replace(/image: .*/, 'image: host')
  // Patroni looks every second instead of every 10.
  .replace('synchronous_mode:', 'loop_wait: 1\n        synchronous_mode:');

const programs = ['/usr/bin/patroni', '/usr/lib/postgresql'];
const missing = programs.find((path) => !existsSync(path));

/** Says which rows were acknowledged. */
const WRITER = `
export PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -1):$PATH
sql() { psql -qAt -v ON_ERROR_STOP=1 -c "$1"; }
until sql 'create table ledger (id int primary key)'; do sleep 0.1; done
id=1
while :; do sql "insert into ledger values ($id)" && echo $id; id=$((id + 1)); sleep 0.1; done`;

describeUnless(noPods ?? (missing && `there is no ${missing}`), 'PostgreSQL', () => {
  const server = new TestServer();
  beforeAll(() => server.start());
  afterAll(() => server.dispose());

  const primary = () => server.kubectl('get', 'pods', '-l', 'role=master', '-o', 'name');
  const acknowledged = async () =>
    (await server.kubectl('logs', 'writer')).split('\n').filter((line) => /^\d+$/.test(line));

  test('OS-306, OS-309: PostgreSQL switches over before its primary is updated, and loses no write', async () => {
    await server.apply(manifest);
    await server.untilField('oset postgresql', '{.status.readyReplicas}', { is: '3', seconds: 90 });
    const secretKeyRef = { name: 'postgresql', key: 'superuser' };
    const env = [
      { name: 'PGHOST', value: 'postgresql' },
      { name: 'PGUSER', value: 'postgres' },
      { name: 'PGCONNECT_TIMEOUT', value: '2' },
      { name: 'PGPASSWORD', valueFrom: { secretKeyRef } },
    ];
    await server.apply(pod('writer', shell(WRITER, { env })));
    await until('it is written to', async () => (await acknowledged()).length > 0);

    const first = await primary();
    const annotations = { version: '2' };
    const patch = JSON.stringify({ spec: { template: { metadata: { annotations } } } });
    await server.kubectl('patch', 'oset', 'postgresql', '--type=merge', '-p', patch);
    const status =
      '{.status.updatedReplicas} {.status.readyReplicas} {.status.conditions[0].reason}';
    await server.untilField('oset postgresql', status, { is: '3 3 Complete', seconds: 120 });
    const byAge = ['--sort-by=.metadata.creationTimestamp', '-l', 'app=postgresql', '-o', 'name'];
    expect((await server.kubectl('get', 'pods', ...byAge)).trim().split('\n').at(-1)).toBe(
      first.trim(),
    );
    const second = await primary();
    expect(second).not.toBe(first);
    const events = await server.kubectl('get', 'events', '--field-selector=reason=HookSucceeded');
    expect(events).toContain('hand-over');

    const count = (await acknowledged()).length;
    await until('the new primary is written to', async () => (await acknowledged()).length > count);
    const ids = await acknowledged();
    const query = ['psql', '-h', '/tmp', '-U', 'postgres', '-Atc', 'select id from ledger'];
    const rows = new Set((await server.kubectl('exec', second.trim(), '--', ...query)).split('\n'));
    expect(ids.filter((id) => !rows.has(id))).toEqual([]);
  }, 300_000);
});
