import { encode } from 'dns-packet';
import { expect, it } from 'vitest';
import { assertDefined } from '../../../core/base/pure/assert.ts';
import { answerFromZone, readQuery } from './answer.ts';
import { addressRecord } from './plan/record.ts';
import { Zone } from './zone.ts';

const SECOND = 1;
const RCODE_MASK = 15;
const NXDOMAIN = 3;

function ask(zone: Zone, name: string, type: 'A' | 'SRV' = 'A') {
  const question = { type, name };
  const query = assertDefined(
    readQuery(encode({ type: 'query', id: 7, questions: [question] })),
    'query',
  );
  return assertDefined(answerFromZone(zone, query), 'answer');
}

it.each(['web-0.nginx.shop.svc.cluster.local.corp.test', 'host.docker.internal.corp.test'])(
  'a query for %s gets NXDOMAIN, so that a wildcard record in the search domain cannot answer it',
  (name) => {
    const { flags = 0 } = ask(new Zone('cluster.local'), name);
    expect(flags & RCODE_MASK).toBe(NXDOMAIN);
  },
);

it('external names are not answered, even if they resemble cluster names', () => {
  const zone = new Zone('cluster.local');
  const question = { type: 'A' as const, name: 'mycluster.local.corp.test' };
  const query = assertDefined(readQuery(encode({ type: 'query', questions: [question] })), 'query');
  expect(answerFromZone(zone, query)).toBeUndefined();
});

it('SS-913, SS-1016: positive and negative answers both have a TTL of one second', () => {
  const zone = new Zone('cluster.local');
  zone.replace('shop/nginx', [addressRecord('web-0.nginx.shop.svc.cluster.local', '10.0.0.1')]);
  const found = ask(zone, 'web-0.nginx.shop.svc.cluster.local');
  expect(found.answers).toMatchObject([{ type: 'A', ttl: SECOND, data: '10.0.0.1' }]);
  const missing = ask(zone, 'web-1.nginx.shop.svc.cluster.local');
  // RFC 2308: the smaller of both numbers is how long the absence may be kept.
  expect(missing.answers ?? []).toEqual([]);
  expect(missing.authorities).toMatchObject([
    { type: 'SOA', ttl: SECOND, data: { minimum: SECOND } },
  ]);
});

it('SS-909: SRV records have equal weights, and the addresses of their targets are in the additional section', () => {
  const zone = new Zone('cluster.local');
  const name = 'db.shop.svc.cluster.local';
  const member = (at: number) =>
    addressRecord(name, `10.0.0.${at}`, { target: `db-${at}.${name}`, ports: [7000] });
  zone.replace('shop/db', [member(1), member(2)]);
  const { answers, additionals } = ask(zone, name, 'SRV');
  expect(answers).toMatchObject(
    [1, 2].map((at) => ({ name, data: { target: `db-${at}.${name}`, port: 7000, weight: 50 } })),
  );
  expect(additionals).toMatchObject(
    [1, 2].map((at) => ({ name: `db-${at}.${name}`, data: `10.0.0.${at}` })),
  );
});
