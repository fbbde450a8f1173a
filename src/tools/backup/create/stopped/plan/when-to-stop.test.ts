import { expect, test } from 'vitest';
import {
  decideBeforeStop,
  decideCopy,
  type CopyFacts,
  type Decision,
  type LastFacts,
} from './when-to-stop.ts';

/** Answers each question from `world`, as a backup does from the cluster. */
function follow<Facts>(decide: (known: Partial<Facts>) => Decision<Facts, string>, world: Facts) {
  const known: Partial<Facts> = {};
  for (;;) {
    const decision = decide(known);
    if ('verdict' in decision) return { ...decision, asked: Object.keys(known) };
    expect(known).not.toHaveProperty([String(decision.needs)]);
    known[decision.needs] = world[decision.needs];
  }
}

const MEMBER: CopyFacts = {
  canStop: true,
  isMember: true,
  losesDatabase: false,
  isStranded: false,
  lacksOtherMembers: false,
  staysUnchanged: false,
  continuesAfterFailure: false,
  isStrandedAtStop: false,
  needsStopToSave: false,
  savesKeys: true,
  losesLastWrites: false,
  forgetsKeys: false,
  staysUnchangedAfterSave: false,
};
const deployment = { isMember: false };
const idle = { staysUnchanged: true, staysUnchangedAfterSave: true };
const locked = { ...idle, needsStopToSave: true };
const inLargerBackup = { continuesAfterFailure: true };
const alone = { lacksOtherMembers: true };

test.for<[string, Partial<CopyFacts>, string]>([
  ['a healthy member', {}, 'stop'],
  ['a healthy member in a larger backup', inLargerBackup, 'stop'],
  ['an idle member', idle, 'stop'],
  ['a member whose database is outside its PVC', { losesDatabase: true }, 'copy-in-use'],
  ['a member that could not return', { isStranded: true }, 'refuse'],
  ['an idle member that could not return', { isStranded: true, ...idle }, 'copied'],
  ['a member whose node is cordoned during the copy', { isStrandedAtStop: true }, 'refuse'],
  ['a member whose peers are down', alone, 'stop'],
  ['an idle member whose peers are down', { ...alone, ...idle }, 'copied'],
  [
    'a member whose peers are down, in a larger backup',
    { ...alone, ...inLargerBackup },
    'leave-out',
  ],
  ['a Redis that cannot save', { savesKeys: false }, 'copy-in-use'],
  ['a Redis that may be killed with unsaved keys', { losesLastWrites: true }, 'copy-in-use'],
  ['an idle Redis that never saves', { forgetsKeys: true, ...idle }, 'copied'],
  ['a Redis that never saves, beside a writer', { forgetsKeys: true }, 'stop'],
  ['a Deployment that writes', deployment, 'stop'],
  ['an idle Deployment', { ...deployment, ...idle }, 'copied'],
  [
    'a Deployment whose database is outside its PVC',
    { ...deployment, losesDatabase: true },
    'copy-in-use',
  ],
  ['a Deployment that could not return', { ...deployment, isStrandedAtStop: true }, 'refuse'],
  ['an idle Deployment whose Redis saves only when it stops', { ...deployment, ...locked }, 'stop'],
  [
    'that Deployment, if it could not return',
    { ...deployment, ...locked, isStrandedAtStop: true },
    'copied',
  ],
  ['a DaemonSet', { ...deployment, canStop: false }, 'copy-in-use'],
])('the verdict on %s', ([, facts, verdict]) => {
  expect(follow(decideCopy, { ...MEMBER, ...facts }).verdict).toBe(verdict);
});

test('whatever else is true, no pod is stopped that would lose data or could not return', () => {
  const names = Object.keys(MEMBER);
  for (let bits = 0; bits < 2 ** names.length; bits++) {
    const entries = names.map((name, index) => [name, (bits & (1 << index)) !== 0]);
    const world = Object.fromEntries(entries) as CopyFacts;
    const isStranded = world.isStrandedAtStop || (world.isMember && world.isStranded);
    if (world.canStop && !world.losesDatabase && world.savesKeys && !isStranded) continue;
    expect(follow(decideCopy, world).verdict, JSON.stringify(world)).not.toBe('stop');
  }
});

test('a healthy member is not copied on trial, and saves its keys after the copy in advance', () => {
  expect(follow(decideCopy, MEMBER).asked).toEqual([
    'canStop',
    'losesDatabase',
    'isMember',
    'isStranded',
    'lacksOtherMembers',
    'isStrandedAtStop',
    'savesKeys',
    'losesLastWrites',
    'forgetsKeys',
  ]);
});

test('nobody waits for the peers of a Deployment, or of a member that could not return', () => {
  for (const facts of [deployment, { isStranded: true }])
    expect(follow(decideCopy, { ...MEMBER, ...facts }).asked).not.toContain('lacksOtherMembers');
});

const WITH_FILES: LastFacts = {
  isEmpty: false,
  mayWriteOnStop: false,
  staysEmpty: true,
};

test.for<[string, Partial<LastFacts>, string]>([
  ['volumes with files', {}, 'stop'],
  ['empty volumes', { isEmpty: true }, 'copied'],
  ['volumes that get their first file', { isEmpty: true, staysEmpty: false }, 'stop'],
  ['a program that writes when it stops', { isEmpty: true, mayWriteOnStop: true }, 'stop'],
])('the last verdict on %s', ([, facts, verdict]) => {
  expect(follow(decideBeforeStop, { ...WITH_FILES, ...facts }).verdict).toBe(verdict);
});
