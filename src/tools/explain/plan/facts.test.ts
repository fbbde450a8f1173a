import { expect, it } from 'vitest';
import { claimsOfSet } from './facts.ts';

it('finds the PVCs of a set whose name and template have dashes', () => {
  const set = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'my-db' },
    spec: { selector: {}, template: {}, volumeClaimTemplates: [{ metadata: { name: 'wal-log' } }] },
  };
  const own = ['wal-log-my-db-0', 'wal-log-my-db-12'];
  const others = ['log-my-db-0', 'wal-log-db-0', 'wal-log-my-db', 'wal-log-my-db-2-0'];
  const claims = [...others, ...own].map((name) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name },
  }));
  expect(claimsOfSet(set, { claims }).map(({ metadata }) => metadata.name)).toEqual(own);
});
