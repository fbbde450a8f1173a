import { expect, it } from 'vitest';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { restoreHookWarnings } from '../../objects/restore-hooks.ts';
import { hookOf, whySkipped } from './plan-hooks.ts';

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

it('a Velero pre or post hook is skipped if the other one is overridden, or if the pod is stopped', () => {
  const pod = podWith({
    'pre.hook.backup.velero.io/command': '/bin/lock',
    'post.hook.backup.velero.io/command': '/bin/unlock',
  });
  expect(hookOf(pod, 'before', { after: 'true' })).toBeUndefined();
  expect(hookOf(pod, 'after', { before: 'true' })).toBeUndefined();
  expect(whySkipped(pod, { after: 'true' }, false)).toContain('replaces both');
  expect(whySkipped(pod, {}, true)).toContain('is stopped');
  expect(whySkipped(pod, {}, false)).toBeUndefined();
});

it("warns of Velero's restore hooks", () => {
  const template = podWith({ 'post.hook.restore.velero.io/command': '/bin/load' });
  const set = { ...template, apiVersion: 'apps/v1', kind: 'StatefulSet', spec: { template } };
  expect(restoreHookWarnings([set, podWith({})])).toEqual([
    [
      expect.stringContaining('StatefulSet shop/db-0 has in post.hook.restore.velero.io/command'),
      expect.any(String),
      expect.objectContaining({ rule: 'restore-hooks', severity: 'warning' }),
    ],
  ]);
});

it('an invalid hook annotation is reported by name', () => {
  const pod = podWith({ 'pre.hook.backup.velero.io/command': '[flush' });
  expect(() => hookOf(pod, 'before', {})).toThrow('of pod shop/db-0 is not a JSON array');
});
