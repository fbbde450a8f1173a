import { expect, it } from 'vitest';
import { buildMember, buildSet } from '../plan/testing/set-builder.ts';
import { TerminationTimes } from './termination-times.ts';

it("OS-322: a pod's terminating time counts from its first observation, and is forgotten with its set", () => {
  const ending = new TerminationTimes();
  const set = buildSet();
  const stays = buildMember(set, 0);
  const goes = buildMember(set, 1, { state: 'terminating' });
  expect([...ending.look('a/web', [stays, goes], 1_000)]).toEqual([['uid-1', 0]]);
  expect([...ending.look('a/web', [stays, goes], 4_000)]).toEqual([['uid-1', 3_000]]);
  expect([...ending.look('b/web', [goes], 4_000)]).toEqual([['uid-1', 0]]);
  expect([...ending.look('a/web', [stays], 5_000)]).toEqual([]);
  expect([...ending.look('a/web', [goes], 6_000)]).toEqual([['uid-1', 0]]);
  ending.forget('b/web');
  expect([...ending.look('b/web', [goes], 9_000)]).toEqual([['uid-1', 0]]);
});
