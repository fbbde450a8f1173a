// What `plan` and `apply` say about a changed ConfigMap or Secret that running pods have read.
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { KubernetesObject } from '../../src/core/api/meta/object.ts';
import { pods } from '../../src/core/api/resources.ts';
import { systemClock } from '../../src/core/base/clock.ts';
import { startControlPlane } from '../../src/testing.ts';
import { forecast } from '../../src/tools/explain/forecast.ts';
import { publishedForecast } from '../../src/tools/explain/published.ts';
import { applyObject } from '../../src/tools/explain/try-apply.ts';
import { until } from '../e2e/support/until.ts';

const plane = await startControlPlane();
afterAll(() => plane.stop());
const { client } = plane;
const namespace = 'default';

const object = (type: string, name: string, fields: object): KubernetesObject => {
  const [apiVersion = '', kind = ''] = type.split(' ');
  return { apiVersion, kind, metadata: { name }, ...fields };
};
const settings = (level: string) => object('v1 ConfigMap', 'settings', { data: { level } });
const login = (password: string, unused = 'a') =>
  object('v1 Secret', 'login', { stringData: { password, unused } });

function workload(kind: string, name: string, { image = 'app:1', replicas = 1 } = {}) {
  const secretKeyRef = { name: 'login', key: 'password' };
  const env = [{ name: 'PASSWORD', valueFrom: { secretKeyRef } }];
  const envFrom = [{ configMapRef: { name: 'settings' } }];
  const labels = { app: name };
  const spec = { containers: [{ name: 'main', image, env, envFrom }] };
  const template = { metadata: { labels }, spec };
  return object(`apps/v1 ${kind}`, name, {
    spec: { replicas, selector: { matchLabels: labels }, template },
  });
}

beforeAll(async () => {
  const workloads = [workload('StatefulSet', 'db'), workload('Deployment', 'api')];
  for (const manifest of [settings('old'), login('old'), ...workloads]) {
    const group = manifest.apiVersion === 'v1' ? 'api' : 'apis';
    const path = `/${group}/${manifest.apiVersion}/namespaces/${namespace}/${manifest.kind.toLowerCase()}s`;
    await applyObject(manifest, { client, path });
  }
  const list = async () => (await client.resource(pods).list({ namespace })).items;
  await until('both pods exist', async () => (await list()).length === 2);
  for (const { metadata } of await list()) {
    await client.transport.request({
      method: 'PATCH',
      path: `/api/v1/namespaces/${namespace}/pods/${metadata.name}/status`,
      contentType: 'application/merge-patch+json',
      body: { status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } },
    });
  }
});

async function warningsOf(...manifests: KubernetesObject[]) {
  const forecasts = await forecast(client, manifests, { clock: systemClock, namespace });
  expect(JSON.stringify(forecasts)).not.toMatch(/hunter2|aHVudGVyMg/);
  return forecasts.flatMap((one) => publishedForecast(one).warnings ?? []);
}

test('each workload gets one line with its restart, also if it is not among the manifests', async () => {
  expect(await warningsOf(settings('new'), login('hunter2'))).toEqual([
    expect.stringMatching(/settings, secret\/login .*`kubectl rollout restart deployment\/api /),
    expect.stringMatching(/settings, secret\/login .*`ordinal rollout restart statefulset\/db /),
  ]);
});

test('the removal of a key that pods need gets no advice to restart them', async () => {
  const without = object('v1 Secret', 'login', { data: { password: null } });
  expect(await warningsOf(without)).toEqual([
    expect.stringMatching(/deployment\/api need the key password of secret\/login, and cannot/),
    expect.stringMatching(/statefulset\/db need the key password of secret\/login, and cannot/),
  ]);
});

test('unchanged values, and keys that no pod uses, get no warning', async () => {
  expect(await warningsOf(settings('old'), login('old', 'hunter2'))).toEqual([]);
});

test('a workload whose own change replaces or removes its pods gets no warning', async () => {
  const updated = workload('StatefulSet', 'db', { image: 'app:2' });
  const stopped = workload('Deployment', 'api', { replicas: 0 });
  expect(await warningsOf(settings('new'), updated, stopped)).toEqual([]);
  expect(await warningsOf(settings('new'), updated, workload('Deployment', 'api'))).toHaveLength(1);
});
