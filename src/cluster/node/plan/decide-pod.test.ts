// The decisions of one pod sync, from resource allocation to probes.
import { describe, expect, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { decidePod, type PodView } from './decide-pod.ts';
import type { ContainerView } from './pod-snapshot.ts';
import { allocationOf } from './resize.ts';

const NOW = Date.UTC(2026, 0, 1);
const pod = (cpu = '1', spec: Partial<Pod['spec']> = {}): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web-0', namespace: 'default', uid: 'u' },
  spec: { containers: [{ name: 'main', resources: { requests: { cpu } } }], ...spec },
});

const running: ContainerView = {
  id: 'main-0',
  sandboxId: 's',
  name: 'main',
  attempt: 0,
  state: 'running',
  startedAtMs: NOW - 1000,
  finishedAtMs: undefined,
  exitCode: undefined,
  signal: undefined,
  reason: undefined,
  message: undefined,
};

function view(more: Partial<PodView> = {}, containers = [running]): PodView {
  const own = more.pod ?? pod();
  return {
    pod: own,
    status: {},
    gone: false,
    finished: false,
    nowMs: NOW,
    admit: () => undefined,
    admitResize: () => undefined,
    grant: {
      admitted: true,
      verdict: undefined,
      allocation: allocationOf(own),
      resizePending: undefined,
    },
    snapshot: {
      pod: own,
      sandboxes: [{ id: 's', ip: '10.0.0.1', createdAtMs: 0, ready: true }],
      containers,
      probes: new Map(),
      stopping: new Set(),
      hooking: new Set(),
      backoffs: new Map(),
      startFailures: new Map(),
      gone: more.gone ?? false,
      nowMs: NOW,
    },
    runtimeName: 'sandbox',
    hostIP: '10.0.0.9',
    ...more,
  };
}

describe('a pod that is new to the node', () => {
  const grant = { ...view().grant, admitted: false };
  const refusal = { reason: 'OutOfcpu', message: 'no room' };

  test('goes through kubelet admission only once', () => {
    const asked: string[] = [];
    const admit = ({ metadata }: Pod) => void asked.push(metadata.name ?? '');
    const first = decidePod(view({ grant, admit }));
    decidePod(view({ grant: first.grant, admit }));
    expect(asked).toEqual(['web-0']);
  });

  test('that is not admitted fails with the reason, and starts no container', () => {
    const { told, status, actions } = decidePod(view({ grant, admit: () => refusal }, []));
    expect(told).toEqual([{ type: 'Warning', ...refusal }]);
    expect(status).toMatchObject({ phase: 'Failed', ...refusal });
    expect(actions).toMatchObject({ ending: true, start: [], createSandbox: false });
  });
});

test('a pod past activeDeadlineSeconds fails and is stopped', () => {
  const own = pod('1', { activeDeadlineSeconds: 10 });
  const startTime = new Date(NOW - 10_000).toISOString();
  const { grant, actions } = decidePod(view({ pod: own, status: { startTime } }));
  expect(grant.verdict?.reason).toBe('DeadlineExceeded');
  expect(actions.stop).toMatchObject([{ containerId: 'main-0' }]);
});

describe('a pod that asks for more while it runs', () => {
  const { grant } = view();
  const asked = { pod: pod('2'), grant };

  test('gets the new resources if the node has capacity', () => {
    const decision = decidePod(view(asked));
    expect(decision.pod.spec?.containers[0]?.resources).toEqual({ requests: { cpu: '2' } });
  });

  test('keeps its old resources while the node lacks capacity, gets one ResizeDeferred event, and retries', () => {
    const refusal = { reason: 'Deferred', message: 'later' };
    const first = decidePod(view({ ...asked, admitResize: () => refusal }));
    expect(first.pod.spec?.containers[0]?.resources).toEqual({ requests: { cpu: '1' } });
    expect(first.told.map(({ reason }) => reason)).toEqual(['ResizeDeferred']);
    expect(first.actions.wakeAtMs).toBe(NOW + 10_000);
    const second = decidePod(view({ ...asked, grant: first.grant, admitResize: () => refusal }));
    expect(second.told).toEqual([]);
  });
});

test('running containers are probed, but not one that is being stopped while its pod is not terminating', () => {
  expect(decidePod(view()).probed).toMatchObject([{ containerId: 'main-0' }]);
  const { snapshot } = view();
  const stopping = { ...snapshot, stopping: new Set(['main-0']) };
  expect(decidePod(view({ snapshot: stopping })).probed).toEqual([]);
  const going = { ...pod(), metadata: { ...pod().metadata, deletionTimestamp: '2026-01-01' } };
  expect(decidePod(view({ pod: going, snapshot: stopping })).probed).toHaveLength(1);
});

test('no status is written for a pod whose API object has been deleted', () => {
  expect(decidePod(view({ gone: true })).status).toBeUndefined();
});
