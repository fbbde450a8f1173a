import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Container, Pod } from '../../../../core/api/generated/types.ts';
import { recoveryWaitsOf, STILL_RECOVERING } from './recovery-wait.ts';

const podOf = (...containers: Container[]) => ({ metadata: {}, spec: { containers } }) as Pod;
const SERVER = { name: 'db', image: 'postgres:17' };

/** Runs the wait with a `pg_isready` that ends with these exit codes, one after another. */
function wait(codes: number[], { container = {}, env = {}, status = 'starting' } = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'recovery-'));
  writeFileSync(join(folder, 'postmaster.pid'), `1\n${status}\n`);
  writeFileSync(join(folder, 'codes'), `${codes.join('\n')}\n`);
  const stubs = `exec 3<codes; sleep() { :; }; pg_isready() { echo "$*" >args; read -r code <&3; return "$code"; }`;
  const { command } = recoveryWaitsOf(podOf({ ...SERVER, ...container }))[0]!;
  const output = execFileSync('sh', ['-c', `${stubs}; ${command}`], {
    cwd: folder,
    env: { PATH: process.env['PATH'], PGDATA: folder, ...env },
  });
  const port = /-p (\S+)/.exec(readFileSync(join(folder, 'args'), 'utf8'))?.[1];
  return { rounds: String(output).split(STILL_RECOVERING).length - 1, port };
}

it('asks the server, and neither its sidecar nor another database', () => {
  const dumps = { ...SERVER, name: 'dumps', command: ['sh', '-c', 'pg_dump -h db; sleep 3600'] };
  const pod = podOf(dumps, { name: 'cache', image: 'redis:7' }, SERVER);
  expect(recoveryWaitsOf(pod).map(({ container }) => container)).toEqual(['db']);
});

describe.skipIf(process.platform === 'win32')('the wait', () => {
  it.for([
    ['the server accepts connections', [1, 1, 0], 2],
    ['the server has ended', [1, 2], 1],
    ['the image lacks pg_isready', [127], 0],
  ] as const)('ends when %s', ([, codes, rounds]) => {
    expect(wait([...codes]).rounds).toBe(rounds);
  });

  it('does not hold up a standby that never accepts connections', () => {
    expect(wait([1, 0], { status: 'standby ' }).rounds).toBe(0);
  });

  it.for([
    ['5432', [], {}],
    ['5432', [{ containerPort: 8008 }, { containerPort: 5432 }], {}],
    ['6000', [{ containerPort: 8008 }, { containerPort: 6000, name: 'postgres' }], {}],
    ['6000', [{ containerPort: 6000 }], {}],
    ['7000', [{ containerPort: 8008 }], { PGPORT: '7000' }],
  ] as const)('finds the port %s among %j with %j', ([port, ports, env]) => {
    expect(wait([0], { container: { ports }, env }).port).toBe(port);
  });
});
