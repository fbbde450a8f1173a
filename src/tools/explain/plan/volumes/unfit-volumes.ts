// Says why none of the existing PersistentVolumes fits a PVC that no provisioner serves.
import { NOTHING_TO_BIND } from '../../../../cluster/controllers/scheduler/plan/pod-volumes.ts';
import { matchesNodeSelector } from '../../../../core/api/core/node/node-affinity.ts';
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { formatSelector, matches, selectorFromObject } from '../../../../core/api/meta/labels.ts';
import { isTerminating, keyOf, nameOf } from '../../../../core/api/meta/object.ts';
import {
  classOf,
  findMatchingVolume,
  isReservedFor,
  volumeMismatchOf,
  volumeModeOf,
} from '../../../../core/api/storage/match-volume.ts';
import type { ClusterFacts } from '../facts.ts';
import { truncatedListText } from '../reason.ts';

export const classText = (object: PersistentVolume | PersistentVolumeClaim) =>
  classOf(object) || '""';

/** The Available volumes, and the Released ones of the PVC's class. */
export const unusedVolumes = (claim: PersistentVolumeClaim, { volumes = [] }: ClusterFacts) =>
  volumes.filter(
    (volume) =>
      volume.status?.phase === 'Available' ||
      (volume.status?.phase === 'Released' && classOf(volume) === classOf(claim)),
  );

/** Without permission to list volumes, only the scheduler's message about its only PVC shows it. */
export function lacksVolume(
  claim: PersistentVolumeClaim,
  { volumes, pods }: ClusterFacts,
): boolean {
  if (volumes) return !findMatchingVolume({ claim, volumes });
  return pods.some(
    (pod) =>
      claimNames(pod).join() === nameOf(claim) &&
      findCondition(pod.status?.conditions, 'PodScheduled')?.message?.includes(NOTHING_TO_BIND),
  );
}

/** `: disk-a has only 1Gi; disk-b has the class fast`. With `nodes`, one must access the volume. */
export function unfitVolumesText(
  claim: PersistentVolumeClaim,
  facts: ClusterFacts,
  nodes?: readonly Node[],
): string {
  if (!facts.volumes) return '';
  const unused = unusedVolumes(claim, facts);
  if (unused.length === 0) return ': no volume is available';
  const groups = new Map<string, string[]>();
  const isOfOtherClass = (volume: PersistentVolume) => Number(classOf(volume) !== classOf(claim));
  for (const volume of unused.toSorted((a, b) => isOfOtherClass(a) - isOfOtherClass(b))) {
    const cause = mismatchText(volume, claim) ?? placeText(volume, nodes, facts);
    if (cause) groups.set(cause, [...(groups.get(cause) ?? []), nameOf(volume)]);
  }
  const parts = [...groups].map(
    ([cause, names]) => `${names.length > 1 ? 'each of ' : ''}${truncatedListText(names)} ${cause}`,
  );
  return parts.length > 0 ? `: ${parts.join('; ')}` : '';
}

function mismatchText(volume: PersistentVolume, claim: PersistentVolumeClaim): string | undefined {
  const { claimRef, capacity, accessModes = [], volumeAttributesClassName } = volume.spec ?? {};
  if (isTerminating(volume)) return 'is being deleted';
  if (claimRef && !isReservedFor(volume, claim)) {
    const owner = keyOf({ metadata: { ...claimRef } });
    return volume.status?.phase === 'Released'
      ? `is Released, and may have the data of the deleted PVC ${owner}`
      : `is reserved for PVC ${owner}`;
  }
  switch (volumeMismatchOf(volume, claim)) {
    case 'size':
      return `has only ${capacity?.['storage']}`;
    case 'class':
      return `has the class ${classText(volume)}`;
    case 'mode':
      return `has volumeMode: ${volumeModeOf(volume)}`;
    case 'attributes':
      return `has the VolumeAttributesClass "${volumeAttributesClassName ?? ''}"`;
    case 'access':
      return `offers only ${accessModes.join(' and ')}`;
    case undefined: {
      const selector = selectorFromObject(claim.spec?.selector ?? {});
      if (matches(selector, volume.metadata.labels)) return undefined;
      return `does not match the selector ${formatSelector(selector)}`;
    }
  }
}

function placeText(
  volume: PersistentVolume,
  nodes: readonly Node[] | undefined,
  { nodes: all = [] }: ClusterFacts,
): string | undefined {
  const required = volume.spec?.nodeAffinity?.required;
  if (!required || !nodes || nodes.some((node) => matchesNodeSelector(required, node)))
    return undefined;
  const holders = all.filter((node) => matchesNodeSelector(required, node)).map(nameOf);
  if (holders.length > 0) return `is on ${truncatedListText(holders)}`;
  const values = required.nodeSelectorTerms
    .flatMap(({ matchExpressions = [], matchFields = [] }) => [...matchExpressions, ...matchFields])
    .flatMap((requirement) => requirement.values ?? []);
  return `has a nodeAffinity that matches no node (${truncatedListText(values)})`;
}

/** `a PersistentVolume of class fast with at least 1Gi and ReadWriteOnce`. */
export function wantedVolumeText(claim: PersistentVolumeClaim): string {
  const { resources, accessModes = [], selector } = claim.spec ?? {};
  const labels = selector ? formatSelector(selectorFromObject(selector)) : '';
  const needs = [
    `at least ${resources?.requests?.['storage']}`,
    ...accessModes,
    ...(volumeModeOf(claim) === 'Block' ? ['volumeMode: Block'] : []),
    ...(labels ? [`labels that match ${labels}`] : []),
  ];
  return `a PersistentVolume of class ${classText(claim)} with ${needs.join(' and ')}`;
}
