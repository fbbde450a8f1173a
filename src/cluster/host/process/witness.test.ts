import { expect, test } from 'vitest';
import { queryLiveness, ownLivenessAddress, recordDirectoryUse } from './witness.ts';

test('a liveness query is answered while the main thread is blocked, and lists the directories in use', () => {
  recordDirectoryUse('1:2');
  expect(queryLiveness(ownLivenessAddress())).toEqual({ state: 'there', places: ['1:2'] });
});

test('a process counts as gone if another process answers at its liveness port', () => {
  expect(queryLiveness({ ...ownLivenessAddress(), token: 'of-a-former-one' })).toEqual({
    state: 'gone',
  });
});

test.each([0, NaN, 70_000])(
  'a record with the invalid port %d counts as a process that is gone',
  (port) => {
    expect(queryLiveness({ ...ownLivenessAddress(), port })).toEqual({ state: 'gone' });
  },
);
