import { expect, test } from 'vitest';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { primaryHostsOf } from './primary-hosts.ts';

function hostsOf(files: Record<string, string>, settings = '', image = 'postgres:17') {
  const spec = { template: { spec: { containers: [{ name: 'db', image }] } } };
  return primaryHostsOf({
    set: { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec } as AnySet,
    settings,
    claims: ['data'],
    listFiles: async (_, isWanted) => Object.keys(files).filter(isWanted),
    readText: async (_, path) => files[path]!,
  });
}

const STANDBY = { 'pg/standby.signal': '' };
const AUTO = 'pg/postgresql.auto.conf';
const MAIN = 'pg/postgresql.conf';
const from = (host: string) => `primary_conninfo = 'host=${host} port=5432'\n`;

test.for([
  [`user=r password=''a host=b'' host=''db.shop'' port=5432`, ['db.shop']],
  ['host=one,Two.shop.svc', ['one', 'two.shop.svc']],
  ['host=db hostaddr=10.0.0.7', ['10.0.0.7']],
  ['postgresql://r:p@one:5432,[fd00::7]:5433/app', ['one', 'fd00::7']],
  ['postgres:///app?host=db.shop&port=1', ['db.shop']],
  ['host=/run/postgresql', []],
] as const)('the hosts of %s are found', async ([value, hosts]) => {
  expect(await hostsOf({ ...STANDBY, [AUTO]: `primary_conninfo = '${value}'` })).toEqual(hosts);
});

test('the setting that PostgreSQL would use counts', async () => {
  const main = { ...STANDBY, [MAIN]: `${from('a')}${from('b')}#${from('c')}` };
  expect(await hostsOf(main)).toEqual(['b']);
  expect(await hostsOf({ ...main, [AUTO]: from('auto') })).toEqual(['auto']);
  expect(await hostsOf({ ...main, [AUTO]: "primary_conninfo = ''" })).toEqual([]);
  const command = 'postgres -c "primary_conninfo=host=given user=r" -c port=1';
  expect(await hostsOf({ ...main, [AUTO]: from('auto') }, command)).toEqual(['given']);
});

test('included files count, even if they include each other', async () => {
  const files = {
    ...STANDBY,
    [MAIN]: `${from('main')}include_dir 'conf.d'\n`,
    'pg/conf.d/1.conf': from('first'),
    'pg/conf.d/2.conf': from('second'),
    'pg/conf.d/3.conf': "include '3.conf'",
  };
  expect(await hostsOf(files)).toEqual(['second']);
});

test('a promoted standby has no primary, and an old version has it in recovery.conf', async () => {
  expect(await hostsOf({ [AUTO]: from('stale') })).toEqual([]);
  expect(await hostsOf({ 'recovery.conf': from('old') })).toEqual(['old']);
});

test('other programs are not judged', async () => {
  expect(await hostsOf({ ...STANDBY, [AUTO]: from('a') }, '', 'mariadb:11')).toBeUndefined();
});
