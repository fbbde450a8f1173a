// Finds the objects in which addons describe the nodes, pods and disks of a cluster. In another
// cluster, such objects would launch machines, lock nodes out, or describe disks that do not exist.
// Pure.
import { groupKindOf, apiGroupOf, isClaim } from '../../../../core/api/meta/group-kind.ts';
import { keyOf, uidOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';

/**
 * The machine-specific kinds, by API group. They are listed because their objects do not always
 * have a Node as their owner.
 */
const MACHINE_KINDS = new Map([
  ['karpenter.sh', /^(NodeClaim|Machine)$/],
  ['machine.openshift.io', /^Machine$/],
  ['cilium.io', /^Cilium(Node|Endpoint|EndpointSlice|Identity)$/],
  ['crd.projectcalico.org', /^(BlockAffinity|IPAMBlock|IPAMHandle)$/],
  ['k3s.cattle.io', /^ETCDSnapshotFile$/],
  ['longhorn.io', /^(Node|Volume|VolumeAttachment|Engine|Replica|Snapshot|Orphan|\w+Manager)$/],
  ['local.openebs.io', /^LVM(Node|Volume|Snapshot)$/],
  ['zfs.openebs.io', /^ZFS(Node|Volume|Snapshot)$/],
]);
const MACHINE_SECRETS = /^kube-system\/(.+\.node-password\.(k3s|rke2)|(k3s|rke2)-serving)$/;

/**
 * Returns the machine-specific objects and the objects that they own. PVCs are never included, and
 * neither are the dependents of a pod that is itself restored.
 */
export function machineSpecificObjects(
  objects: readonly KubernetesObject[],
): Set<KubernetesObject> {
  const stored = new Set(objects.map(uidOf));
  const ofMachines = new Set<string>();
  const isOfMachine = (object: KubernetesObject) => {
    if (isClaim(object)) return false;
    if (MACHINE_KINDS.get(apiGroupOf(object))?.test(object.kind)) return true;
    if (groupKindOf(object) === '/Secret' && MACHINE_SECRETS.test(keyOf(object))) return true;
    const { ownerReferences: owners = [] } = object.metadata;
    return (
      owners.length > 0 &&
      owners.every(
        (reference) =>
          ofMachines.has(reference.uid) ||
          (/^\/(Node|Pod)$/.test(groupKindOf(reference)) && !stored.has(reference.uid)),
      )
    );
  };
  for (;;) {
    const found = objects.filter(isOfMachine);
    if (found.every((object) => ofMachines.has(uidOf(object)))) return new Set(found);
    for (const object of found) ofMachines.add(uidOf(object));
  }
}
