// Which volumes of a pod must be flushed before their snapshots, and how. Pure.
import { containerStatusOf } from '../../../../core/api/core/pod/container-status.ts';
import { containersOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { isBlock } from '../../../../core/api/storage/volume-disk.ts';
import type { PodVolumes } from '../../../stops/reader-beside.ts';
import type { PodHook } from '../hooks/plan-hooks.ts';

/** Captures the arguments of a command that freezes a file system, which also flushes it. */
const FREEZE = /\b(?:fsfreeze|xfs_freeze)\b([^;&|\n]*)/g;

interface Writes {
  readonly hook: PodHook | undefined;
  /** A server has saved for this backup, and has not flushed all of that. */
  readonly hasSaved: boolean;
}

export function claimsToFlush(
  { pod, claims }: Pick<PodVolumes, 'pod' | 'claims'>,
  { hook, hasSaved }: Writes,
): readonly PersistentVolumeClaim[] {
  const freezes = [...(hook?.command.join(' ') ?? '').matchAll(FREEZE)];
  if (freezes.length === 0) return hook || hasSaved ? claims : [];
  const frozen = freezes.flatMap(([, words = '']) => words.split(/[\s'"]+/)).map(withoutSlash);
  const isNamed = (claim: PersistentVolumeClaim) =>
    placesOf(claim, pod).some(
      ({ container, path }) => container === hook?.container && frozen.includes(withoutSlash(path)),
    );
  // A script may also take the paths from variables.
  return claims.some(isNamed) ? claims.filter((claim) => !isNamed(claim)) : [];
}

const withoutSlash = (path: string) => path.replace(/\/$/, '');

/** Where the running containers of the pod have the PVC. */
export function placesOf(claim: PersistentVolumeClaim, pod: Pod) {
  const isOfClaim = ({ name }: { name: string }) =>
    pod.spec?.volumes?.some(
      (volume) => volume.name === name && volume.persistentVolumeClaim?.claimName === nameOf(claim),
    );
  return containersOf(pod.spec ?? { containers: [] })
    .filter((container) => containerStatusOf(pod, container)?.state?.running)
    .flatMap(({ name, volumeMounts = [], volumeDevices = [] }) =>
      [
        ...volumeMounts.filter(isOfClaim).map(({ mountPath }) => mountPath),
        ...volumeDevices.filter(isOfClaim).map(({ devicePath }) => devicePath),
      ].map((path) => ({ container: name, path })),
    );
}

/** It needs no shell. A raw volume has no file system, so its device is flushed. */
export const flushCommand = (claim: PersistentVolumeClaim, path: string) =>
  isBlock(claim) ? ['sync', path] : ['sync', '-f', path];
