// Reads what shows whether the database of a pod is outside its PVC. No command needs a permission
// for that: what the user may not read makes the answer a guess.
import { podReferences } from '../../core/api/core/pod/pod-references.ts';
import type { Node, Pod } from '../../core/api/generated/types.ts';
import { controllerOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { configMaps, nodes, replicaSets, secrets, statefulSets } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';
import { acceptsDataOutside, dataLostWithPod } from '../catalog/plan/data/data-outside.ts';
import { serversIn, serversOfPod } from '../catalog/plan/data/servers.ts';
import { podWorkloadOf } from '../catalog/plan/data/workload.ts';
import type { PodWithDataOutside } from './plan/finding-states.ts';

/** A ReplicaSet has the annotations of its Deployment. */
const OWNERS: readonly ResourceDefinition[] = [statefulSets, ordinalSets, replicaSets];

/** Reads each object once, and collects them in `objects`. */
function readerOf(client: Client) {
  const objects = new Map<string, KubernetesObject>();
  const asked = new Set<string>();
  const read = async (resource: ResourceDefinition, namespace: string, name = '') => {
    const key = `${resource.kind}/${namespace}/${name}`;
    if (asked.has(key) || name === '') return objects.get(key);
    asked.add(key);
    const api = client.resource(resource);
    const object = await api.get({ namespace, name }).catch(ignoring(isNotFoundOrForbidden));
    if (object) objects.set(key, object);
    return object;
  };
  const readSettings = async (pod: Pod) => {
    const containers = serversOfPod(pod.spec ?? {}).map(({ container }) => container);
    const mounted = containers.flatMap(({ volumeMounts = [] }) =>
      volumeMounts.map(({ name }) => name),
    );
    const volumes = pod.spec?.volumes?.filter(({ name }) => mounted.includes(name));
    const used = podReferences({ ...pod, spec: { containers, volumes } });
    for (const name of used.configMaps) await read(configMaps, namespaceOf(pod), name);
    for (const name of used.secrets) await read(secrets, namespaceOf(pod), name);
    return objects;
  };
  return { objects, read, readSettings };
}

/**
 * Returns an entry for each such server. The pods' own specs count, because a template may already
 * have been corrected. Pods without any PVC count only `withoutPvcs`.
 */
export async function readDataOutside(
  client: Client,
  pods: readonly Pod[],
  { withoutPvcs = false } = {},
): Promise<PodWithDataOutside[]> {
  const { objects, read, readSettings } = readerOf(client);
  const found: PodWithDataOutside[] = [];
  for (const pod of pods) {
    const workload = podWorkloadOf(pod);
    const servers =
      withoutPvcs || workload.disks.length > 0 ? serversIn(workload, { objects }) : [];
    if (servers.length === 0) continue;
    const namespace = namespaceOf(pod);
    await readSettings(pod);
    for (const server of servers.filter((candidate) => dataLostWithPod(candidate))) {
      const node: Node | undefined = await read(nodes, '', pod.spec?.nodeName);
      const outside = dataLostWithPod(server, node?.status?.nodeInfo?.containerRuntimeVersion)!;
      const reference = controllerOf(pod);
      const resource = OWNERS.find(({ kind }) => kind === reference?.kind);
      const owner = resource && (await read(resource, namespace, reference?.name));
      found.push({ pod, outside, isAccepted: acceptsDataOutside(owner ?? pod) });
    }
  }
  return found;
}
