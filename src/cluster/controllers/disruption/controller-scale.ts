// Sums the desired replicas of the pods' controllers, which a PDB's percentages refer to (SS-967).
import type { Pod, Scale } from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { isNotFound } from '../../../core/api/meta/status-error.ts';
import {
  customResourceDefinitions,
  replicationControllers,
} from '../../../core/api/other-resources.ts';
import { resourcePath, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { deployments, replicaSets, statefulSets } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import type { InformerFactory, Lister } from '../../../core/client/informer.ts';
import { scaledResource } from '../../../core/workload/scaled-resource.ts';

type OwnerReference = NonNullable<ReturnType<typeof controllerOf>>;
type Scaled = KubernetesObject & { spec?: { replicas?: number | undefined } | undefined };

export interface PodsScale {
  readonly replicas: number;
  /** The names of pods without a controller, which add nothing to the scale. */
  readonly unmanaged: readonly string[];
}

export interface ScaleReader {
  readonly informers: readonly { synced(): Promise<void> }[];
  /** Throws if a pod's controller is missing. */
  read(pods: readonly Pod[]): Promise<PodsScale>;
}

/** The replicas, and the UID of the controller that specifies them. */
interface Found {
  readonly uid: string;
  readonly replicas: number;
}

/** Known controllers are read from informers, others by their scale subresource. */
export function createScaleReader(client: Client, factory: InformerFactory): ScaleReader {
  const sets = factory.informer(statefulSets);
  const replicas = factory.informer(replicaSets);
  const deployed = factory.informer(deployments);
  const replication = factory.informer(replicationControllers);
  const definitions = factory.informer(customResourceDefinitions);
  const listers: Readonly<Record<string, Lister<Scaled>>> = {
    'apps/StatefulSet': sets.lister,
    'apps/ReplicaSet': replicas.lister,
    'apps/Deployment': deployed.lister,
    '/ReplicationController': replication.lister,
  };

  const find = async (namespace: string, owner: OwnerReference): Promise<Found | undefined> => {
    const lister = listers[`${groupOf(owner)}/${owner.kind}`];
    if (lister === undefined) {
      const resource = scaledResource(owner, definitions.lister.list());
      return readScale(client, { resource, owner, namespace });
    }
    const object = lister.get({ namespace, name: owner.name });
    if (object === undefined || uidOf(object) !== owner.uid) return undefined;
    const above = controllerOf(object);
    // For a ReplicaSet of a Deployment, use the Deployment's replicas.
    if (owner.kind === 'ReplicaSet' && above?.kind === 'Deployment') return find(namespace, above);
    return { uid: owner.uid, replicas: object.spec?.replicas ?? 1 };
  };

  return {
    informers: [sets, replicas, deployed, replication, definitions],
    async read(pods) {
      const owners = new Map<string, { pod: Pod; owner: OwnerReference }>();
      const unmanaged: string[] = [];
      for (const pod of pods) {
        const owner = controllerOf(pod);
        if (owner === undefined) unmanaged.push(nameOf(pod));
        else if (!owners.has(owner.uid)) owners.set(owner.uid, { pod, owner });
      }
      const found = new Map<string, number>();
      for (const { pod, owner } of owners.values()) {
        const scale = await find(namespaceOf(pod), owner);
        if (scale === undefined) throw new Error(`found no controllers for pod "${nameOf(pod)}"`);
        found.set(scale.uid, scale.replicas);
      }
      return { replicas: [...found.values()].reduce((sum, count) => sum + count, 0), unmanaged };
    },
  };
}

function groupOf({ apiVersion }: OwnerReference): string {
  return apiVersion.includes('/') ? (apiVersion.split('/')[0] ?? '') : '';
}

async function readScale(
  { transport }: Client,
  {
    resource,
    owner,
    namespace,
  }: { resource: ResourceDefinition; owner: OwnerReference; namespace: string },
): Promise<Found | undefined> {
  const path = resourcePath(resource, { namespace, name: owner.name, subresource: 'scale' });
  try {
    const scale = (await transport.request({ method: 'GET', path })) as unknown as Scale;
    if (uidOf(scale) !== owner.uid) return undefined;
    return { uid: owner.uid, replicas: scale.spec?.replicas ?? 0 };
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error;
  }
}
