// Checks that a node has a pod's CSI drivers, and stays within their volume limits.
import { namespaceOf } from '../../../../core/api/meta/object.ts';
import { uniqueVolumeName } from '../../../../core/api/storage/csi-volume.ts';
import { classOf } from '../../../../core/api/storage/match-volume.ts';
import type { SchedulerNodeInfo } from './node-facts.ts';
import type { NodeCheck } from './pod-affinity.ts';
import type { SchedulerPodInfo } from './pod-facts.ts';
import type { VolumeView } from './pod-volumes.ts';

const TOO_MANY = 'node(s) exceed max volume count';

/**
 * The volume names for each CSI driver. A volume that is not provisioned yet is listed under the
 * name of its PVC.
 */
type Volumes = ReadonlyMap<string, ReadonlySet<string>>;

/** Rejects nodes on which the pod would exceed a CSI driver's volume limit. */
export function volumeLimitCheck(facts: SchedulerPodInfo, view: VolumeView): NodeCheck {
  const wanted = volumesOf([facts], view);
  if (wanted.size === 0) return () => undefined;
  return ({ name, pods }) => {
    const limits = view.drivers(name);
    const isLimited = [...wanted.keys()].some(
      (driver) => (limits.get(driver) ?? Infinity) < Infinity,
    );
    if (!isLimited) return undefined;
    const present = volumesOf([...pods.values(), facts], view);
    const isFull = [...wanted.keys()].some(
      (driver) => (present.get(driver)?.size ?? 0) > (limits.get(driver) ?? Infinity),
    );
    return isFull ? TOO_MANY : undefined;
  };
}

/**
 * Keeps the candidate nodes that have the pod's CSI drivers, because on other nodes the pod or its
 * new volume would wait forever. A driver that no candidate has is ignored, because it may still be
 * installed.
 */
export function nodesWithDrivers<C extends { readonly node: SchedulerNodeInfo }>(
  candidates: readonly C[],
  facts: SchedulerPodInfo,
  view: VolumeView,
): readonly C[] {
  if (candidates.length < 2) return candidates;
  const inline = (facts.pod.spec?.volumes ?? []).flatMap(({ csi }) => (csi ? [csi.driver] : []));
  let left = candidates;
  for (const driver of new Set([...volumesOf([facts], view).keys(), ...inline])) {
    const having = left.filter(({ node }) => view.drivers(node.name).has(driver));
    if (having.length > 0) left = having;
  }
  return left;
}

function volumesOf(pods: readonly SchedulerPodInfo[], view: VolumeView): Volumes {
  const found = new Map<string, Set<string>>();
  const add = (driver: string, name: string) =>
    found.set(driver, (found.get(driver) ?? new Set()).add(name));
  for (const { pod, claims } of pods) {
    for (const name of claims) {
      const key = `${namespaceOf(pod)}/${name}`;
      const claim = view.claim(key);
      const csi = view.volume(claim?.spec?.volumeName ?? '')?.spec?.csi;
      const provisioner = claim && view.storageClass(classOf(claim))?.provisioner;
      if (csi) add(csi.driver, uniqueVolumeName(csi));
      else if (provisioner && !claim.spec?.volumeName) add(provisioner, key);
    }
  }
  return found;
}
