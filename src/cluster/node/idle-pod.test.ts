import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { configMaps, pods } from '../../core/api/resources.ts';
import { AgentHarness, isPodConditionTrue, testPod } from './testing/agent-harness.ts';

test('the ConfigMap volume of an idle pod is updated when the ConfigMap changes', async () => {
  const harness = new AgentHarness();
  onTestFinished(() => harness.close());
  await harness.startAgent();
  const maps = harness.client.resource(configMaps);
  const metadata = { name: 'settings', namespace: 'default' };
  await maps.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { a: 'one' } });
  await harness.client
    .resource(pods)
    .create(testPod('web-0', { volumes: [{ name: 'own', configMap: { name: 'settings' } }] }));
  await harness.untilPod('web-0', 'ready', (pod) => isPodConditionTrue(pod, 'Ready'));
  const files = readdirSync(harness.stateDir, { recursive: true, encoding: 'utf8' });
  const file = join(harness.stateDir, files.find((path) => path.endsWith('/own/a')) ?? '');
  for (const a of ['two', 'one']) {
    await maps.patch(metadata, { type: 'merge', body: { data: { a } } });
    const hasFollowed = async () => {
      await harness.advance(10_000);
      return readFileSync(file, 'utf8');
    };
    await expect.poll(hasFollowed, { timeout: 20_000 }).toBe(a);
  }
});
