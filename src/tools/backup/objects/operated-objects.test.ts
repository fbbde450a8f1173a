import { expect, test } from 'vitest';
import { defineResource } from '../../../core/api/define-resource.ts';
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { controllerReference, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { claimGroups } from '../create/snapshots/claim-groups.ts';
import {
  isRestoredWithOwner,
  objectWithDependents,
  ownerOfSets,
  renameOperated,
} from './operated-objects.ts';

const custom = defineResource({ group: 'example.com', version: 'v1', kind: 'Db', plural: 'dbs' });
const object = (kind: string, name: string, more: object = {}, metadata: object = {}) => {
  const apiVersion = { Db: 'example.com/v1', StatefulSet: 'apps/v1' }[kind] ?? 'v1';
  const uid = `${kind}/${name}`;
  return { apiVersion, kind, metadata: { name, namespace: 'default', uid, ...metadata }, ...more };
};
const owner: KubernetesObject = object('Db', 'shop', { spec: { licence: 'shop-licence' } });
const owned = { ownerReferences: [controllerReference(owner)] };
const labelsOf = (zone: string) => ({ db: 'shop', zone, team: 'shopping' });
const set = (zone: string) => {
  const volumes = ['shop-keys', 'shop-licence'].map((name) => ({
    name,
    secret: { secretName: name },
  }));
  const spec = {
    selector: { matchLabels: { db: 'shop', zone } },
    template: { metadata: { labels: labelsOf(zone) }, spec: { containers: [], volumes } },
    volumeClaimTemplates: [{ metadata: { name: 'data' } }],
  };
  return object('StatefulSet', `shop-${zone}`, { spec }, owned);
};
const claims: PersistentVolumeClaim[] = ['a', 'b'].map((zone) =>
  object('PersistentVolumeClaim', `data-shop-${zone}-0`, {}, { labels: labelsOf(zone) }),
);
const all = [
  ...['shop-keys', 'shop-licence', 'shop-other'].map((name) => object('Secret', name)),
  object('ConfigMap', 'shop-state', {}, owned),
  object('Service', 'shop', {}, owned),
  owner,
  set('a'),
  set('b'),
  ...claims,
];
const kept = objectWithDependents(all, { kind: 'Db', custom, namespace: 'default', name: 'shop' });
const namesOf = (objects: KubernetesObject[]) => objects.map(({ metadata }) => metadata.name);

test('the backup of a custom resource includes the objects that it controls, and those of its sets', () => {
  expect(namesOf(all.filter((one) => !kept.includes(one)))).toEqual(['shop-other']);
  expect([kept[0], ownerOfSets(kept)]).toEqual([owner, owner]);
  expect(ownerOfSets([...kept, object('StatefulSet', 'alone')])).toBeUndefined();
});

test('the PVCs of all sets of a custom resource form one snapshot group', () => {
  expect(claimGroups(claims, kept)).toEqual([
    { selector: { matchLabels: { db: 'shop' } }, claims },
  ]);
});

test('a restore under another name renames the data and owned objects, but not referenced ones', () => {
  const renamed = renameOperated(kept, { owner, name: 'copy' });
  const restored = renamed.filter((_, at) => isRestoredWithOwner(owner, kept[at] ?? owner));
  expect(namesOf(restored).join(' ')).toBe(
    'copy copy-state copy-keys shop-licence data-copy-a-0 data-copy-b-0',
  );
  expect(restored[1]?.metadata.ownerReferences?.[0]?.name).toBe('copy');
  expect(restored.at(-1)?.metadata.labels).toEqual({ db: 'copy', zone: 'b', team: 'shopping' });
});

test('the backup of a custom resource includes Secrets that its operator reads but does not own', () => {
  const spec = { users: [{ name: 'app' }, { name: 'Shop_app' }], certificate: 'from-vault' };
  const own = [
    object('Secret', 'shop-user-app'),
    object('Secret', 'shop-user-shop-app'),
    object('Secret', 'from-vault'),
    object('Secret', 'shop-keyfile', {}, { labels: { db: 'shop' } }),
  ];
  const foreign = object('Secret', 'shop-2-user-app', {}, { labels: { db: 'shop-2' } });
  const objects = [{ ...owner, spec }, set('a'), ...own, foreign];
  const found = objectWithDependents(objects, {
    kind: 'Db',
    custom,
    namespace: 'default',
    name: 'shop',
  });
  expect(found).toEqual(objects.slice(0, -1));
});
