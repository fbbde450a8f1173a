import { expect, test } from 'vitest';
import type { Verdict } from '../cluster/volume-use.ts';
import { volumeRows } from './volume-rows.ts';
import { claimNamed, noUsage } from './workloads.fixture.ts';

const findingWith = (commands: string[], more = {}): Verdict => ({
  isUnknown: false,
  finding: {
    rule: 'pvc-unused',
    severity: 'warning',
    object: '',
    message: 'Unused.',
    fix: '',
    steps: [{ how: 'Leave it.', commands }],
    ...more,
  },
});

test.each<[string, Verdict | undefined, string, boolean]>([
  ['advises to delete it', findingWith(['delete']), 'unused', true],
  ['leaves it to an operator', findingWith([]), 'unused', false],
  ['has an acceptance for it', findingWith(['delete'], { reason: 'archive' }), 'kept', false],
  ['has no finding', { finding: undefined, isUnknown: false }, 'kept', false],
  ['has not answered', undefined, 'kept', false],
])(
  'a PVC without a pod is offered for deletion only on advice: the audit %s',
  (_, verdict, use, canDelete) => {
    const nothing = { persistent: undefined, set: undefined, usage: undefined };
    const volume = {
      ...nothing,
      claim: claimNamed('data'),
      pods: [],
      workloads: [],
      operators: [],
    };
    const facts = {
      volumes: [{ ...volume, isIdle: true, verdict }],
      released: [],
      unknown: undefined,
    };
    expect(volumeRows(facts, noUsage)).toMatchObject([{ use, canDelete }]);
  },
);

test('a released volume is unused', () => {
  const spec = { claimRef: { namespace: 'shop', name: 'old' } };
  const released = [
    { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'pv-1' }, spec },
  ];
  expect(volumeRows({ volumes: [], released, unknown: undefined }, noUsage)).toMatchObject([
    { use: 'unused', whose: 'released by the deleted PVC shop/old' },
  ]);
});
