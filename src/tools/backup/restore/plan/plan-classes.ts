// Decides the storage class of each restored PVC and claim template before anything is created.
import type { PersistentVolumeClaim, StorageClass } from '../../../../core/api/generated/types.ts';
import { keyOf, nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { hasDriver } from '../../../../core/api/storage/has-driver.ts';
import { classOf } from '../../../../core/api/storage/match-volume.ts';
import { LOCAL_PROVISIONER } from '../../../../core/api/storage/volume-disk.ts';
import { namedVolumeOf, ownVolumeOf } from '../../objects/plan/own-volume.ts';
import { defaultAmong, type ClusterStorage } from './cluster-storage.ts';

export interface ClassNeeds {
  /** The PVCs that get data, with the classes that the user has chosen. */
  readonly claims: readonly PersistentVolumeClaim[];
  /** The StorageClasses that the restore would create. */
  readonly stored: readonly StorageClass[];
  /**
   * `chosen` has the classes that the user has named, and `trusted` those whose driver is not
   * checked.
   */
  readonly chosen: readonly string[];
  readonly trusted: readonly string[];
}

export interface ClassPlan {
  /** The classes whose driver is missing. They are not created. */
  readonly driverless: readonly StorageClass[];
  /** Maps each class that cannot be used to the default class that replaces it. */
  readonly fallbacks: ReadonlyMap<string, string>;
  /** The reasons to refuse the restore. It begins only if this list is empty. */
  readonly problems: readonly string[];
}

const named = (name: string) => (object: KubernetesObject) => nameOf(object) === name;

export function planClasses(needs: ClassNeeds, storage: ClusterStorage): ClassPlan {
  const { classes, volumes } = storage;
  const works = (storageClass: StorageClass) =>
    needs.trusted.includes(nameOf(storageClass)) || hasDriver(storageClass, storage);
  const added = needs.stored.filter((storageClass) => !classes.some(named(nameOf(storageClass))));
  const driverless = added.filter((storageClass) => !works(storageClass));
  const preset = defaultAmong(classes) ?? defaultAmong(added.filter(works));
  const fallback = preset && works(preset) ? preset : undefined;
  // Volumes that were written by hand need neither an object for their class nor a driver.
  const hasVolumes = (name: string) =>
    volumes.some(
      (volume) => classOf(volume) === name && /Available|Bound/.test(volume.status?.phase ?? ''),
    );
  const faultOf = (name: string) => {
    const found = [...classes, ...added].find(named(name));
    if (hasVolumes(name) || (found && works(found))) return undefined;
    const fault = found
      ? `needs the driver ${found.provisioner}, which is not installed`
      : 'does not exist';
    return `the storage class "${name}" ${fault}`;
  };
  const problemOf = (claim: PersistentVolumeClaim) => {
    const name = classOf(claim);
    if (!name || storage.claims.has(keyOf(claim)) || namedVolumeOf(claim)) return undefined;
    const fault = ownVolumeOf(claim, volumes) ? undefined : faultOf(name);
    if (!fault || needs.chosen.includes(name) || classes.some(named(name))) return fault;
    if (!fallback) return `${fault}, and the cluster has no default class that works`;
    // A ReadWriteMany or ReadOnlyMany PVC would stay Pending with the default class of most
    // clusters, which provides disks.
    const mode = claim.spec?.accessModes?.find((accessMode) => accessMode.endsWith('Many'));
    if (!mode || !driverless.some(named(name)) || fallback.provisioner === LOCAL_PROVISIONER)
      return undefined;
    return `${fault}, and the default class may not offer ${mode}`;
  };
  const problems = [...needs.chosen.map(faultOf), ...needs.claims.map(problemOf)];
  const lost = driverless.map(nameOf).filter((name) => !hasVolumes(name));
  return {
    driverless,
    fallbacks: new Map(fallback && lost.map((name) => [name, nameOf(fallback)])),
    problems: [...new Set(problems.filter((problem) => problem !== undefined))],
  };
}
