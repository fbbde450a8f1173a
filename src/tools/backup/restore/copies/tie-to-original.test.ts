import { expect, test } from 'vitest';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { withMembership } from './copy-risks.ts';
import { buildApplication, type Layout } from './members.fixture.ts';
import { tieToOriginal } from './tie-to-original.ts';

const [SENTINEL] = buildApplication({
  image: 'redis:7',
  command: ['sh', '-c', 'echo sentinel monitor main db-0.db 6379 2 >s.conf; redis-sentinel s.conf'],
});
const WATCH = { ...SENTINEL, metadata: { namespace: 'shop', name: 'watch' } };

const NAMESPACE = { namespace: 'staging', name: 'db' };
const NAME = { namespace: 'shop', name: 'copy' };

const galera = (peers: string): Layout => ({ args: [`--wsrep-cluster-address=gcomm://${peers}`] });
const following = (image: string): Layout => ({ image, args: ['--replicaof', 'db-0.db.shop.svc'] });

test.each<[string, boolean, Layout, AnySet['metadata'], AnySet?]>([
  ['Galera with its namespace', true, galera('db-0.db.shop.svc'), NAMESPACE],
  ['Galera with a variable', false, galera('db-0.db.$(NS).svc'), NAMESPACE],
  ['Galera with short names', false, galera('db-0.db'), NAMESPACE],
  ['a single member', false, { ...galera('db-0.db.shop.svc'), replicas: 1 }, NAMESPACE],
  ['short names under another name', true, galera('db-0.db'), NAME],
  ['another name in another namespace', true, galera('db-0.db'), { ...NAME, namespace: 'staging' }],
  ['its Service under another name', true, { image: 'zookeeper', args: ['--seeds=db'] }, NAME],
  ['repmgr with a variable', true, { args: ['repmgr', '-h', 'db-0.db.$(NS).svc'] }, NAMESPACE],
  ['repmgr with short names', false, { args: ['repmgr', '-h', 'db-0.db'] }, NAMESPACE],
  ['Patroni', false, { image: 'patroni', args: ['db-0.db.shop.svc'] }, NAMESPACE],
  ['a fixed primary', false, following('redis:7'), NAMESPACE],
  ['a primary that Sentinel watches', true, following('redis:7'), NAMESPACE, WATCH],
  ['PostgreSQL beside a Sentinel', false, following('postgres:17'), NAMESPACE, WATCH],
])('%s is tied to the original: %s', (_, isTied, layout, metadata, other) => {
  const objects = buildApplication(layout);
  const stored = [...objects, ...(other ? [other] : [])];
  const copy = { ...objects[0], metadata };
  expect(
    !!tieToOriginal(withMembership(objects[0], stored), { copy, stored, copied: stored }),
  ).toBe(isTied);
});
