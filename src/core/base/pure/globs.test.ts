import { expect, test } from 'vitest';
import { matchesGlob } from './globs.ts';

test.for([
  ['a.yaml', '**/a.yaml', {}, true],
  ['a.yaml', '**/a.yaml', { crossesFolders: true }, false],
  ['x/y/a.yaml', '*/a.yaml', {}, false],
  ['x/y/a.yaml', '*/a.yaml', { crossesFolders: true }, true],
  ['x/c.yaml', '{a,x/{b,c}}.yaml', {}, true],
  ['a', '{a,b}', { hasAlternatives: false }, false],
  ['{a,b', '{a,b', {}, true],
  ['a,b}', '?,b}', {}, true],
] as const)(
  'matching %s against the pattern %s with %o gives %s',
  ([path, pattern, dialect, matches]) => {
    expect(matchesGlob(path, pattern, dialect)).toBe(matches);
  },
);
