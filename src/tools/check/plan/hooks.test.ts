import { expect, test } from 'vitest';
import type { Event, Pod } from '../../../core/api/generated/types.ts';
import { blockedHook, pendingHookWarnings } from './hooks.ts';

const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
const podOn = (nodeName: string, metadata: object, status: object) =>
  ({ metadata, spec: { nodeName, volumes, containers: [] }, status }) as unknown as Pod;
const ready = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
const server = podOn('node-0', { name: 'git', uid: '1' }, ready);
const ownerReferences = [{ kind: 'Job', name: 'seed', controller: true }];
const hook = podOn('node-1', { name: 'seed-x', uid: '2', ownerReferences }, { phase: 'Pending' });
const warning = (uid: string, message: string) =>
  ({ type: 'Warning', involvedObject: { uid }, message }) as Event;
const multiAttach = warning('2', 'Multi-Attach error for volume "pvc-1"');

test('a hook is blocked if a ready pod on another node has its volume', () => {
  expect(blockedHook([server, hook], [multiAttach])).toContain(
    'the hook seed on node node-1 waits for a ReadWriteOnce volume that pod git uses on node node-0',
  );
});

test('a hook is not blocked by a volume that can be shared, or whose pod is stopping', () => {
  expect(blockedHook([server, hook], [])).toBeUndefined();
  const stopping = podOn(
    'node-0',
    { name: 'git', deletionTimestamp: '2026-01-01T00:00:00Z' },
    ready,
  );
  expect(blockedHook([stopping, hook], [multiAttach])).toBeUndefined();
});

test('only the warnings of pending hooks are shown, each once', () => {
  const events = [multiAttach, multiAttach, warning('1', 'Readiness probe failed')];
  expect(pendingHookWarnings([server, hook], events)).toEqual([
    'seed has not started: Multi-Attach error for volume "pvc-1"',
  ]);
});
