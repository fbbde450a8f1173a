import { expect, it } from 'vitest';
import { subjectOf, UNDONE_NOTE } from './left-out-subject.ts';
import { isClaimIncomplete } from './left-out.ts';
import { missingData, missingDatabaseOf, missingObjects, partOf } from './partial.ts';

const set = { kind: 'StatefulSet', metadata: { namespace: 'shop', name: 'db.1' } };
const roles = { group: 'rbac.authorization.k8s.io', resource: 'roles' };

// Earlier versions go by these words. Their retention would otherwise delete the last good copy.
it.for([
  ['API keda.sh/v1', missingObjects.api('keda.sh/v1', '')],
  ['API v1', missingObjects.api('v1', '')],
  ['secrets', missingObjects.kind({ group: '', resource: 'secrets' }, '')],
  ['roles.rbac.authorization.k8s.io of shop', missingObjects.kindIn(roles, 'shop', '')],
  ['roles.rbac.authorization.k8s.io outside shop', missingObjects.kindOutside(roles, 'shop', '')],
  ['Roles of the ServiceAccount db', missingObjects.rolesOf('Role', 'db', '')],
  ['rollout of StatefulSet shop/db.1', missingObjects.rollout(set, '')],
  ['rollout of StatefulSet shop/db.1', partOf('undone-rollout', set, UNDONE_NOTE)],
  ['volumes of StatefulSet shop/db.1', partOf('volumes', set, '')],
  ['StatefulSet shop/db.1 and its PVCs', missingObjects.set(set, '')],
  ['all objects of the namespace shop', missingObjects.namespace('shop', '')],
  ['data of PVC shop/data', missingData.unusable('shop/data', '')],
  ['data of PVC shop/data', missingData.failed('shop/data', '')],
  ['data of PVC shop/data', missingData.skipped('shop/data', '')],
  ['a consistent copy of PVC shop/data', missingData.consistency('shop/data', '')],
  ['the latest writes of PVC shop/data', missingData.writes('shop/data', '')],
  ['some files of PVC shop/data', missingData.someFiles('shop/data', '')],
  ['the database of PVC shop/data', missingData.database('shop/data', '')],
  ['the database of StatefulSet shop/db.1', missingDatabaseOf(set, { reason: '', scopes: [] })],
] as const)('the entry "%s" says the same in words and in its fields', ([what, entry]) => {
  expect(entry.what).toBe(what);
  expect(subjectOf({ what, reason: entry.reason })).toEqual(entry.subject);
});

it('the words are not read if an entry has the fields', () => {
  const leftOut = [{ ...missingData.failed('shop/data', ''), what: 'data of PVC shop/other' }];
  const claims = ['shop/data', 'shop/other'];
  expect(claims.map((claim) => isClaimIncomplete({ leftOut }, claim))).toEqual([true, false]);
});
