// `apply` on an API server that fails some requests, or whose objects others change meanwhile.
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { StatefulSet } from '../../src/core/api/generated/types.ts';
import { statusError, type StatusReason } from '../../src/core/api/meta/status-error.ts';
import { statefulSets } from '../../src/core/api/resources.ts';
import { systemClock, type Clock } from '../../src/core/base/clock.ts';
import { createClient } from '../../src/core/client/create-client.ts';
import type { OpenCluster } from '../../src/core/client/open-cluster.ts';
import type { TransportRequest } from '../../src/core/client/transport.ts';
import { startControlPlane, type ControlPlane } from '../../src/testing.ts';
import { applyObjects } from '../../src/tools/apply/apply-objects.ts';
import { awaitRollouts } from '../../src/tools/apply/await-rollouts.ts';
import { reviewApply } from '../../src/tools/apply/review.ts';
import { writeStep } from '../../src/tools/explain/written.ts';

let plane: ControlPlane;
const clock: Clock = {
  now: () => systemClock.now(),
  schedule: (_, run) => systemClock.schedule(1, run),
};

function clusterWith(before: (request: TransportRequest) => unknown = () => {}): OpenCluster {
  const { transport } = plane.client;
  const request = async (transportRequest: TransportRequest) => {
    await before(transportRequest);
    return await transport.request(transportRequest);
  };
  return {
    client: createClient({ ...transport, request }),
    connection: { server: '' },
    namespace: 'default',
  };
}

function failing(ending: string, reason: StatusReason, times = Infinity) {
  let left = times;
  return clusterWith(({ path }) => {
    if (path.endsWith(ending) && left-- > 0) throw statusError(reason, 'not now');
  });
}

const set = (name: string, image: string): StatefulSet => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name },
  spec: {
    replicas: 0,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: {
        containers: [{ name: 'c', image }],
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
      },
    },
  },
});

const apply = (cluster: OpenCluster, manifest: StatefulSet) =>
  applyObjects(cluster, [manifest], { onApplied() {}, onWarning() {}, placeOf: () => '' });

beforeAll(async () => {
  plane = await startControlPlane();
  await apply(clusterWith(), set('db', 'one'));
});
afterAll(() => plane.stop());

const MANIFESTS = {
  changed: set('db', 'two'),
  unchanged: set('db', 'one'),
  new: set('other', 'one'),
};

test.each([
  ['changed', 'claims', 'InternalError', 2, 0],
  ['changed', 'claims', 'ServiceUnavailable', Infinity, 1],
  ['changed', 'claims', 'Forbidden', Infinity, 1],
  ['changed', 'pods', 'Forbidden', Infinity, 1],
  ['unchanged', 'claims', 'Forbidden', Infinity, 0],
  ['new', 'pods', 'Forbidden', Infinity, 0],
] as const)(
  'for a %s set whose %s fail with %s %d times, %i checks are unfinished',
  async (...row) => {
    const [state, ending, reason, times, length] = row;
    const { concerns } = await reviewApply(failing(ending, reason, times), [MANIFESTS[state]], {
      clock,
    });
    expect(concerns.filter(({ rule }) => rule === 'unchecked')).toHaveLength(length);
  },
);

test('a container that somebody adds between the read and the patch is kept', async () => {
  await apply(clusterWith(), set('raced', 'one'));
  const api = plane.client.resource(statefulSets);
  const name = { namespace: 'default', name: 'raced' };
  const body = {
    spec: { template: { spec: { containers: [{ name: 'proxy', image: 'proxy' }] } } },
  };
  const raced = clusterWith(
    ({ method }) => method === 'PATCH' && api.patch(name, { type: 'strategic', body }),
  );
  await apply(raced, set('raced', 'two'));
  expect((await api.get(name)).spec?.template.spec?.containers.map(({ image }) => image)).toEqual([
    'proxy',
    'two',
  ]);
});

test('the wait for a rollout outlasts an unavailable API server', async () => {
  const applied = await apply(clusterWith(), set('awaited', 'one'));
  const { client } = failing('', 'ServiceUnavailable', 20);
  const { signal } = new AbortController();
  const waiting = { client, clock, signal, timeoutMs: 60_000, writeStep, onCause() {} };
  expect(await awaitRollouts(applied, waiting)).toMatchObject([{ is: 'complete' }]);
});
