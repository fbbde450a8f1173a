// Decides the storage class of each restored PVC and claim template before anything is created.
import type { PersistentVolumeClaim, StorageClass } from '../../../../core/api/generated/types.ts';
import { keyOf, nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { classOf } from '../../../../core/api/storage/match-volume.ts';
import { LOCAL_PROVISIONER } from '../../../../core/api/storage/volume-disk.ts';
import { defaultAmong, hasDriver, type ClusterStorage } from './cluster-storage.ts';
import { namedVolumeOf, ownVolumeOf } from './own-volume.ts';

export interface ClassNeeds {
  /** The PVCs that get data, with the classes that the user has chosen. */
  readonly claims: readonly PersistentVolumeClaim[];
  /** The StorageClasses that the restore would create. */
  readonly stored: readonly StorageClass[];
  /** The classes that the user has named, and those of them whose driver is not to be checked. */
  readonly chosen: readonly string[];
  readonly trusted: readonly string[];
}

export interface ClassPlan {
  /** The classes whose driver is missing. They are not created. */
  readonly driverless: readonly StorageClass[];
  /** The classes in whose place the default one is used. */
  readonly fallbacks: ReadonlyMap<string, string>;
  /** If there is one, the restore does not begin. */
  readonly problems: readonly string[];
}

const named = (name: string) => (object: KubernetesObject) => nameOf(object) === name;

export function planClasses(needs: ClassNeeds, storage: ClusterStorage): ClassPlan {
  const { classes, volumes } = storage;
  const works = (one: StorageClass) =>
    needs.trusted.includes(nameOf(one)) || hasDriver(one, storage);
  const added = needs.stored.filter((one) => !classes.some(named(nameOf(one))));
  const driverless = added.filter((one) => !works(one));
  const preset = defaultAmong(classes) ?? defaultAmong(added.filter(works));
  const fallback = preset && works(preset) ? preset : undefined;
  // Volumes that were written by hand need neither an object for their class nor a driver.
  const hasVolumes = (name: string) =>
    volumes.some((one) => classOf(one) === name && /Available|Bound/.test(one.status?.phase ?? ''));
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
    // The default class of most clusters is a disk, on which such a PVC would stay Pending.
    const mode = claim.spec?.accessModes?.find((one) => one.endsWith('Many'));
    if (!mode || !driverless.some(named(name)) || fallback.provisioner === LOCAL_PROVISIONER)
      return undefined;
    return `${fault}, and the default class may not offer ${mode}`;
  };
  const problems = [...needs.chosen.map(faultOf), ...needs.claims.map(problemOf)];
  const lost = driverless.map(nameOf).filter((name) => !hasVolumes(name));
  return {
    driverless,
    fallbacks: new Map(fallback && lost.map((name) => [name, nameOf(fallback)])),
    problems: [...new Set(problems.filter((one) => one !== undefined))],
  };
}
