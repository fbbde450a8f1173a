// Finds the PVCs that `helm uninstall` deletes.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { deletesClaimsWithIt } from '../../../owners/plan/deleters.ts';
import { helmKeepsOnUninstall } from '../../../owners/plan/deployers.ts';
import { isRetained, volumeOf } from '../../../owners/plan/storage.ts';
import { isHook, objectsOfKind, type Application } from '../application.ts';
import type { Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { identityOf } from '../object-names.ts';

export const pvcDeletedOnUninstall: Rule = (change) => {
  if (change.renders.release === undefined) return [];
  const isKept = (object: KubernetesObject) =>
    [object, change.live.get(identityOf(object))].some(
      (candidate) => candidate && helmKeepsOnUninstall(candidate),
    );
  const claims = unretainedClaimsOf(change.after)
    .filter((claim) => !isKept(claim) && !isHook(claim))
    .map((object): Problem => ({
      severity: 'warning',
      object,
      message: '`helm uninstall` deletes this PVC, and with most storage classes also its data.',
      steps: [{ how: 'Give it the annotation helm.sh/resource-policy: keep through the chart.' }],
    }));
  const sets = [...change.after.workloads.values()]
    .filter(({ deletesClaims, disks }) => deletesClaims && disks.some(({ template }) => template))
    .filter(({ object }) => !isKept(object))
    .map(({ object }): Problem => ({
      severity: 'warning',
      object,
      message: '`helm uninstall` deletes this set, and its retention policy then deletes its PVCs.',
      steps: [{ how: 'Set persistentVolumeClaimRetentionPolicy.whenDeleted to Retain.' }],
    }));
  const databases = owningDatabasesOf(change.after)
    .filter((object) => !isKept(object) && !isHook(object))
    .map((object): Problem => ({
      severity: 'warning',
      object,
      message: '`helm uninstall` deletes this database, and its operator then deletes its PVCs.',
      steps: [{ how: 'Give it the annotation helm.sh/resource-policy: keep through the chart.' }],
    }));
  return [...claims, ...sets, ...databases];
};

/** The PVCs whose data no PersistentVolume of the manifests keeps. */
export function unretainedClaimsOf(application: Application): KubernetesObject[] {
  const volumes = objectsOfKind(application, 'PersistentVolume');
  return objectsOfKind(application, 'PersistentVolumeClaim').filter(
    (claim) => !isRetained(volumeOf(claim, volumes)),
  );
}

/** The custom resources with which an operator deletes its PVCs. */
export const owningDatabasesOf = ({ objects }: Application) =>
  [...objects.values()].filter(deletesClaimsWithIt);
