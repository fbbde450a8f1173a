import { expect, test } from 'vitest';
import { isNonRoot, lowerSubPath } from './lower-sub-path.ts';

test.for([
  [{}, false, 'subPath: db/data'],
  [{ subPath: 'own' }, false, 'subPath: own/db/data'],
  [{ subPathExpr: '$(POD)' }, false, 'subPathExpr: $(POD)/db/data'],
  [{}, true, 'subPath: data_files'],
  [{ subPath: 'own' }, true, 'subPath: own/data_files'],
] as const)('a mount with %j moves down; for a non-root user: %s', ([own, isUser, expected]) => {
  const mount = { name: 'data', mountPath: '/var/', ...own };
  expect(lowerSubPath(mount, '/var/db/data', isUser)).toBe(expected);
});

test("a container's user takes the place of its pod's", () => {
  const pod = { securityContext: { runAsUser: 999 } };
  expect(isNonRoot({ name: 'c' }, pod)).toBe(true);
  expect(isNonRoot({ name: 'c', securityContext: { runAsUser: 0 } }, pod)).toBe(false);
  expect(isNonRoot({ name: 'c' }, {})).toBe(false);
});
