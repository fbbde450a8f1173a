import { expect, test } from 'vitest';
import { claimFacts } from '../live/claim-facts.ts';
import {
  claimState,
  deletedOrReplacedClaims,
  hasUnsavedData,
  type ClassifiedMember,
  membersWithMissingClaims,
  type ClaimState,
  treatmentOf,
} from './claim-state.ts';
import { nextRestoreStep, type ClaimProgress } from './next-step.ts';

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

const unexamined = claim({ 'ordinal.dev/unexamined': 'job' });
const KEPT = { 'ordinal.dev/kept-uid': 'a' };

test.for<[string, Partial<ClaimProgress>, string]>([
  ['does not exist', {}, 'missing: fill, empty'],
  ['was written from this backup', { live: claim(RESTORED), user: 'db-0' }, 'restored: nothing'],
  [
    'has the marks of another PVC',
    { live: claim({ ...RESTORED, ...KEPT }, { uid: 'b' }) },
    'data: refuse',
  ],
  ['has only the name of the backup', { live: claim({ [FROM]: 'nightly' }) }, 'data: refuse'],
  [
    'is being overwritten',
    { live: claim({ ...RESTORED, 'ordinal.dev/incomplete': 'x' }) },
    'incomplete: refuse',
  ],
  [
    'is from another backup',
    { live: claim({ ...RESTORED, ...PROVISIONED, [FROM]: 'x' }), isKnownUnused },
    'data: refuse',
  ],
  [
    'has kept its data',
    { live: claim({ ...KEPT, ...PROVISIONED }), isKnownUnused },
    'kept: nothing',
  ],
  ['is being filled', { live: claim(), isBeingFilled: true }, 'filling: wait, empty'],
  ['was left before the look at its volume', { live: unexamined }, 'unused: fill, empty'],
  ['was left so, and has got a pod', { live: unexamined, user: 'db-0' }, 'data: refuse'],
  ['is being deleted', { live: deleted }, 'vanishing: wait, lost'],
  ['is being deleted under a pod', { live: deleted, user: 'db-0' }, 'terminating: refuse, lost'],
  ['has lost its node', { live: claim(RESTORED), isVolumeLost: true }, 'lost: refuse, lost'],
  ['was there before, without a volume', { live: claim({}, {}, {}) }, 'unbound: refuse, empty'],
  ['appeared behind a blocker', { live: claim(PROVISIONED), isKnownUnused }, 'unused: fill, empty'],
  [
    'appeared, and has a pod',
    { live: claim(PROVISIONED), isKnownUnused, user: 'x' },
    'data: refuse',
  ],
  ['appeared with a volume that existed', { live: claim(), isKnownUnused }, 'data: refuse'],
])('a PVC that %s gets the expected state and restore action', ([, changes, expected]) => {
  const state = claimState(facts(changes), 'nightly');
  expect(`${state}: ${Object.values(treatmentOf(state)).join(', ')}`).toBe(expected);
});

test("a PVC owned by a user's Job is classified as containing data", () => {
  const live = claim({}, { ownerReferences: [{ kind: 'Job', name: 'import' }] });
  expect(claimState(claimFacts('data', { claims: [live], pods: [] }), 'nightly')).toBe('data');
});

const member = (state: ClaimState, { live = claim(), unfinished = '' } = {}): ClassifiedMember => ({
  isActive: true,
  unfinished: unfinished || undefined,
  volumes: [{ state, stored: claim(), live: state === 'missing' ? undefined : live }],
});
const unfinished = 'nightly';

test.for<[string, ClassifiedMember, number[]]>([
  ['has its data', member('data'), [0]],
  ['is restored', member('restored'), [0]],
  ['is restored, but still stopped', member('restored', { unfinished }), [0, 1]],
  ['has no volume yet', member('unbound'), [0, 1]],
  ['has started empty', member('data', { live: claim({}, { uid: 'new' }) }), []],
  ['is being deleted', member('terminating'), []],
  ['is half overwritten', member('incomplete'), []],
])(
  'lackingMembers() picks the members to restore when one member lacks its PVC and the other member %s',
  ([, other, expected]) => {
    const all = [member('missing'), other];
    expect(
      membersWithMissingClaims(all, 'nightly').map((classifiedMember) =>
        all.indexOf(classifiedMember),
      ),
    ).toEqual(expected);
  },
);

test.for<[string, ClassifiedMember, boolean, boolean]>([
  ['has data', member('data'), false, true],
  ['has lost its volume', member('lost'), false, false],
  ['is half overwritten', member('incomplete', { unfinished }), false, false],
  ['has run since it was half overwritten', member('incomplete', { unfinished }), true, true],
  [
    'was stored by an earlier run',
    member('data', { unfinished, live: claim({ 'ordinal.dev/replaced-data': '/b' }) }),
    false,
    false,
  ],
  ['has got its own volume back since', member('kept', { unfinished }), false, true],
])(
  'hasUnsavedData() decides whether a restore first saves a member that %s',
  ([, one, isRunning, expected]) => {
    expect(hasUnsavedData(one, isRunning)).toBe(expected);
  },
);

test.for([
  ['is still there', [claim()], 0],
  ['was deleted', [], 1],
  ['is being deleted', [deleted], 1],
  ['was created again', [claim({}, { uid: 'b' })], 1],
] as const)(
  'goneClaims() counts a restored PVC as gone only if it was deleted or recreated: the PVC %s',
  ([, live, count]) => {
    expect(deletedOrReplacedClaims([claim()], live)).toHaveLength(count);
  },
);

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
])(
  'nextStep() picks the right restore step for the state of the PVCs: the restore %s',
  ([, all, action, claims]) => {
    const step = nextRestoreStep(
      all.map((progress, index) => facts({ ...progress, name: `${index}` })),
      'nightly',
    );
    expect(step).toEqual({ do: action, claims });
  },
);
