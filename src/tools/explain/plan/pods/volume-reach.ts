// The remedy for a pod whose volume is not on any node that it could otherwise run on.
import { matchesNodeSelector } from '../../../../core/api/core/node/node-affinity.ts';
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Node, Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { isTiedToNodes } from '../../../../core/api/storage/lost-volume.ts';
import { classOf } from '../../../../core/api/storage/match-volume.ts';
import { findNamed, type ClusterFacts } from '../facts.ts';
import { truncatedListText } from '../reason.ts';

const isReady = ({ status }: Node) => findCondition(status?.conditions, 'Ready')?.status === 'True';

/** The pod's volumes that only some nodes can access, each with those nodes. */
function pinnedVolumes(pod: Pod, { nodes = [], claims, volumes }: ClusterFacts) {
  return claimNames(pod).flatMap((name) => {
    const volume = findNamed(volumes, findNamed(claims, name)?.spec?.volumeName ?? '');
    const required = volume?.spec?.nodeAffinity?.required;
    if (!volume || !required) return [];
    return { volume, holders: nodes.filter((node) => matchesNodeSelector(required, node)) };
  });
}

export function accessesVolumesOf(pod: Pod, facts: ClusterFacts): (node: Node) => boolean {
  const pinned = pinnedVolumes(pod, facts);
  return (node) =>
    pinned.every(({ holders }) => holders.some((holder) => nameOf(holder) === nameOf(node)));
}

export function unreachableVolumeRemedy(pod: Pod, facts: ClusterFacts): string {
  const { nodes = [], storageClasses } = facts;
  const pinned = pinnedVolumes(pod, facts);
  const down = pinned.find(({ holders }) => holders.length > 0 && !holders.some(isReady));
  if (down) {
    const remedy = `make ${namesOf(down.holders)} ready, where the volume is`;
    // A zonal disk outlives the nodes of its zone.
    return isTiedToNodes(down.volume)
      ? `${remedy}; if that node is permanently gone, delete the Node, and then restore or replace the member`
      : `${remedy}, or add a node in its zone`;
  }
  const usable = nodes.filter(isReady).filter(accessesVolumesOf(pod, facts));
  const remedy =
    pinned.length > 0 && usable.length > 0
      ? `let the pod run on ${namesOf(usable)}, where its volume is`
      : 'provide a node that can access all its volumes';
  const early = pinned
    .flatMap(({ volume }) => findNamed(storageClasses, classOf(volume)) ?? [])
    .find(({ volumeBindingMode }) => volumeBindingMode !== 'WaitForFirstConsumer');
  if (!early) return remedy;
  return (
    `${remedy}. StorageClass ${nameOf(early)} has volumeBindingMode: Immediate, which places a ` +
    'volume without regard to its pod, so use a class with WaitForFirstConsumer. That helps only ' +
    'new PVCs: recreate this one only if it has no data that you need'
  );
}

const namesOf = (nodes: readonly Node[]) => truncatedListText(nodes.map(nameOf));
