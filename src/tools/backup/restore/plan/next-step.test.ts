import { expect, test } from 'vitest';
import { claimState, nextStep, type ClaimProgress } from './next-step.ts';

const FROM = 'ordinal.dev/restored-from';
const RESTORED = { [FROM]: 'nightly', 'ordinal.dev/restored-uid': 'a' };
const PROVISIONED = { 'volume.kubernetes.io/storage-provisioner': 'disk' };

const claim = (annotations = {}, metadata = {}, spec: object = { volumeName: 'v' }) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data', uid: 'a', annotations, ...metadata },
  spec,
});
const facts = (changes: Partial<ClaimProgress>): ClaimProgress => ({
  name: 'data',
  live: undefined,
  isBeingFilled: false,
  user: undefined,
  isKnownUnused: false,
  isBlocked: true,
  fills: 0,
  ...changes,
});
const deleted = claim(RESTORED, { deletionTimestamp: 'now' });
const isKnownUnused = true;

test.for<[string, Partial<ClaimProgress>, string]>([
  ['does not exist', {}, 'missing'],
  ['was written from this backup', { live: claim(RESTORED), user: 'db-0' }, 'restored'],
  ['has the marks of another PVC', { live: claim(RESTORED, { uid: 'b' }) }, 'foreign'],
  ['has only the name of the backup', { live: claim({ [FROM]: 'nightly' }) }, 'foreign'],
  [
    'is being overwritten',
    { live: claim({ ...RESTORED, 'ordinal.dev/incomplete': 'x' }) },
    'foreign',
  ],
  [
    'is from another backup',
    { live: claim({ ...RESTORED, ...PROVISIONED, [FROM]: 'x' }), isKnownUnused },
    'foreign',
  ],
  ['is being filled', { live: claim(), isBeingFilled: true }, 'busy'],
  ['is being deleted', { live: deleted }, 'busy'],
  ['is being deleted under a running pod', { live: deleted, user: 'db-0' }, 'foreign'],
  ['was there before, even without a volume', { live: claim({}, {}, {}) }, 'foreign'],
  ['appeared behind a blocker', { live: claim(PROVISIONED), isKnownUnused }, 'replaceable'],
  ['appeared, and has a pod', { live: claim(PROVISIONED), isKnownUnused, user: 'x' }, 'foreign'],
  ['appeared with a volume that existed', { live: claim(), isKnownUnused }, 'foreign'],
])('a PVC that %s', ([, changes, state]) => {
  expect(claimState(facts(changes), 'nightly')).toBe(state);
});

test.for<[string, Partial<ClaimProgress>[], string, string[]?]>([
  ['ends when all are restored', [{ live: claim(RESTORED), isBlocked: false }], 'nothing'],
  [
    'refuses before it does anything else',
    [{ isBlocked: false }, { live: claim() }],
    'refuse',
    ['1'],
  ],
  ['blocks before it waits or fills', [{}, { live: deleted, isBlocked: false }], 'block', ['1']],
  ['waits before it fills', [{}, { live: deleted }], 'wait', ['1']],
  ['fills only what is left', [{ live: claim(RESTORED) }, { fills: 2 }], 'fill', ['1']],
  ['gives up on a PVC that is deleted each time', [{ fills: 3 }], 'give-up', ['0']],
])('a restore %s', ([, all, action, claims]) => {
  const step = nextStep(
    all.map((one, index) => facts({ ...one, name: `${index}` })),
    'nightly',
  );
  expect(step).toEqual({ do: action, claims });
});
