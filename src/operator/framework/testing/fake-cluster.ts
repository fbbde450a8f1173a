// A fake API server and an owner object, for the tests of the operator framework.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { builtinResources } from '../../../core/api/resources.ts';
import { volumeSnapshots } from '../../../core/api/snapshot/snapshot-resources.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { seededRandom } from '../../../core/base/random.ts';
import { createClient } from '../../../core/client/create-client.ts';
import { createFakeApi } from '../../../core/client/testing/fake-api.ts';

export function fakeCluster() {
  const clock = new ManualClock();
  const resources = [...builtinResources, volumeSnapshots];
  const api = createFakeApi({ clock, random: seededRandom(1), resources });
  const creationTimestamp = new Date(clock.now()).toISOString();
  const owner: KubernetesObject = {
    apiVersion: 'example.com/v1',
    kind: 'Database',
    metadata: { namespace: 'shop', name: 'db', uid: 'owner', creationTimestamp },
  };
  const writes = () => api.requests.filter(({ method }) => method !== 'GET').length;
  return { api, clock, client: createClient(api.transport), owner, writes };
}
