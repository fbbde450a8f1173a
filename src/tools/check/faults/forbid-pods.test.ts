import { expect, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { controllerReference } from '../../../core/api/meta/object.ts';
import { statusError } from '../../../core/api/meta/status-error.ts';
import { resourceQuotas } from '../../../core/api/other-resources.ts';
import { pods, statefulSets } from '../../../core/api/resources.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { seededRandom } from '../../../core/base/random.ts';
import { createClient } from '../../../core/client/create-client.ts';
import { createFakeApi } from '../../../core/client/testing/fake-api.ts';
import { forbidPods } from './forbid-pods.ts';

const namespace = 'checked';

/** Forbids pods for a set of which db-0 has stopped, and db-1 still runs. */
async function stoppedSet() {
  const resources = [pods, statefulSets, resourceQuotas] as never;
  const api = createFakeApi({ clock: systemClock, random: seededRandom(1), resources });
  const client = createClient(api.transport);
  const set = await client
    .resource(statefulSets)
    .create({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { namespace, name: 'db' } });
  const podOf = (name: string): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name, ownerReferences: [controllerReference(set)] },
  });
  const createPod = (name: string) => client.resource(pods).create(podOf(name));
  await createPod('db-1');
  const notes: string[] = [];
  const run = {
    client,
    note: (text: string) => notes.push(text),
    confirm: async () => {},
    async until(look: () => Promise<boolean>) {
      for (let looks = 0; looks < 10; looks++) if (await look()) return;
    },
  };
  const release = await forbidPods(run as never, namespace, [podOf('db-0')]);
  return { api, createPod, notes, release };
}

test('a controller that acts only when its set changes is woken until it has created a pod', async () => {
  const { api, createPod, release } = await stoppedSet();
  const versions = new Set<unknown>();
  api.beforeReply = async ({ method }) => {
    if (method !== 'PATCH') return;
    versions.add(api.list(statefulSets)[0]?.metadata.resourceVersion);
    // The first two attempts meet an API server that still knows the quota.
    if (versions.size === 3) await createPod('db-0');
  };
  await release();
  expect(api.list(pods).map(({ metadata }) => metadata.name)).toEqual(['db-0', 'db-1']);
  expect(versions.size).toBe(3);
});

test('pods are allowed again, with a note, if the controller may not be changed', async () => {
  const { api, notes, release } = await stoppedSet();
  api.beforeRequest = ({ method }) => {
    if (method === 'PATCH') throw statusError('Forbidden', 'no patches');
  };
  await release();
  expect(api.list(resourceQuotas)).toEqual([]);
  expect(notes).toEqual([expect.stringMatching(/may return minutes late.*no patches/)]);
});
