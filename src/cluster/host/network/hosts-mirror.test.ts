import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { addressRecord } from '../../net/dns/plan/record.ts';
import { namespaceRecords } from '../../net/dns/plan/service-records.ts';
import { hostsText } from '../../node/runtime/process/hosts-text.ts';
import {
  findNssWrapper,
  resolverVariables,
} from '../../node/runtime/process/resolver-variables.ts';
import { notInstalled, skipFor } from '../../node/runtime/skip-reasons.fixture.ts';
import { writeHostsFiles } from './hosts-mirror.ts';

const folder = mkdtempSync(join(tmpdir(), 'ordinal-hosts-'));
afterAll(() => rmSync(folder, { recursive: true }));

const DB = 'db.shop.svc.cluster.local';
const members = Array.from({ length: 300 }, (_, n) => `127.9.${n >> 7}.${(n % 128) + 1}`);
const write = () =>
  writeHostsFiles(folder, [
    ['shop', namespaceRecords('shop', 'cluster.local')],
    ['other', namespaceRecords('other', 'cluster.local')],
    ['shop/db', members.map((ip, n) => addressRecord(`db-${n}.${DB}`, ip))],
    ['shop/all', [addressRecord(DB, '127.9.0.1'), addressRecord(`_pg._tcp.${DB}`, '127.9.0.1')]],
    ['shop/api', [addressRecord('api.shop.svc.cluster.local', '10.96.0.7')]],
  ]);

test('short names are only in the hosts file of their own namespace, and cluster IPs in none', () => {
  write();
  const namesIn = (namespace: string) => readFileSync(join(folder, namespace), 'utf8').split(/\s/);
  expect(namesIn('shop')).toEqual(expect.arrayContaining(['db-0.db', 'db-0.db.shop', 'db']));
  expect(namesIn('other')).toContain('db-0.db.shop.svc');
  expect(namesIn('other')).not.toContain('db-0.db');
  expect(namesIn('shop').join(' ')).not.toMatch(/10\.96|_pg/);
});

test("the machine's entries are copied, without the lines that the library would reject", () => {
  const machineHosts =
    '# all\r\n127.0.0.1\tlocalhost # me\r\nfe80::1%lo0 link\nwrong name\n::1 six\n';
  expect(hostsText([], { machineHosts })).toBe('127.0.0.1 localhost 127.0.0.1\n::1 six\n');
});

test('a container keeps its own LD_PRELOAD, and opts out with its own NSS_WRAPPER_HOSTS', () => {
  const options = { hostsFile: join(folder, 'new'), resolver: process.execPath };
  expect(resolverVariables({ LD_PRELOAD: '/own.so' }, options)['LD_PRELOAD']).toBe(
    `/own.so:${process.execPath}`,
  );
  expect(resolverVariables({ NSS_WRAPPER_HOSTS: '' }, options)).toEqual({});
});

test(
  'with libnss-wrapper, a real program resolves the names of many pods, and keeps its host name and user',
  skipFor(notInstalled(findNssWrapper() ? [] : ['libnss-wrapper'])),
  () => {
    write();
    const script = `const { lookup } = require('node:dns/promises'), os = require('node:os');
      (async () => {
        for (const name of ['db-299.db', 'db', 'localhost']) console.log((await lookup(name, 4)).address);
        console.log(os.hostname(), os.userInfo().username);
      })()`;
    const env = resolverVariables({}, { hostsFile: join(folder, 'shop') });
    const run = (text: string, own: object) =>
      execFileSync(process.execPath, ['-e', text], { env: { ...own }, encoding: 'utf8' });
    const identity = run('console.log(os.hostname(), os.userInfo().username)', {});
    expect(run(script, env)).toBe(`${members[299]}\n127.9.0.1\n127.0.0.1\n${identity}`);
  },
);
