// Pods and containers that do not start, against the fake API and a runtime in memory.
import { afterEach, expect, test } from 'vitest';
import { configMaps, events, pods } from '../../core/api/resources.ts';
import { AgentHarness, isPodConditionTrue, testPod, until } from './testing/agent-harness.ts';

let harness: AgentHarness;
afterEach(() => harness.close());

test('a container whose program cannot be executed terminates with StartError', async () => {
  const onStart = () => {
    throw new Error('exec: "run": executable file not found in $PATH');
  };
  harness = new AgentHarness({ onStart });
  await harness.startAgent();
  const create = (pod: ReturnType<typeof testPod>) => harness.client.resource(pods).create(pod);
  await create(testPod('once', { restartPolicy: 'Never' }));
  const once = await harness.untilPod('once', 'failed', ({ status }) => status?.phase === 'Failed');
  expect(once.status?.containerStatuses?.[0]?.state?.terminated).toMatchObject({
    exitCode: 128,
    reason: 'StartError',
    message: 'exec: "run": executable file not found in $PATH',
  });
  await create(testPod('always'));
  const always = await harness.untilPod(
    'always',
    'restarted',
    ({ status }) => status?.containerStatuses?.[0]?.restartCount === 1,
  );
  const { lastState } = always.status?.containerStatuses?.[0] ?? {};
  expect(lastState?.terminated?.reason).toBe('StartError');
});

test("SS-949: a force-deleted pod does not start, even if the kubelet's watch has not shown the deletion", async () => {
  harness = new AgentHarness();
  await harness.startAgent();
  const { api, client, runtime } = harness;
  // What the pod waits for comes after its end.
  const volumes = [{ name: 'settings', configMap: { name: 'settings' } }];
  await client.resource(pods).create(testPod('web-0', { volumes }));
  await until('event', () => api.list(events).some(({ reason }) => reason === 'FailedMount'));
  api.pauseWatches();
  const name = { name: 'web-0', namespace: 'default' };
  await client.resource(pods).delete(name, { gracePeriodSeconds: 0 });
  const metadata = { name: 'settings', namespace: 'default' };
  await client.resource(configMaps).create({ apiVersion: 'v1', kind: 'ConfigMap', metadata });
  await harness.advance(30_000);
  expect(runtime.listPodSandboxes()).toEqual([]);
  await client.resource(pods).create(testPod('web-0', { volumes }));
  api.resumeWatches();
  await harness.untilPod('web-0', 'ready', (pod) => isPodConditionTrue(pod, 'Ready'));
});

test('no container starts before the NetworkPolicies of its pod are enforced', async () => {
  const addresses: string[] = [];
  let release = () => {};
  const guardPod = (_pod: unknown, address: string) => {
    addresses.push(address);
    return new Promise<void>((resolve) => (release = resolve));
  };
  harness = new AgentHarness({ guardPod });
  await harness.startAgent();
  await harness.client.resource(pods).create(testPod('web-0'));
  await until('the address is told', () => addresses.length > 0);
  await harness.advance(1000);
  expect(harness.runtime.listContainers()).toEqual([]);
  release();
  const pod = await harness.untilPod('web-0', 'ready', (one) => isPodConditionTrue(one, 'Ready'));
  expect(addresses).toEqual([pod.status?.podIP]);
});
