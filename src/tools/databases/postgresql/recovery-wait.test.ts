import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Container, Pod } from '../../../core/api/generated/types.ts';
import { NO_SERVER_FOUND, STILL_RECOVERING } from '../recovery-wait.ts';
import { recoveryWaitsOf } from './recovery-wait.ts';

const STARTED = '2026-03-01T00:00:00Z';
const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }];
const podOf = (...containers: Container[]) =>
  ({ metadata: {}, spec: { containers, volumes }, status: { startTime: STARTED } }) as Pod;
const SERVER = { name: 'db', image: 'postgres:17' };

const pidFile = (state: string, afterSeconds = 0) => ({
  'postmaster.pid': `1\n/data\n${Date.parse(STARTED) / 1000 + afterSeconds}\n5432\n\n*\n 1 2\n${state.padEnd(8)}\n`,
});

/** What the command prints for a data directory with these files. */
function outputFor(files: Record<string, string>, { below = '', isNamed = false } = {}): string {
  const cwd = mkdtempSync(join(tmpdir(), 'recovery-'));
  const mountPath = join(cwd, "it's $(data)");
  const directory = join(mountPath, below);
  mkdirSync(directory, { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  const server = { ...SERVER, volumeMounts: [{ name: 'data', mountPath }] };
  const { command } = recoveryWaitsOf(podOf(server))[0]!;
  const env = { PATH: process.env['PATH'], PGDATA: isNamed ? directory : undefined };
  const output = execFileSync('sh', ['-c', `sleep() { exit; }; ${command}`], { cwd, env });
  return String(output).trim();
}

it('concerns the server, and neither its sidecar nor another database', () => {
  const dumps = { ...SERVER, name: 'dumps', command: ['sh', '-c', 'pg_dump -h db; sleep 3600'] };
  const pod = podOf(dumps, { name: 'cache', image: 'redis:7' }, SERVER);
  expect(recoveryWaitsOf(pod).map(({ container }) => container)).toEqual(['db']);
});

describe.skipIf(process.platform === 'win32')('the command', () => {
  const RECOVERY = { 'recovery.signal': '' };
  const STANDBY = { 'standby.signal': '' };

  it.for([
    ['a recovery after a crash', pidFile('starting')],
    ['a recovery from an archive that answers queries', { ...pidFile('ready'), ...RECOVERY }],
    ['a server that has not replaced the file of the original', pidFile('ready', -1)],
    ['a standby that has not replaced that file', { ...pidFile('standby', -1), ...STANDBY }],
    ['a recovery after a crash with hot_standby=off', pidFile('standby')],
    ['a server that has not written its state yet', pidFile('')],
    ['a standby that is not consistent yet', { ...pidFile('starting'), ...STANDBY }],
  ] as const)('waits for %s', ([, files]) => {
    expect(outputFor(files)).toBe(STILL_RECOVERING);
  });

  it.for([
    ['a server that has recovered', pidFile('ready')],
    ['a standby', { ...pidFile('ready'), ...STANDBY, ...RECOVERY }],
    ['a standby of version 11', { ...pidFile('standby'), 'recovery.conf': "standby_mode = 'on'" }],
    ['version 9, which writes no state', { ...pidFile(''), PG_VERSION: '9.6\n' }],
    ['a standby that never accepts connections', { ...pidFile('standby'), ...STANDBY }],
  ] as const)('does not wait for %s', ([, files]) => {
    expect(outputFor(files)).toBe('');
  });

  it('says so if it finds no server', () => {
    expect(outputFor(RECOVERY)).toBe(NO_SERVER_FOUND);
    expect(outputFor(pidFile('starting'), { below: 'a/b/c/d/e' })).toBe(NO_SERVER_FOUND);
  });

  it.for([{ below: 'pgdata' }, { below: 'pgroot/18/data' }, { below: 'a/b/c/d/e', isNamed: true }])(
    'finds the directory with %o',
    (place) => {
      expect(outputFor(pidFile('starting'), place)).toBe(STILL_RECOVERING);
    },
  );
});
