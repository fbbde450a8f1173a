import { expect, test } from 'vitest';
import { search, searchRows } from './search-rows.ts';

const rows = ['db', 'db-1', 'db-archive', 'ready', 'redis', 'redis-sessions', 'state'].map(
  (name) => ({
    kind: 'StatefulSet',
    namespace: 'shop',
    name,
    line: '3 of 3 ready',
  }),
);

test.each([
  ['redis-sessions', ['redis-sessions']],
  ['db', ['db', 'db-1', 'db-archive']],
  ['db-1', ['db-1']],
  ['shop/db-archive', ['db-archive']],
  ['state', ['state']],
  ['Ready', ['ready']],
  ['redis-2', ['redis']],
  ['redis-sessions-2', ['redis-sessions']],
  ['shop/redis-2', ['redis']],
  ['statefulset/state', ['state']],
  ['sts/db-a', ['db-archive']],
  ['pod/redis-2', ['redis']],
  ['deployment/state', []],
  ['staging/db', []],
  ['statefulset arch', ['db-archive']],
])('the search for %s finds %j', (text, names) => {
  const { exact, others } = searchRows(rows, text);
  expect([...exact, ...others].map(({ name }) => name)).toEqual(names);
});

test.each(['wiki', 'deployment/wiki', 'deploy/wiki', 'shop wiki', 'shop/wiki', 'pvc/files'])(
  'the search for %s finds a volume, also by its user',
  (text) => {
    const claim = { kind: 'PersistentVolumeClaim', namespace: 'shop' };
    const volumes = [
      { ...claim, name: 'files', related: 'used by Deployment/wiki' },
      { ...claim, name: 'data-db-0', related: 'used by StatefulSet/db' },
    ];
    expect(search(volumes, text, (row) => row)).toEqual([volumes[0]]);
  },
);
