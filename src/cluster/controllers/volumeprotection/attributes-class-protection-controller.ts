// Keeps a VolumeAttributesClass from being deleted while a PV or PVC refers to it.
import type { PersistentVolume, PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { volumeAttributesClasses } from '../../../core/api/other-resources.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../../core/api/resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createProtectionController, watchReferencingObjects } from './protection-controller.ts';

const BY_CLASS = 'attributes-class';

const named = (names: readonly (string | undefined)[]) =>
  names.filter((name) => name !== undefined && name !== '') as string[];

const classOfVolume = ({ spec }: PersistentVolume) => named([spec?.volumeAttributesClassName]);

const classesOfClaim = ({ spec, status }: PersistentVolumeClaim) =>
  named([
    spec?.volumeAttributesClassName,
    status?.currentVolumeAttributesClassName,
    status?.modifyVolumeStatus?.targetVolumeAttributesClassName,
  ]);

export function createAttributesClassProtectionController(context: ControllerContext): Runnable {
  const claims = context.informers.informer(persistentVolumeClaims);
  const volumes = context.informers.informer(persistentVolumes);
  claims.addIndex(BY_CLASS, classesOfClaim);
  volumes.addIndex(BY_CLASS, classOfVolume);
  return createProtectionController(context, {
    name: 'volumeattributesclass-protection',
    resource: volumeAttributesClasses,
    finalizer: 'kubernetes.io/vac-protection',
    isInUse: (own) =>
      [claims, volumes].some(({ lister }) => lister.byIndex(BY_CLASS, nameOf(own)).length > 0),
    users: [
      watchReferencingObjects(claims, classesOfClaim),
      watchReferencingObjects(volumes, classOfVolume),
    ],
  });
}
