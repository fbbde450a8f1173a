import { describe, expect, test } from 'vitest';
import { describePullLimit, isRunningLow, readPullLimit, readWarnings } from './notices.ts';

describe('pull limits', () => {
  test.each([
    ['100;w=21600', '76;w=21600', '76 of 100 pulls in 6 hours are left'],
    ['10;w=3600', '1;w=3600', '1 of 10 pulls in 60 minutes are left'],
    ['200', '0', '0 of 200 pulls are left'],
  ])('the rate limit headers %s and %s are described in words', (limit, remaining, text) => {
    const found = readPullLimit({ 'ratelimit-limit': limit, 'ratelimit-remaining': remaining });
    expect(found && describePullLimit(found)).toBe(text);
  });

  test('are undefined if the rate limit headers are missing or malformed', () => {
    expect(readPullLimit({})).toBeUndefined();
    expect(readPullLimit({ 'ratelimit-limit': '100' })).toBeUndefined();
    const odd = { 'ratelimit-limit': 'many', 'ratelimit-remaining': 'some' };
    expect(readPullLimit(odd)).toBeUndefined();
  });

  test('count as running low when a fifth or less is left', () => {
    const limit = { limit: 10, windowSeconds: 3600 };
    expect([3, 2, 0].map((remaining) => isRunningLow({ ...limit, remaining }))).toEqual([
      false,
      true,
      true,
    ]);
  });
});

describe('warnings', () => {
  test.each([
    [undefined, []],
    ['299 - "Old."', ['Old.']],
    ['299 - "One, two", 199 host "cached", 299 - "Three"', ['One, two', 'Three']],
    [
      ['299 - "a"', '299 - "b"'],
      ['a', 'b'],
    ],
    ['299 - "with \\"quotes\\"\u0007 and\u001b[31m colours"', ['with "quotes" and [31m colours']],
    ['299 - "', []],
    ['1299 - "a"', []],
  ])('are extracted from the Warning header %j', (header, texts) => {
    expect(readWarnings(header)).toEqual(texts);
  });
});
