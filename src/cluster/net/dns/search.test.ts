import { expect, it } from 'vitest';
import { addressRecord } from './plan/record.ts';
import { findInZone } from './search.ts';
import { Zone } from './zone.ts';

const zone = new Zone('cluster.local');
const domain = 'svc.cluster.local';
zone.replace('default/pg', [
  addressRecord(`pg.default.${domain}`, '10.244.0.2'),
  addressRecord(`pg.default.${domain}`, '10.244.0.3'),
  addressRecord(`pg-0.pg.default.${domain}`, '10.244.0.2'),
]);
zone.replace('shop/web', [addressRecord(`web.shop.${domain}`, '10.96.5.5')]);
zone.replace('default/alias', [
  { name: `alias.default.${domain}`, type: 'CNAME', target: `web.shop.${domain}` },
]);
zone.replace('default/far', [
  { name: `far.default.${domain}`, type: 'CNAME', target: 'db.example.com' },
]);

it.each([
  ['pg', ['10.244.0.2', '10.244.0.3']],
  ['PG-0.pg', ['10.244.0.2']],
  ['web.shop', ['10.96.5.5']],
  [`web.shop.${domain}.`, ['10.96.5.5']],
  ['alias', ['10.96.5.5']],
  ['far', 'db.example.com'],
  ['example.com', 'example.com'],
])('findInZone() resolves the name %s', (name, found) =>
  expect(findInZone(zone, name)).toEqual(found),
);
