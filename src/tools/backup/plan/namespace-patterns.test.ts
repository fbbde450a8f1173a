import { expect, test } from 'vitest';
import { matchesNamespace } from './namespace-patterns.ts';

const NAMESPACES = ['', 'pr', 'pr-1', 'prod', 'shop-pr-1', 'pr-1-pr'];

test.for([
  ['pr', 'pr'],
  ['pr-*', 'pr-1 pr-1-pr'],
  ['*-1', 'pr-1 shop-pr-1'],
  ['*-pr-*', 'shop-pr-1'],
  ['pr*pr', 'pr-1-pr'],
  ['*', 'pr pr-1 prod shop-pr-1 pr-1-pr'],
] as const)('the pattern %s matches only %s', ([pattern, expected]) => {
  expect(NAMESPACES.filter((namespace) => matchesNamespace(pattern, namespace)).join(' ')).toBe(
    expected,
  );
});
