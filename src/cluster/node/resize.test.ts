// Pods are resized in place: the kubelet against the fake API and a runtime in memory.
import { afterEach, expect, test, vi } from 'vitest';
import type { Container, Pod } from '../../core/api/generated/types.ts';
import { pods } from '../../core/api/resources.ts';
import {
  AgentHarness,
  isPodConditionTrue,
  testContainer,
  testPod,
} from './testing/agent-harness.ts';

let harness: AgentHarness;

afterEach(() => harness.close());

const cpu = (text: string) => ({ requests: { cpu: text }, limits: { cpu: text } });

const status = (pod: Pod) => pod.status?.containerStatuses?.[0];

const condition = (pod: Pod, wanted: string) =>
  pod.status?.conditions?.find(({ type }) => type === wanted);

/** A ready pod whose container has one processor, on a node with four. */
async function startPod(name: string, more: Partial<Container> = {}): Promise<Pod> {
  const containers = [testContainer('main', { resources: cpu('1'), ...more })];
  await harness.client.resource(pods).create(testPod(name, { containers }));
  return harness.untilPod(name, 'ready', (pod) => isPodConditionTrue(pod, 'Ready'));
}

async function resize(name: string, text: string): Promise<void> {
  const pod = await harness.client.resource(pods).get({ namespace: 'default', name });
  const containers = (pod.spec?.containers ?? []).map((container) => ({
    ...container,
    resources: cpu(text),
  }));
  await harness.client.resource(pods).update({ ...pod, spec: { ...pod.spec, containers } });
}

async function start(): Promise<void> {
  harness = new AgentHarness({ capacity: { cpu: '4', pods: '110' } });
  await harness.startAgent();
}

const hasCpu = (text: string) => (pod: Pod) => status(pod)?.resources?.limits?.['cpu'] === text;

test('API-706: the resources of a running container are resized in place', async () => {
  await start();
  const before = await startPod('web-0');
  expect(status(before)).toMatchObject({ allocatedResources: { cpu: '1' }, resources: cpu('1') });
  await resize('web-0', '2');
  const after = await harness.untilPod('web-0', 'resized', hasCpu('2'));
  expect(harness.runtime.container('main').config.limits).toMatchObject({ cpuMillis: 2000 });
  expect(status(after)).toMatchObject({ restartCount: 0, allocatedResources: { cpu: '2' } });
  expect(status(after)?.containerID).toBe(status(before)?.containerID);
  await harness.untilPod('web-0', 'done', (pod) => !isPodConditionTrue(pod, 'PodResizeInProgress'));
});

test('API-706: a resize that the runtime refuses is reported with the reason Error', async () => {
  await start();
  await startPod('web-0');
  const progress = (pod: Pod) => condition(pod, 'PodResizeInProgress');
  const update = vi
    .spyOn(harness.runtime, 'updateContainer')
    .mockRejectedValue(new Error('in use'));
  await resize('web-0', '2');
  const failed = await harness.untilPod('web-0', 'failed', (pod) => !!progress(pod)?.reason);
  expect(progress(failed)).toMatchObject({ reason: 'Error', message: 'in use' });
  update.mockRestore();
  await resize('web-0', '3');
  await harness.untilPod('web-0', 'resized', (pod) => hasCpu('3')(pod) && !progress(pod));
});

test('API-706: a container is restarted if its resizePolicy requires it', async () => {
  await start();
  const resizePolicy = [{ resourceName: 'cpu', restartPolicy: 'RestartContainer' }];
  await startPod('web-0', { resizePolicy });
  await resize('web-0', '2');
  await harness.untilPod('web-0', 'restarted', (pod) => status(pod)?.restartCount === 1);
  expect(harness.runtime.container('main').config.limits).toMatchObject({ cpuMillis: 2000 });
});

test("API-706: a resize beyond the node's capacity is Infeasible, also after a kubelet restart", async () => {
  await start();
  await startPod('web-0');
  await resize('web-0', '5');
  const refused = (one: Pod) => condition(one, 'PodResizePending')?.reason === 'Infeasible';
  const pod = await harness.untilPod('web-0', 'refused', refused);
  expect(status(pod)).toMatchObject({ allocatedResources: { cpu: '1' }, resources: cpu('1') });
  await harness.stopAgent();
  await harness.startAgent();
  await harness.advance(1000);
  expect(harness.pod('web-0')?.status).toMatchObject(pod.status ?? {});
  expect(harness.runtime.container('main').config.limits).toMatchObject({ cpuMillis: 1000 });
});

test('API-706: a resize is Deferred until other pods free enough resources', async () => {
  await start();
  await startPod('web-0');
  await startPod('web-1');
  await resize('web-0', '4');
  const waits = (one: Pod) => condition(one, 'PodResizePending')?.reason === 'Deferred';
  await harness.untilPod('web-0', 'waiting', waits);
  const name = { namespace: 'default', name: 'web-1' };
  await harness.client.resource(pods).delete(name, { gracePeriodSeconds: 0 });
  await harness.advance(10_000);
  const pod = await harness.untilPod('web-0', 'resized', hasCpu('4'));
  expect(condition(pod, 'PodResizePending')).toBeUndefined();
});
