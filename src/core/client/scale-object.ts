// Sets the number of replicas of any kind that has the subresource `scale`.
import type { KubernetesObject } from '../api/meta/object.ts';
import type { ResourceClient } from './client.ts';

export async function scaleObject<T extends KubernetesObject>(
  api: ResourceClient<T>,
  name: { namespace: string; name: string },
  replicas: number,
): Promise<void> {
  await api.patch(
    { ...name, subresource: 'scale' },
    { type: 'merge', body: { spec: { replicas } } },
  );
}
