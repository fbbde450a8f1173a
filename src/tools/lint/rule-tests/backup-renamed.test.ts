import { expect, test } from 'vitest';
import { linesOf, clusterScopedObject } from '../manifests.fixture.ts';

const found = linesOf('backup-renamed');
const source = (name: string, mover: object, sourcePVC = 'data') => ({
  ...clusterScopedObject('volsync.backube/v1alpha1 ReplicationSource', name),
  metadata: { name, namespace: 'shop' },
  spec: { sourcePVC, ...mover },
});
const kopia = (name: string, fields = {}) => source(name, { kopia: fields });
const restic = (name: string, repository: string) => source(name, { restic: { repository } });

test('a renamed Kopia source or a changed restic repository gives a warning', () => {
  expect(found({ previous: [kopia('a')], current: [kopia('b')] })).toMatch(
    /^warning: .*as b@shop, and no longer as a@shop/,
  );
  expect(found({ previous: [restic('a', 'x')], current: [restic('a', 'y')] })).toMatch(/^warning/);
});

test.for([
  [[kopia('a')], [kopia('b', { username: 'a' })]],
  [[restic('a', 'x')], [restic('b', 'x')]],
  [[restic('a', 'x')], [restic('a', 'x'), restic('b', 'y')]],
  [[kopia('a')], [source('b', { kopia: {} }, 'other')]],
])(
  'backups that continue, are added, or are of another PVC are not reported',
  ([previous, current = []]) => {
    expect(found({ previous, current })).toBe('');
  },
);
