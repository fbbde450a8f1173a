import { expect, test } from 'vitest';
import { queryLiveness, ownLivenessAddress, recordDirectoryUse } from './witness.ts';

test('a process answers while its main thread waits, with the places that it uses', () => {
  recordDirectoryUse('1:2');
  expect(queryLiveness(ownLivenessAddress())).toEqual({ state: 'there', places: ['1:2'] });
});

test('another process at its port is not taken for it', () => {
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
