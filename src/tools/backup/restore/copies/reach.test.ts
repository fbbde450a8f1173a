import { expect, test } from 'vitest';
import { withOriginals } from '../plan/copy-record.ts';
import { originalNamesOf, waysToReachOriginal } from './reach.ts';

const objectIn = (namespace: string, kind: string) => ({
  apiVersion: 'v1',
  kind,
  metadata: { namespace, name: 'db' },
});

/** Staging is a copy of the namespace `shop`, and is now restored into `target`. */
function warningsAbout(host: string, { target = 'test', isInSameCluster = true } = {}) {
  const production = { cluster: {}, namespace: 'shop', name: 'db', isInSameCluster };
  const claim = withOriginals(objectIn('staging', 'PersistentVolumeClaim'), [production]);
  const original = { ...objectIn('staging', 'ConfigMap'), data: { host } };
  const namesIn = originalNamesOf([claim, objectIn('staging', 'Service'), original]);
  const copy = { ...original, ...objectIn(target, 'ConfigMap') };
  return waysToReachOriginal(copy, { original, namesIn, isCopy: true, isElsewhere: false });
}

test.each(['db.staging.svc', 'db.shop.svc.cluster.local', 'db.shop'])(
  'a copy of a copy is warned about the address %s',
  (host) => expect(warningsAbout(host)).toEqual([`contains the original's address ${host}`]),
);

test.each([
  ['DB.Shop.SVC', 'DB.Shop.SVC'],
  ['redis-cli -hdb.shop.svc', 'db.shop.svc'],
  [String.raw`"a\ndb.shop.svc"`, 'db.shop.svc'],
  ['redis%3A%2F%2Fdb.shop%3A6379', 'db.shop'],
])('the address in %s is %s', (text, host) =>
  expect(warningsAbout(text)).toEqual([`contains the original's address ${host}`]),
);

test('an address of another application, or one that leads to the copy itself, is no risk', () => {
  expect(warningsAbout('db.billing.svc')).toEqual([]);
  expect(warningsAbout('db.shop.svc', { target: 'shop' })).toEqual([]);
  expect(warningsAbout('db.shop.svc', { isInSameCluster: false })).toEqual([]);
});
