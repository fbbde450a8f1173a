// `ordinal check` as a command. The verdicts on real databases are tested by `npm run test:check`.
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import sqlite from 'node-sqlite3-wasm';
import { afterAll, expect, test } from 'vitest';
import type { CheckReport } from '../../../src/tools/check/plan/report.ts';
import { follow, runCommand } from '../support/kubectl.ts';
import { IDLE } from '../support/manifests.ts';
import {
  describeUnless,
  describeWithPods,
  makeDataDirectory,
  noPods,
  ordinal,
  ordinalWords,
} from '../support/server.ts';
import { until } from '../support/until.ts';

const root = makeDataDirectory();
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** A folder with a set whose one member runs `script`, and an empty folder for temporary files. */
function project(name: string, script: string) {
  const cwd = join(root, name);
  const temporary = join(root, `${name}-tmp`);
  for (const folder of [cwd, temporary]) mkdirSync(folder);
  const labels = { app: 'db' };
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const readinessProbe = { exec: { command: ['test', '-e', '/tmp/up'] }, periodSeconds: 1 };
  const command = ['sh', '-c', `${script}; touch /tmp/up; ${IDLE}`];
  const containers = [{ name: 'db', image: 'host', command, volumeMounts, readinessProbe }];
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '20Mi' } } };
  const spec = {
    serviceName: 'db',
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { terminationGracePeriodSeconds: 2, containers } },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  };
  const set = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec };
  writeFileSync(join(cwd, 'db.json'), JSON.stringify(set));
  const env = { TMPDIR: temporary, KUBECONFIG: join(temporary, 'kubeconfig') };
  return { cwd, env, leftovers: () => readdirSync(temporary), timeoutMs: 110_000 };
}

const input = project('input', 'true');
test.each([
  [[], 'exactly one of -f, -k and --chart'],
  [['db.json'], 'did you mean -f db.json?'],
  [['-f', 'missing.yaml'], 'cannot read missing.yaml: ENOENT'],
  [['-f', '.', '--only', 'reboot'], 'must be a comma-separated list of restart, crash'],
  [['-f', '.', '--write', 'true'], '--write and --read must be given together'],
  [['-f', '.', '--html', 'no/report.html'], 'cannot write the report to no/report.html'],
  [['--config', 'db.json'], 'db.json: unknown option "apiVersion"'],
])(
  'check with the invalid arguments %j prints the cause and exits with 2',
  async (words, message) => {
    const { code, stderr } = await ordinal(['check', ...words], input);
    expect(stderr).toContain(message);
    expect(code).toBe(2);
  },
);

describeWithPods('ordinal check', () => {
  test('reports the failing scenarios and passes the others, with options from a file', async () => {
    const faulty = project('faulty', 'date >/data/rows');
    const options = '\uFEFFfilename: .\r\nonly: [restart, crash]\r\njunit: out.xml\r\n';
    // Plain processes have no files of their own to list.
    const accept = 'accept: [{ rule: nothing-verified, reason: no sandbox }]\r\n';
    writeFileSync(join(faulty.cwd, 'ordinal-check.yaml'), options + accept);
    const { code, stdout, stderr } = await ordinal(['check', '--output', 'json'], faulty);
    expect(code, stderr).toBe(1);
    expect((JSON.parse(stdout) as CheckReport).scenarios).toMatchObject([
      { name: 'restart', result: 'failed', failures: [{ reason: 'sigterm-ignored' }] },
      { name: 'crash', result: 'passed', lostWrites: null },
    ]);
    expect(readFileSync(join(faulty.cwd, 'out.xml'), 'utf8')).toContain('tests="2" failures="1"');
    expect(faulty.leftovers()).toEqual([]);
  });

  test('names the immutable field that an upgrade changes', async () => {
    const upgraded = project('upgraded', 'trap exit TERM');
    const current = readFileSync(join(upgraded.cwd, 'db.json'), 'utf8');
    writeFileSync(join(upgraded.cwd, 'old.json'), current.replace('20Mi', '10Mi'));
    const words = ['-f', 'db.json', '--previous', 'old.json', '--only', 'upgrade'];
    const { code, stdout } = await ordinal(['check', ...words], upgraded);
    expect(stdout).toContain('resources.requests.storage from "10Mi" to "20Mi"');
    expect(code).toBe(1);
  });

  test('reports that host programs ran instead of the images, and that no data could be verified', async () => {
    const named = project('named', 'trap exit TERM');
    const file = join(named.cwd, 'db.json');
    writeFileSync(file, readFileSync(file, 'utf8').replace('"host"', '"db:1"'));
    const words = ['check', '-f', '.', '--only', 'restart', '--images', 'host'];
    const { code, stdout, stderr } = await ordinal(words, named);
    expect(code, stderr).toBe(2);
    expect(stderr).toMatch(
      /no data of statefulset\/db can be verified.*\n(.*\n)*restart: unverified/,
    );
    expect(stdout).toContain('Next step: Supply writes');
    expect(stdout).toContain('the programs of this machine ran in place of the images');
  });

  test('finds a SQLite database that has lost a table', async () => {
    const copyOf = (sql: string) => {
      const file = join(mkdtempSync(join(root, 'sqlite-')), 'app.db');
      const database = new sqlite.Database(file);
      database.exec(`PRAGMA page_size = 512; ${sql}`);
      database.close();
      return readFileSync(file, 'base64');
    };
    const [first, second] = ['users', 'other'].map((name) => copyOf(`CREATE TABLE ${name} (id)`));
    const script = `trap exit TERM; if [ -e /data/app.db ]; then echo ${second}; else echo ${first}; fi | base64 -d >/data/new; mv /data/new /data/app.db`;
    const words = ['check', '-f', '.', '--only', 'restart'];
    const { code, stdout, stderr } = await ordinal(words, project('tables', script));
    // Plain processes have no files of their own to list.
    const isListed = !stdout.includes('cannot list the files');
    expect(stdout, stderr).toContain(isListed ? 'table users is missing' : 'NO DATA was verified');
    expect(code).toBe(isListed ? 1 : 2);
  });

  test('fails if writes succeed only for a moment after the fault', async () => {
    // The IDs of the client that starts after the fault begin with 2.
    const write = 'case $ID in 2*) mkdir /tmp/once ;; esac';
    const workload = ['--write', write, '--read', 'seq 1000001 1009999', '--timeout', '10s'];
    const words = ['check', '-f', '.', '--only', 'crash', ...workload];
    const { code, stdout, stderr } = await ordinal(words, project('moment', 'true'));
    expect(stdout, stderr).toContain('they accepted writes only for a moment');
    expect(code).toBe(1);
  });

  test('an application that never becomes ready exits with 2, and passes nothing', async () => {
    const words = ['-f', '.', '--only', 'crash', '--timeout', '1s', '--output', 'json'];
    const { code, stdout, stderr } = await ordinal(['check', ...words], project('never', 'exit 3'));
    expect(stderr).toContain('statefulset/db has 0 of 1 members ready');
    expect(code).toBe(2);
    expect(JSON.parse(stdout)).toMatchObject({ scenarios: [{ name: 'crash', result: 'skipped' }] });
  });

  test('tells a non-root user which scenarios need root, and how to get it', async () => {
    const { cwd, env, timeoutMs } = project('non-root', 'trap exit TERM');
    chmodSync(root, 0o755);
    chmodSync(env.TMPDIR, 0o777);
    const user = ['setpriv', '--reuid=61234', '--regid=61234', '--clear-groups'];
    const words = ['check', '-f', '.', '--only', 'power-loss,disk-full', '--workload', 'none'];
    const argv = [...(process.getuid?.() === 0 ? user : []), ...ordinalWords, ...words];
    const options = { cwd, env: { ...env, HOME: env.TMPDIR }, timeoutMs };
    const { stdout, stderr } = await runCommand(argv, options);
    for (const name of ['power-loss', 'disk-full']) {
      const row = stdout.split('\n').find((line) => line.startsWith(name));
      expect(row, stderr).toMatch(/ skipped .* needs root, .*`sudo env "PATH=\$PATH"` before/);
    }
  });

  test('after Ctrl-C, reports the scenarios that have ended and leaves nothing behind', async () => {
    const { cwd, env, leftovers } = project('interrupted', 'trap exit TERM');
    const junit = join(cwd, 'out.xml');
    const running = follow([...ordinalWords, 'check', '-f', cwd, '--junit', junit], env);
    const waiting = { seconds: 100, show: () => running.output() };
    await until(
      'the first scenario has ended',
      () => /restart: \w+ \(/.test(running.output()),
      waiting,
    );
    running.child.kill('SIGINT');
    await running.ended;
    expect(running.child.exitCode, running.output()).toBe(130);
    expect(running.output()).toMatch(/^SCENARIO +RESULT.*it was interrupted/ms);
    expect(readFileSync(junit, 'utf8')).toMatch(/tests="13" failures="0" errors="[1-9]\d?"/);
    expect(leftovers()).toEqual([]);
  });
});

const hasHelm = (process.env['PATH'] ?? '')
  .split(':')
  .some((part) => existsSync(join(part, 'helm')));

/** A chart with the set of `project`, and a Job that runs after its installation. */
function chartWithHook(name: string, pod: object) {
  const made = project(name, 'trap exit TERM');
  const annotations = { 'helm.sh/hook': 'post-install' };
  const spec = { backoffLimit: 0, template: { spec: { restartPolicy: 'Never', ...pod } } };
  const job = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'seed', annotations },
    spec,
  };
  mkdirSync(join(made.cwd, 'templates'));
  renameSync(join(made.cwd, 'db.json'), join(made.cwd, 'templates/db.yaml'));
  writeFileSync(join(made.cwd, 'templates/hook.yaml'), JSON.stringify(job));
  writeFileSync(join(made.cwd, 'Chart.yaml'), 'apiVersion: v2\nname: db\nversion: 1.0.0\n');
  return made;
}

describeUnless(noPods ?? (hasHelm ? undefined : 'helm is not installed'), 'a hook', () => {
  const words = ['check', '--chart', '.', '--only', 'crash'];
  const container = { name: 'seed', image: 'host', command: ['sh', '-c', 'echo no table; exit 3'] };

  test('that fails makes check print its log and exit with 2', async () => {
    const { code, stderr } = await ordinal(
      words,
      chartWithHook('hook', { containers: [container] }),
    );
    expect(stderr).toContain('log of seed: no table');
    expect(code).toBe(2);
  });

  test('that never finishes makes check print its log and exit with 2 after --timeout', async () => {
    const waiting = { ...container, command: ['sh', '-c', 'echo no database; sleep 9999'] };
    const { code, stderr } = await ordinal(
      [...words, '--timeout', '15s'],
      chartWithHook('waiting-hook', { containers: [waiting], terminationGracePeriodSeconds: 1 }),
    );
    expect(stderr).toContain('log of seed: no database');
    expect(code).toBe(2);
  });
});

const noRedis = existsSync('/usr/bin/redis-server') ? undefined : 'redis-server is not installed';

describeUnless(noPods ?? noRedis, 'ordinal check, with Redis', () => {
  test('the check does not pass if the database rejects the given password', async () => {
    const script = 'touch /tmp/up; exec redis-server --dir /data --requirepass right-one';
    const words = ['check', '-f', '.', '--only', 'crash', '--password', 'wrong-one'];
    const { code, stderr } = await ordinal(words, project('password', script));
    expect(stderr).toContain('it rejected the password from --password');
    expect(code).toBe(2);
  });
});
