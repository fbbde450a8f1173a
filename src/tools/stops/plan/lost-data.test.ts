import { expect, test } from 'vitest';
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { dataOutsidePvc } from '../../catalog/plan/data/data-outside.ts';
import { serverOf, type ServerParts } from '../../catalog/plan/data/servers.fixture.ts';
import { reasonsAgainstStop } from './stop-reasons.ts';

const metadata = { namespace: 'shop', name: 'db-0' };

test('a pod is not stopped while one of its own PVCs is being deleted', () => {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }];
  const pod = { metadata, spec: { volumes } } as Pod;
  const claimOf = (name: string, deletionTimestamp?: string) =>
    ({ metadata: { name, deletionTimestamp } }) as PersistentVolumeClaim;
  const reasons = (claims?: PersistentVolumeClaim[]) =>
    reasonsAgainstStop({ pod, claims }, 'backup');
  const ofOther = claimOf('data-db-1', '2026-01-01T00:00:00Z');
  expect(reasons()).toEqual([]);
  expect(reasons([ofOther, claimOf('data-db-0')])).toEqual([]);
  expect(reasons([ofOther, claimOf('data-db-0', '2026-01-01T00:00:00Z')])).toMatchObject([
    { message: expect.stringContaining('its PVC data-db-0 is being deleted') },
  ]);
});

/** PostgreSQL has its PVC at the wrong path, and a sidecar that has not started. */
function lossOf(status: object, parts: ServerParts = {}) {
  const containerStatuses = [
    { name: 'exporter', state: { waiting: {} } },
    { name: 'main', ...status },
  ];
  const pod = { metadata, status: { containerStatuses } } as Pod;
  const outside = dataOutsidePvc(serverOf('postgres:17', { mountPath: '/data', ...parts }));
  return reasonsAgainstStop({ pod, outside }, 'backup')[0];
}

test('a running database outside its PVC would lose its data, so it needs a dump first', () => {
  expect(lossOf({ state: { running: {} } })).toMatchObject({
    message: expect.stringMatching(/db-0 loses its data .*\/var\/lib\/postgresql\/data/),
    remedy: expect.stringMatching(/^take a dump .* then mount the PVC .*[^.], and load the dump$/),
    isGuess: false,
  });
  expect(reasonsAgainstStop({ pod: { metadata } as Pod }, 'backup')).toEqual([]);
});

test('a database that is down has data to lose only if it once wrote into an emptyDir', () => {
  const onEmptyDir = {
    mounts: [{ name: 'spare', mountPath: '/var/lib/postgresql/data' }],
    volumes: [{ name: 'spare', emptyDir: {} }],
  };
  const ended = { terminated: { exitCode: 1 } };
  expect(lossOf({ state: ended }, onEmptyDir)).toBeDefined();
  expect(lossOf({ state: { waiting: {} }, lastState: ended }, onEmptyDir)).toBeDefined();
  expect(lossOf({ state: { waiting: {} } }, onEmptyDir)).toBeUndefined();
  expect(lossOf({ state: ended })).toBeUndefined();
});
