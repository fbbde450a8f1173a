import { expect, test } from 'vitest';
import type { MemberBlueprint } from './plan/member.ts';
import { runningLevelOf } from './selinux-level.ts';

const spec = { containers: [{ name: 'db' }] };
const member: MemberBlueprint = {
  name: 'db-0',
  template: { spec },
  pod: { apiVersion: 'v1', kind: 'Pod', metadata: {}, spec, status: { phase: 'Running' } },
};

test.each([
  ['system_u:system_r:container_t:s0:c11,c22\0', 's0:c11,c22'],
  ['system_u:system_r:control_t:s0-s0:c0.c1023\n', 's0-s0:c0.c1023'],
  ['system_u:system_r:spc_t:s0', 's0'],
  ['system_u:system_r:container_t:s0:c1,nonsense', undefined],
  ['cri-containerd.apparmor.d (enforce)\n', undefined],
  ['cat: read error: Invalid argument', undefined],
])('the context %j has the level %s', async (output, level) => {
  expect(await runningLevelOf(() => Promise.resolve({ output }), member)).toBe(level);
});

test('a member that cannot be asked has no level', async () => {
  const run = () => Promise.reject(new Error('forbidden'));
  expect(await runningLevelOf(run, member)).toBeUndefined();
});
