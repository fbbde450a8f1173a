import { expect, test } from 'vitest';
import { searchRows } from './search-rows.ts';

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
  ['statefulset arch', ['db-archive']],
])('the search for %s finds %j', (text, names) => {
  const { exact, others } = searchRows(rows, text);
  expect([...exact, ...others].map(({ name }) => name)).toEqual(names);
});
