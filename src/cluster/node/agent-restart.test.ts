// Kubelet restarts, against the fake API and an in-memory runtime.
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { pods } from '../../core/api/resources.ts';
import type { RemoteProcess } from '../../core/base/node-connection.ts';
import {
  AgentHarness,
  yieldToEventLoop,
  isPodConditionTrue,
  testContainer,
  testPod,
  until,
} from './testing/agent-harness.ts';

let harness: AgentHarness;

beforeEach(async () => {
  harness = new AgentHarness();
  await harness.startAgent();
});

afterEach(() => harness.close());

test('a restarted kubelet adopts running containers without a restart or a loss of readiness', async () => {
  const readinessProbe = { exec: { command: ['ok'] }, periodSeconds: 1 };
  await harness.client
    .resource(pods)
    .create(testPod('web-0', { containers: [testContainer('main', { readinessProbe })] }));
  await until('container', () => harness.runtime.listContainers().length === 1);
  await harness.advance(1000);
  const before = await harness.untilPod('web-0', 'ready', (pod) =>
    isPodConditionTrue(pod, 'Ready'),
  );
  await harness.stopAgent();
  await harness.startAgent();
  for (let turn = 0; turn < 50; turn++) {
    await yieldToEventLoop();
    expect(isPodConditionTrue(harness.pod('web-0') ?? testPod('gone'), 'Ready')).toBe(true);
  }
  const after = harness.pod('web-0');
  expect(after?.status?.containerStatuses).toEqual(before.status?.containerStatuses);
  expect(harness.runtime.container('main').status.attempt).toBe(0);
});

test("an exec during the kubelet's start waits until the running containers are known", async () => {
  await harness.client.resource(pods).create(testPod('web-0'));
  await harness.untilPod('web-0', 'ready', (pod) => isPodConditionTrue(pod, 'Ready'));
  await harness.stopAgent();
  const { runtime } = harness;
  const recovering = vi.spyOn(runtime, 'listContainers').mockReturnValue([]);
  let process: Promise<RemoteProcess> | undefined;
  vi.spyOn(runtime, 'start').mockImplementation(async () => {
    const address = { namespace: 'default', pod: 'web-0', container: 'main' };
    const request = { command: ['ok'], stdin: false, tty: false };
    process = harness.agent?.connection.exec(address, request);
    await yieldToEventLoop();
    recovering.mockRestore();
  });
  await harness.startAgent();
  expect(await (await process)?.exitCode).toBe(0);
});

test('a restarted kubelet removes the sandbox of a pod that was deleted while it was down', async () => {
  await harness.client.resource(pods).create(testPod('web-0'));
  await harness.untilPod('web-0', 'ready', (pod) => isPodConditionTrue(pod, 'Ready'));
  await harness.stopAgent();
  await harness.client
    .resource(pods)
    .delete({ namespace: 'default', name: 'web-0' }, { gracePeriodSeconds: 0 });
  await harness.startAgent();
  expect(harness.runtime.listPodSandboxes()).toEqual([]);
});
