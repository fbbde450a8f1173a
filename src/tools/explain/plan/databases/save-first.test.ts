import { expect, test } from 'vitest';
import { kubectl } from '../command.ts';
import { podNamed } from '../objects.fixture.ts';
import { withSaveFirst } from './save-first.ts';

test.each([
  [
    'redis-server --dir /data --appendonly no; echo ended',
    /^first .* db-0 and run SAVE .*then restart/,
  ],
  ['exec redis-server --dir /data --appendonly no', /^restart/],
  ['redis-server --dir /data --appendonly yes; echo ended', /^restart/],
])('the deletion of a pod that runs %s', (script, expected) => {
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const container = { image: 'redis:7', command: ['sh', '-c', script], volumeMounts };
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }];
  const pod = podNamed('db-0', { container, spec: { volumes } });
  const step = { how: 'restart the pod:', commands: [kubectl('delete', pod)] };
  expect(withSaveFirst(step, [pod]).how).toMatch(expected);
});
