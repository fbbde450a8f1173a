import { expect, it } from 'vitest';
import type { Pod } from '../../api/generated/types.ts';
import { hookOf } from './plan-hooks.ts';

const podWith = (annotations: Record<string, string>): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'shop', name: 'db-0', annotations },
  spec: { containers: [{ name: 'db' }, { name: 'freeze' }] },
});

it("reads Velero's annotations with their defaults", () => {
  const pod = podWith({
    'hook.backup.velero.io/command': '/bin/flush',
    'post.hook.backup.velero.io/command': '["fsfreeze", "--unfreeze", "/data"]',
    'post.hook.backup.velero.io/container': 'freeze',
    'post.hook.backup.velero.io/timeout': '2m',
    'post.hook.backup.velero.io/on-error': 'Continue',
  });
  expect([hookOf(pod, 'before', {}), hookOf(pod, 'after', {})]).toEqual([
    { command: ['/bin/flush'], container: 'db', timeoutMs: 30_000, mayFail: false },
    {
      command: ['fsfreeze', '--unfreeze', '/data'],
      container: 'freeze',
      timeoutMs: 120_000,
      mayFail: true,
    },
  ]);
  expect(hookOf(pod, 'before', { ignoreHookAnnotations: true })).toBeUndefined();
  expect(hookOf(pod, 'before', { before: 'sync' })?.command).toEqual(['sh', '-c', 'sync']);
});

it('names an annotation that is not valid', () => {
  const pod = podWith({ 'pre.hook.backup.velero.io/command': '[flush' });
  expect(() => hookOf(pod, 'before', {})).toThrow('of pod shop/db-0 is not a JSON array');
});
