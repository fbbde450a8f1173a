// The known databases of a cluster, and where they keep their files.
import type { Pod } from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { applicationOf } from '../../lint/plan/application.ts';
import {
  directoriesOffPvc,
  serverIn,
  type Directory,
  type Server,
} from '../../lint/plan/database-files.ts';
import { labelOf } from '../../lint/plan/object-names.ts';
import { listOf, WORKLOAD_RESOURCES, type Inventory } from './inventory.ts';
import { isActive, type Volume } from './volume.ts';

export interface Store extends Server {
  readonly offPvc: readonly Directory[];
}

/** Files of a database in a directory of its node. */
export interface HostDirectory {
  readonly store: Store;
  readonly content: string;
  readonly hostPath: string;
  /** Undefined unless the pods may run on only one. */
  readonly node: string | undefined;
}

/** The objects of a cluster, as the rules of `lint` take them. */
export const manifestsOf = (inventory: Inventory, volumes: readonly Volume[]) =>
  [
    ...listOf(inventory, ...WORKLOAD_RESOURCES, 'poddisruptionbudgets.policy', 'configmaps'),
    ...listOf<Pod>(inventory, 'pods').filter((pod) => isActive(pod) && isUnowned(pod)),
    // The rules know the PVCs of a set from its templates.
    ...volumes.flatMap(({ claim, set }) => (set ? [] : claim)),
  ].map(asManifest);

const isUnowned = ({ metadata }: Pod) => !metadata.ownerReferences?.length;

/** Decoding these fields would take most of the time. */
function asManifest(object: KubernetesObject & { status?: unknown }): KubernetesObject {
  const { status: _status, ...rest } = object;
  const { managedFields: _managedFields, ...metadata } = object.metadata;
  return { ...rest, metadata };
}

export function storesIn(manifests: readonly KubernetesObject[]): Store[] {
  const application = applicationOf(manifests);
  return [...application.workloads.values()].flatMap((workload) => {
    const server = serverIn(workload, application);
    return server ? { ...server, offPvc: directoriesOffPvc(server) } : [];
  });
}

/** One for each hostPath volume. */
export function hostDirectoriesOf(store: Store): HostDirectory[] {
  const { pod } = store.workload;
  const node = pod.nodeName ?? pod.nodeSelector?.['kubernetes.io/hostname'];
  return (pod.volumes ?? []).flatMap(({ name, hostPath }) => {
    const { content } = store.offPvc.find(({ volume }) => volume === name) ?? {};
    return hostPath && content ? { store, content, hostPath: hostPath.path, node } : [];
  });
}

/** Returns the workload whose database has files on the PVC of an ephemeral volume. */
export function ephemeralStoreFinder(stores: readonly Store[]) {
  const byLabel = new Map(
    stores.map((one) => [`${one.workload.namespace}/${labelOf(one.workload.object)}`, one]),
  );
  return ({ claim, pods: [pod] }: Volume): KubernetesObject | undefined => {
    const store = pod && byLabel.get(`${namespaceOf(pod)}/${workloadLabelOf(pod)}`);
    const isOnClaim = ({ storage, volume }: Directory) =>
      storage === 'ephemeral' && nameOf(claim) === `${pod?.metadata.name}-${volume}`;
    return store?.offPvc.some(isOnClaim) ? store.workload.object : undefined;
  };
}

function workloadLabelOf(pod: Pod): string {
  const { kind, name } = controllerOf(pod) ?? { kind: 'Pod', name: nameOf(pod) };
  // A ReplicaSet has the name of its Deployment and a hash.
  return kind === 'ReplicaSet'
    ? `deployment/${name.replace(/-[^-]*$/, '')}`
    : `${kind.toLowerCase()}/${name}`;
}
