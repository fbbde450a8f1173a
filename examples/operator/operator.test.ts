// Tests the operator against a control plane in this process, and with running pods.
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { isConditionTrue, pods, statefulSets } from 'ordinalset';
import {
  startControlPlane,
  startOperator,
  waitFor,
  type ControlPlane,
  type ControlPlaneOptions,
} from 'ordinalset/testing';
import { redises, redisOperator } from './operator.ts';

const name = { name: 'cache', namespace: 'default' };
const cache = { resource: redises, ...name, timeoutMs: 60_000 };

/** Starts a control plane and the operator, with its own permissions. Both stop with the test. */
async function start(context: TestContext, options?: ControlPlaneOptions): Promise<ControlPlane> {
  const plane = await startControlPlane(options);
  const started = await startOperator(plane, redisOperator);
  context.after(async () => {
    try {
      await started.stop();
    } finally {
      await plane.stop();
    }
  });
  return plane;
}

await test('creates a StatefulSet and reports its status', async (context) => {
  const plane = await start(context);
  await plane.client.resource(redises).create(redises.object(name, {}));
  const redis = await waitFor(plane, { ...cache, until: (one) => one?.status !== undefined });
  assert.equal(redis?.status?.conditions?.[0]?.message, '0 of 3 members are ready');
  const set = await plane.client.resource(statefulSets).get(name);
  assert.equal(set.metadata.ownerReferences?.[0]?.kind, 'Redis');
});

await test('a Redis with two replicas becomes Ready, and deleting it removes all its pods', async (context) => {
  const images = process.env['IMAGES'] === 'host' ? 'host' : 'registry';
  const plane = await start(context, { nodes: 1, runtime: 'sandbox', images });
  const api = plane.client.resource(redises);
  await api.create(redises.object(name, { replicas: 2 }));
  await waitFor(plane, {
    ...cache,
    until: (one) => isConditionTrue(one?.status?.conditions, 'Ready'),
  });
  await api.delete(name);
  await waitFor(plane, { ...cache, until: (one) => one === undefined });
  assert.deepEqual((await plane.client.resource(pods).list()).items, []);
});
