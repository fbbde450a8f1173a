// Fits the objects of a backup to the storage of this cluster, before anything is created.
import type { StorageClass } from '../../../../core/api/generated/types.ts';
import { groupKindOf, isClaim, isVolume } from '../../../../core/api/meta/group-kind.ts';
import { titleOf, keyOf, nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../../core/api/meta/status-error.ts';
import { csiDrivers, ingressClasses } from '../../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../../core/api/resource-definition.ts';
import {
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  storageClasses,
} from '../../../../core/api/resources.ts';
import { volumeSnapshotClasses } from '../../../../core/api/snapshot/snapshot-resources.ts';
import { isPinnedToMissingNode } from '../../../../core/api/storage/lost-volume.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import type { Client } from '../../../../core/client/client.ts';
import { readDriverNames } from '../../../../core/client/csi-drivers.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import { namedVolumeOf } from '../../objects/plan/own-volume.ts';
import type { SetName } from '../../objects/set-name.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import {
  defaultAmong,
  defaultClassAnnotationsOf,
  type ClusterStorage,
} from '../plan/cluster-storage.ts';
import { planClasses } from '../plan/plan-classes.ts';
import { parseClassMapping, withMappedClasses, type ClassMapping } from './class-mapping.ts';

interface Fitting extends Pick<OperationContext, 'warn'> {
  readonly storageClass?: string | readonly string[] | undefined;
  readonly set: SetName | undefined;
}

const isOf =
  ({ group, kind }: ResourceDefinition) =>
  (object: KubernetesObject) =>
    groupKindOf(object) === `${group}/${kind}`;

/** Lists all objects of a kind. Returns undefined if the user may not read them. */
const visible = async <T extends KubernetesObject>(client: Client, kind: ResourceDefinition<T>) =>
  (await listAll(client.resource(kind), {}).catch(ignoring(isNotFoundOrForbidden)))?.items;

/**
 * Adapts the backup's objects to this cluster's storage. Throws OrdinalError `ORD_RESTORE` if a PVC
 * could never get a volume.
 */
export async function adaptToClusterStorage(
  client: Client,
  backup: ReadBackup,
  { storageClass, set, warn }: Fitting,
): Promise<ReadBackup> {
  const mapping = parseClassMapping(storageClass);
  const own = set ? subjectObjects(backup.objects, set) : backup.objects;
  for (const [old, name] of mapping) {
    if (old && own.every((object) => withMappedClasses(object, new Map([[old, name]])) === object))
      warn(
        `--storage-class ${old}=${name} has no effect, because nothing that is restored has the class "${old}"`,
      );
  }
  const { unusable, fallbacks } = await checkClasses(client, { backup, own, mapping }, warn);
  const demoted = await secondDefaults(
    client,
    own.filter((object) => !unusable.has(object)),
  );
  const fit = (object: KubernetesObject) => {
    if (demoted.includes(object)) {
      warn(`${titleOf(object)} does not become the default, because the cluster has another one`);
      return withoutDefaultMark(object);
    }
    const chosen = withMappedClasses(object, mapping);
    // A PVC that names its volume keeps its class here. It gets the default class later, and only
    // if that volume is unavailable.
    const fitted =
      isClaim(chosen) && namedVolumeOf(chosen) ? chosen : withMappedClasses(chosen, fallbacks);
    if (fitted !== object && !isClaim(object))
      warn(
        `if ${titleOf(object)} is created, its claim templates get the new storage class`,
        `change your manifests too`,
      );
    return fitted;
  };
  const changed = new Map(own.map((object) => [object, fit(object)]));
  const objects = backup.objects.filter((object) => !unusable.has(object));
  return { ...backup, objects: objects.map((object) => changed.get(object) ?? object) };
}

async function checkClasses(
  client: Client,
  {
    backup,
    own,
    mapping,
  }: { backup: ReadBackup; own: readonly KubernetesObject[]; mapping: ClassMapping },
  warn: OperationContext['warn'],
): Promise<{ unusable: ReadonlySet<KubernetesObject>; fallbacks: ClassMapping }> {
  const storage = await readStorage(client);
  if (!storage) return { unusable: new Set(), fallbacks: new Map() };
  const withData = new Set(backup.volumes.map(({ namespace, claim }) => `${namespace}/${claim}`));
  // The PVCs are not checked if the user cannot list PersistentVolumes, because an administrator
  // may have prepared volumes for them.
  const claims = storage.seesVolumes ? own.filter((object) => withData.has(keyOf(object))) : [];
  const needs = {
    claims: claims.map((object) => withMappedClasses(object, mapping)).filter(isClaim),
    stored: own.filter(isOf(storageClasses)) as StorageClass[],
    chosen: [...mapping.values()],
    trusted: [...mapping.values()].filter((name) => mapping.get(name) === name),
  };
  const { driverless, fallbacks, problems } = planClasses(needs, storage);
  if (problems.length > 0) {
    const action = `choose from ${quotedCommand('kubectl', 'get', 'storageclasses')} with --storage-class OLD=NEW, or install the driver; if it is installed, OLD=OLD skips that check`;
    throw new OrdinalError('ORD_RESTORE', problems.join('; '), { action });
  }
  for (const storageClass of driverless) {
    const other =
      mapping.get(nameOf(storageClass)) ??
      mapping.get(undefined) ??
      fallbacks.get(nameOf(storageClass));
    warn(
      `${titleOf(storageClass)} is not created, because its driver ${storageClass.provisioner} is not installed${other ? `; its PVCs get the class "${other}"` : ''}`,
    );
  }
  // The CSIDriver object of a missing driver is not restored, or the next run would consider the
  // driver installed.
  const registrations = own
    .filter(isOf(csiDrivers))
    .filter((object) => driverless.some(({ provisioner }) => provisioner === nameOf(object)));
  for (const object of registrations)
    warn(`${titleOf(object)} is not created; installing the driver creates it`);
  const local = own.filter(isVolume).filter(({ spec }) => spec?.nodeAffinity);
  const machines = (local.length > 0 && (await visible(client, nodes))) || [];
  const stranded = local.filter((volume) => isPinnedToMissingNode(volume, machines));
  for (const volume of stranded)
    warn(`${titleOf(volume)} is not created, because no node here can reach it`);
  return { unusable: new Set([...driverless, ...registrations, ...stranded]), fallbacks };
}

async function readStorage(
  client: Client,
): Promise<(ClusterStorage & { seesVolumes: boolean }) | undefined> {
  const classes = await visible(client, storageClasses);
  if (!classes) return undefined;
  const volumes = await visible(client, persistentVolumes);
  const drivers = await readDriverNames(client);
  const claims = (await visible(client, persistentVolumeClaims)) ?? [];
  return {
    classes,
    volumes: volumes ?? [],
    seesVolumes: !!volumes,
    drivers,
    claims: new Set(claims.map(keyOf)),
  };
}

/**
 * Returns the classes of the backup that would become a second default class. VolumeSnapshotClasses
 * have one default for each driver.
 */
async function secondDefaults(client: Client, objects: readonly KubernetesObject[]) {
  const driverOf = (object: KubernetesObject) => (object as { driver?: string }).driver;
  const second: KubernetesObject[] = [];
  for (const kind of [
    storageClasses,
    volumeSnapshotClasses,
    ingressClasses,
  ] as ResourceDefinition[]) {
    const stored = objects
      .filter(isOf(kind))
      .filter((object) => defaultClassAnnotationsOf(object).length > 0);
    const live = (stored.length > 0 && (await visible(client, kind))) || [];
    for (const object of stored) {
      const isRival = (other: KubernetesObject) => driverOf(other) === driverOf(object);
      const first = defaultAmong(live.filter(isRival)) ?? defaultAmong(stored.filter(isRival));
      if (nameOf(first ?? object) !== nameOf(object)) second.push(object);
    }
  }
  return second;
}

function withoutDefaultMark(object: KubernetesObject): KubernetesObject {
  const annotations = { ...object.metadata.annotations };
  for (const key of defaultClassAnnotationsOf(object)) annotations[key] = 'false';
  return { ...object, metadata: { ...object.metadata, annotations } };
}
