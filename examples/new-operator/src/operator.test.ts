// Tests the validation rules without a server, and the operator with and without running pods.
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { findCondition, isConditionTrue, statefulSets } from 'ordinalset';
import {
  admit,
  startControlPlane,
  startOperator,
  waitFor,
  type ControlPlane,
  type ControlPlaneOptions,
} from 'ordinalset/testing';
import { kind } from './kind.ts';
import { operator } from './operator.ts';

/** The operator has only the permissions in its manifests. The test fails if it needs more. */
async function start(context: TestContext, options?: ControlPlaneOptions): Promise<ControlPlane> {
  const plane = await startControlPlane(options);
  const started = startOperator(plane, operator);
  context.after(async () => {
    try {
      await (await started).stop();
    } finally {
      await plane.stop();
    }
  });
  await started;
  return plane;
}

await test('the custom resource defaults to 3 replicas, and refuses a change of its storage size', async () => {
  assert.equal((await admit(kind, { spec: {} })).spec.replicas, 3);
  await assert.rejects(admit(kind, { spec: { storage: '2Gi' } }, { spec: {} }), /keeps the size/);
});

await test('creates a StatefulSet for a valid object', async (context) => {
  const plane = await start(context);
  const api = plane.client.resource(kind);
  await assert.rejects(api.create(kind.object({ name: 'a' }, { image: 'a:latest' })), /version/);
  await api.create(kind.object({ name: 'a' }, { replicas: 5 }));
  await waitFor(plane, {
    resource: statefulSets,
    name: 'a',
    until: (set) => set?.spec?.replicas === 5,
  });
});

await test(
  'the custom resource becomes Ready with its pods, and is not Ready while they have an old spec',
  { skip: process.platform !== 'linux' },
  async (context) => {
    // With `host`, the pods run this machine's `sh`. Without it, their image is pulled.
    const plane = await start(context, { nodes: 1, images: 'host' });
    await plane.client.resource(kind).create(kind.object({ name: 'a' }, { replicas: 2 }));
    await waitFor(plane, {
      resource: kind,
      name: 'a',
      until: (object) => isConditionTrue(object?.status?.conditions, 'Ready'),
      timeoutMs: 90_000,
    });

    // A new spec is not ready while the pods still have the old one.
    const change = { type: 'merge', body: { spec: { image: 'busybox:2' } } } as const;
    await plane.client.resource(kind).patch({ namespace: 'default', name: 'a' }, change);
    const changed = await waitFor(plane, {
      resource: kind,
      name: 'a',
      until: (object) =>
        findCondition(object?.status?.conditions, 'Ready')?.observedGeneration === 2,
    });
    assert.equal(isConditionTrue(changed?.status?.conditions, 'Ready'), false);
  },
);
