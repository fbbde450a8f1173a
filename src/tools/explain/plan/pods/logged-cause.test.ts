import { expect, test } from 'vitest';
import { CRASHED, podNamed, textAbout } from '../objects.fixture.ts';

const volumes = [
  { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
  { name: 'keys', secret: { secretName: 'keys' } },
  { name: 'conf', configMap: { name: 'conf' } },
];
const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}` }));
const READ_ONLY = { securityContext: { readOnlyRootFilesystem: true } };

/** The advice, without the quoted log. */
function adviceFor(log: string, container: object = {}, status: object = CRASHED): string {
  const spec = { volumes, securityContext: { fsGroup: 7 } };
  const pod = podNamed('db-0', { container: { volumeMounts, ...container }, spec, status });
  const text = textAbout(pod, { pods: [pod], logs: new Map([['shop/db-0/c', log]]) });
  return text.slice(text.indexOf('→')).replaceAll(/\s+/g, ' ');
}

const NOSPACE = 'W | etcdserver/api/etcdhttp: /health error due to memberID:1 alarm:NOSPACE';

test.for([
  ['Error: etcdserver: no leader', NOSPACE, /space quota.*compact.*defrag.*alarm disarm/],
  [NOSPACE, 'Error: etcdserver: no leader', /Too few members/],
  [NOSPACE, 'INFO: 8e9e is starting a new election at term 2', /space quota/],
  [NOSPACE, 'etcdserver: alarm disarmed memberID:1 alarm:NOSPACE', /fix the error/],
  ['Error: etcdserver: no leader', 'raft.node: 1 elected leader 2 at term 3', /fix the error/],
  ['write /data/a: no space left on device', 'FATAL: index is corrupted', /Repairing the files/],
  ['chmod: /run/x: Read-only file system', 'FATAL: invalid value for "port"', /fix the error/],
] as const)('the latest fitting line decides: %j, then %j', ([first, second, advice]) => {
  expect(adviceFor(`${first}\n${second}`, READ_ONLY)).toMatch(advice);
});

test('the first line quotes the line with the cause, and not the last one', () => {
  const pod = podNamed('db-0', { container: { volumeMounts }, spec: { volumes }, status: CRASHED });
  const log = 'FATAL: could not write: No space left on device\nLOG: database system is shut down';
  const text = textAbout(pod, { pods: [pod], logs: new Map([['shop/db-0/c', log]]) });
  expect(text).toMatch(/exited with code \d+: FATAL: could not write/);
});

test('a server that runs at its quota is not sent to its probe', () => {
  expect(adviceFor(NOSPACE, {}, { ready: false })).toContain('space quota');
});

test.for([
  'FATAL: unrecognized configuration parameter "x"',
  '{"msg":"starting initial corruption check","initial-corrupt-check":true}',
  'one of the libraries it was linked against is corrupt, improperly built,',
  'corrupted size vs. prev_size',
  'sysctl: setting key: /proc/sys/vm/x: Read-only file system',
])('%j is neither damage nor a wrong mount', (log) => {
  expect(adviceFor(log, READ_ONLY)).toMatch(/^→ fix the error[^→]*$/);
});

test.for([
  [
    'FATAL: could not create lock file "/var/run/postgresql/.s.PGSQL.5432.lock": Read-only file system',
    '/var/run/postgresql',
  ],
  ['/entrypoint.sh: line 3: /tmp/a/b.conf: Read-only file system', '/tmp'],
  ["Error: EROFS: read-only file system, mkdir '/var/cache/app'", '/var/cache/app'],
  ['2026/01/02 /src/main.go:12: open /var/log/app/a.log: read-only file system', '/var/log/app'],
  [
    '[ERROR] Bind on unix socket: Read-only file system\n[ERROR] Do you already have another server running on socket: /run/mysqld/mysqld.sock ?',
    '/run/mysqld',
  ],
] as const)('under a read-only root, %j gets an emptyDir at %s', ([log, path]) => {
  const advice = adviceFor(log, READ_ONLY);
  expect(advice).toContain('readOnlyRootFilesystem');
  expect(advice).toContain(`Mount an emptyDir at ${path}. `);
  expect(advice).not.toContain('damaged');
});

test.for([
  [
    'postgres:17',
    '/var/lib/postgresql/data/base/1',
    /mount a PVC at \/var\/lib\/postgresql\/data\./,
  ],
  ['postgres:17', '/var/lib/postgresql/.history', /another directory/],
  ['mysql:8', '/var/lib/mysql/mysql.sock', /mount a PVC at \/var\/lib\/mysql\./],
  ['app', '/var/lib/app/notes.db', /mount a PVC at \/var\/lib\/app\./],
  ['app', '/var/run/app/state/pid', /mount a PVC at \/var\/run\/app\/state\./],
  ['app', '/var/run/app/pid', /another directory/],
  ['app', '/etc/app.conf', /another directory/],
  ['app', '/app.pid', /another directory/],
  ['redis:7', 'appendonlydir', /Data needs a PVC/],
] as const)('%s gets no emptyDir for %s', ([image, path, expected]) => {
  const env = image === 'app' ? [{ name: 'DATA_DIR', value: '/var/run/app/state' }] : [];
  const advice = adviceFor(`open ${path}: Read-only file system`, { ...READ_ONLY, image, env });
  expect(advice).toMatch(expected);
  expect(advice).not.toContain('emptyDir');
});

test.for([
  [
    '{"errmsg":"permissions on /keys/key are too open"}',
    /a Secret.*fsGroup.*init container copy.*chmod 600/,
  ],
  [
    'FATAL: private key file "/keys/tls.key" has group or world access',
    /fsGroup, and defaultMode: 0640/,
  ],
  ['Cookie file /keys/.erlang.cookie must be accessible by owner only', /init container copy/],
  [
    'Cookie file /data/.erlang.cookie must be accessible by owner only',
    /Repair the mode with chmod/,
  ],
  ['sed: cannot open /conf/sed1: Read-only file system', /a ConfigMap.*always read-only/],
  ['sh: 1: /conf/start.sh: Permission denied', /0550 for a script/],
  ['touch: /data/a: Read-only file system', /errors of the storage/],
  [
    'mkdir: cannot create directory ‘/run/app’: Permission denied',
    /no volume.*emptyDir at \/run\/app/,
  ],
] as const)('the mount of the path decides about %j', ([log, expected]) => {
  expect(adviceFor(log)).toMatch(expected);
  expect(adviceFor(log)).not.toContain('damaged');
});

test('a PVC that is mounted read-only is named as such', () => {
  const mounts = { volumeMounts: [{ name: 'data', mountPath: '/data', readOnly: true }] };
  expect(adviceFor('touch: /data/a: Read-only file system', mounts)).toContain('remove readOnly');
});

test.for([
  ['postgres:17', /Never delete files in pg_wal.*replication slot/],
  ['mariadb:11', /PURGE BINARY LOGS/],
  ['app', /^(?!.*Never delete)/],
] as const)('a full volume of %s comes with what fills it', ([image, expected]) => {
  expect(adviceFor('write /data/a: No space left on device', { image })).toMatch(expected);
});

test('a tag that has moved to another major version gets the version to pin', () => {
  const log = `FATAL:  database files are incompatible with server
DETAIL:  The data directory was initialized by PostgreSQL version 16, which is not compatible with this version 18.1.`;
  expect(adviceFor(log, { image: 'postgres:latest' })).toContain('Set the image to postgres:16.');
  expect(adviceFor(log, { image: 'postgres:alpine' })).toContain('to postgres:16-alpine.');
  expect(adviceFor(log, { image: 'postgres:18' })).not.toContain('has moved');
});
