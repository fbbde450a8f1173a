import { expect, test } from 'vitest';
import { nextNamespaces } from './next-namespaces.ts';

test('namespaces with data are verified in rotation, the least recently verified first', () => {
  const volumes = ['c/x', 'a/x', 'a/y', 'b/x'].map((claim) => ({ claim, measure: {} }));
  const newest = { info: { volumes: [...volumes, { claim: 'unread/x' }] } };
  const after = (...scopes: string[]) => {
    const verifications = scopes.map((scope, day) => ({ scope, time: `2026-12-0${day + 1}` }));
    return nextNamespaces(newest, [{ verifications }]).join('');
  };
  expect([
    after(),
    after('a.namespace.a'),
    after('c.namespace.c', 'b.namespace.b', 'a.web'),
  ]).toEqual(['abc', 'bca', 'cab']);
});
