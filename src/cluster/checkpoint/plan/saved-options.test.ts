import { expect, test } from 'vitest';
import { optionsAfterLoad } from './saved-options.ts';

test('a loaded checkpoint sets the node count, while the cluster keeps its own port and host access', () => {
  const own = { port: 7000, nodes: 1, controllers: 'job', hostAccess: 'none' };
  const saved = { port: 6443, nodes: 3, hostAccess: 'all', linkLocalAccess: 'all', auditLog: '/x' };
  expect(optionsAfterLoad(own, saved)).toEqual({ port: 7000, nodes: 3, hostAccess: 'none' });
});
