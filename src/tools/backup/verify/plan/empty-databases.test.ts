import { expect, test } from 'vitest';
import { emptyDatabaseText, emptyVolumesText } from './empty-databases.ts';

const EXCLUDED = { 'ordinal.dev/exclude-from-backup': '/pgdata' };

const textOf = (...args: Parameters<typeof storedSet>) => emptyDatabaseText(...storedSet(...args));

function storedSet(image: string, counts: readonly (number | undefined)[], annotations = {}) {
  const containers = [
    { name: 'main', image, volumeMounts: [{ name: 'data', mountPath: '/data' }] },
  ];
  const set = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { namespace: 'shop', name: 'db' },
    spec: {
      replicas: counts.length,
      template: { spec: { containers } },
      volumeClaimTemplates: [{ metadata: { name: 'data' } }],
    },
  };
  const names = counts.map((_, ordinal) => `data-db-${ordinal}`);
  const claims = names.map((name) => {
    const claim = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name, annotations },
    };
    return [`PersistentVolumeClaim/shop/${name}`, claim] as const;
  });
  const fileCounts = new Map(names.map((name, at) => [name, counts[at]]));
  return [set, { known: { objects: new Map(claims) }, fileCounts }] as const;
}

test('a database whose PVCs have no file is not verified, and its real path is named', () => {
  expect(textOf('postgres:17', [0, 0])).toMatch(
    /data-db-0, data-db-1.*\/var\/lib\/postgresql\/data/,
  );
});

test.for([
  ['one member has files', 'postgres:17', [0, 900], {}],
  ['a count is missing', 'postgres:17', [0, undefined], {}],
  ['the files are excluded', 'postgres:17', [0], EXCLUDED],
  ['it is a cache', 'redis:7', [0], {}],
  ['the program is unknown', 'shop:1', [0], {}],
] as const)('an empty PVC is no evidence if %s', ([, image, counts, annotations]) => {
  expect(textOf(image, counts, annotations)).toBeUndefined();
});

test('the PVCs of any program are named if all of them are empty', () => {
  expect(emptyVolumesText(...storedSet('shop:1', [0]))).toMatch(/data-db-0.*may be elsewhere/);
  expect(emptyVolumesText(...storedSet('shop:1', [0, 1]))).toBeUndefined();
  expect(emptyVolumesText(...storedSet('shop:1', [0], EXCLUDED))).toBeUndefined();
});
