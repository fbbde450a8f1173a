// A fake API server and an owner object, for the tests of the operator framework.
import type { KubernetesObject } from '../../api/meta/object.ts';
import { builtinResources } from '../../api/resources.ts';
import { volumeSnapshots } from '../../api/snapshot/snapshot-resources.ts';
import { ManualClock } from '../../base/manual-clock.ts';
import { seededRandom } from '../../base/random.ts';
import { createClient } from '../../client/create-client.ts';
import { createFakeApi } from '../../client/testing/fake-api.ts';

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
