import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseChallenges } from './challenge.ts';

const parse = (header: string | string[] | undefined) =>
  parseChallenges(header).map(({ scheme, parameters }) => [scheme, Object.fromEntries(parameters)]);

describe('WWW-Authenticate', () => {
  test.each([
    [undefined, []],
    ['', []],
    [
      'Bearer realm="https://auth.docker.io/token",service="registry.docker.io",scope="repository:a/b:pull,push"',
      [
        [
          'bearer',
          {
            realm: 'https://auth.docker.io/token',
            service: 'registry.docker.io',
            scope: 'repository:a/b:pull,push',
          },
        ],
      ],
    ],
    ['Basic realm="a \\"b\\" c"', [['basic', { realm: 'a "b" c' }]]],
    [
      'Basic realm="x", BEARER Realm=https://y/t , error = "invalid_token"',
      [
        ['basic', { realm: 'x' }],
        ['bearer', { realm: 'https://y/t', error: 'invalid_token' }],
      ],
    ],
    [
      ['Negotiate', 'Basic realm="x"'],
      [
        ['negotiate', {}],
        ['basic', { realm: 'x' }],
      ],
    ],
    ['realm="no scheme"', []],
  ])('the header %j is parsed into its challenges', (header, expected) => {
    expect(parse(header)).toEqual(expected);
  });

  test('any parameters survive formatting and parsing', () => {
    const name = fc.stringMatching(/^[a-z]{1,8}$/);
    const challenge = fc.tuple(name, fc.dictionary(name, fc.string(), { minKeys: 1 }));
    fc.assert(
      fc.property(fc.array(challenge, { maxLength: 4 }), (challenges) => {
        const quote = (text: string) => `"${text.replace(/["\\]/g, '\\$&')}"`;
        const header = challenges
          .map(([scheme, parameters]) => {
            const list = Object.entries(parameters).map(([key, value]) => `${key}=${quote(value)}`);
            return `${scheme} ${list.join(', ')}`;
          })
          .join(', ');
        expect(parse(header)).toEqual(challenges.map(([scheme, all]) => [scheme, { ...all }]));
      }),
      { seed: 17, numRuns: 500 },
    );
  });

  test('malformed and very long headers neither throw nor hang', () => {
    const piece = fc.constantFrom('Bearer', 'a', '=', '"', '\\', ',', ' ', '\t', 'realm=');
    fc.assert(
      fc.property(fc.array(piece, { maxLength: 40 }), (pieces) => {
        expect(Array.isArray(parseChallenges(pieces.join('')))).toBe(true);
      }),
      { seed: 17, numRuns: 1_000 },
    );
    expect(parse(`Bearer a="${'\\a'.repeat(100_000)}`)).toHaveLength(1);
  });
});
