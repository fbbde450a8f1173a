import { execFileSync, spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { temporaryDirectory } from '../testing/runtime-test-kit.ts';
import { writePodPrograms } from './pod-programs.ts';

const dir = temporaryDirectory();
afterAll(() => rmSync(dir, { recursive: true }));
const dns = join(dir, 'dns');
const names = {
  hostname: 'web-0',
  fullyQualifiedName: 'web-0.nginx.default.svc.cluster.local',
  ip: '127.244.0.2',
  hostAliases: [{ ip: '127.244.9.9', hostnames: ['legacy', 'localhost'] }],
  searches: ['default.svc.cluster.local', 'svc.cluster.local'],
};
writePodPrograms(join(dir, 'programs'), names, dns);

const run = (name: string, ...args: string[]) =>
  execFileSync(join(dir, 'programs', name), args, { encoding: 'utf8' }).trim();

test("the hostname command prints the pod's name, FQDN, domain and IP address", () => {
  expect(run('hostname')).toBe('web-0');
  expect(run('hostname', '-f')).toBe('web-0.nginx.default.svc.cluster.local');
  expect(run('hostname', '--domain')).toBe('nginx.default.svc.cluster.local');
  expect(run('hostname', '-i')).toBe('127.244.0.2');
});

test("getent falls back to the machine for names that the cluster's DNS does not resolve", () => {
  expect(run('getent', 'hosts', 'localhost')).toContain('localhost');
  // Nobody answers there any more.
  writeFileSync(dns, '127.0.0.1:1\n');
  expect(run('getent', 'hosts', 'localhost')).toContain('localhost');
  expect(run('getent', 'passwd', 'root')).toContain('root');
  const missing = spawnSync(join(dir, 'programs/getent'), [
    'hosts',
    `no-such-${hostname()}.invalid`,
  ]);
  expect(missing.status).toBe(2);
});

test("getent finds the pod's own short name and its hostAliases without the cluster's DNS", () => {
  writeFileSync(dns, '127.0.0.1:1\n');
  expect(run('getent', 'hosts', 'web-0')).toBe(`127.244.0.2     ${names.fullyQualifiedName} web-0`);
  expect(run('getent', 'hosts', 'legacy')).toBe('127.244.9.9     legacy');
  expect(run('getent', 'hosts', 'localhost')).not.toContain('127.244.9.9');
});
