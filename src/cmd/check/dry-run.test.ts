import { expect, test } from 'vitest';
import { httpEntriesOf } from '../../tools/check/plan/workloads/http-entries.ts';
import { dryRunStores } from './dry-run.ts';

const spec = {
  template: { spec: { containers: [{ name: 'notes' }] } },
  volumeClaimTemplates: [{ metadata: { name: 'data' } }],
};
const notes = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'notes' }, spec };
const choice = (store: string) => ({
  http: httpEntriesOf({ store, write: 'PUT /$ID', read: 'GET /' }),
});

test('a dry run refuses an http.store that names no workload, unless an operator may create that workload', () => {
  expect(dryRunStores([notes], choice('statefulset/notes'), {})).toMatchObject([
    { workload: 'http' },
  ]);
  const typo = choice('statefulset/note');
  expect(() => dryRunStores([notes], typo, {})).toThrow('http.store names statefulset/note, but');
  const custom = { apiVersion: 'example.com/v1', kind: 'Note', metadata: { name: 'note' } };
  expect(dryRunStores([notes, custom], typo, { setup: 'operator/' })).toHaveLength(1);
});
