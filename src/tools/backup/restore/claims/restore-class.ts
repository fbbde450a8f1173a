// Chooses the storage classes of restored PVCs and claim templates, so that they get volumes here.
import type {
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import { matches, selectorFromObject } from '../../../../core/api/meta/labels.ts';
import {
  isControlledBy,
  keyOf,
  nameOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../../../../core/api/meta/status-error.ts';
import { persistentVolumes, storageClasses } from '../../../../core/api/resources.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import type { Work } from '../../../../core/volume-copy/work.ts';
import type { ReadBackup } from '../../format/read-backup.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import type { SetName } from '../../objects/set-name.ts';
import { groupKindOf, isClaim, titleOf } from '../../objects/stored-objects.ts';
import type { Wanted } from '../objects/restore-selection.ts';
import { isSet } from '../../objects/set-objects.ts';

type ClaimSpec = NonNullable<PersistentVolumeClaim['spec']>;

const NO_PROVISIONER = 'kubernetes.io/no-provisioner';

/**
 * The spec stays as it is if its class provisions volumes, or if a matching PersistentVolume is
 * available. Otherwise the PVC gets a new volume, of the default class if its own cannot provide
 * one.
 */
export async function bindableSpec(
  client: Client,
  claim: PersistentVolumeClaim,
  { warn }: Work,
): Promise<ClaimSpec> {
  const { spec = {} } = claim;
  const { storageClassName: name, selector, ...rest } = spec;
  if (name === undefined) return spec;
  const api = client.resource(storageClasses);
  const found = name
    ? await api.get({ name }).catch((error: unknown) => {
        return isForbidden(error) ? { provisioner: 'unknown' } : ignoring(isNotFound)(error);
      })
    : undefined;
  const provisions = !!found && found.provisioner !== NO_PROVISIONER;
  if (provisions && !selector) return spec;
  const volumes = await listAll(client.resource(persistentVolumes), {}).catch(
    ignoring(isForbidden),
  );
  // A user who cannot see the volumes may have asked an administrator to prepare one.
  const mayBind = volumes?.items.some((one) => isOffered(one, claim)) ?? (!!found || name === '');
  if (mayBind) return spec;
  if (provisions) return { ...rest, storageClassName: name };
  warn(
    `PVC ${keyOf(claim)} gets the default storage class: no volume of class "${name}" is available`,
  );
  return rest;
}

function isOffered({ metadata, spec, status }: PersistentVolume, claim: PersistentVolumeClaim) {
  const { storageClassName, selector } = claim.spec ?? {};
  if (status?.phase !== 'Available') return false;
  if (spec?.claimRef) return keyOf({ metadata: { ...spec.claimRef } }) === keyOf(claim);
  const isSelected = !selector || matches(selectorFromObject(selector), metadata.labels);
  return (spec?.storageClassName ?? '') === storageClassName && isSelected;
}

/** The backup as it would be if its PVCs had this class. Throws if the class does not exist. */
export async function withStorageClass(
  client: Client,
  backup: ReadBackup,
  {
    storageClass: name,
    set,
    warn,
  }: Work & { storageClass?: string | undefined; set: SetName | undefined },
): Promise<ReadBackup> {
  if (name === undefined) return backup;
  const isRestored = (one: KubernetesObject) =>
    groupKindOf(one) === 'storage.k8s.io/StorageClass' && nameOf(one) === name;
  const chosen = set ? subjectObjects(backup.objects, set) : backup.objects;
  if (!chosen.some(isRestored) && !(await isUsable(client, name))) {
    const action = 'choose one from `kubectl get storageclasses`';
    throw new OrdinalError('ORD_RESTORE', `the storage class "${name}" does not exist`, { action });
  }
  const sets = chosen.filter(isSet);
  const claimWithClass = <T extends { spec?: ClaimSpec | undefined }>(claim: T): T => {
    const { selector: _selector, ...spec } = claim.spec ?? {};
    return { ...claim, spec: { ...spec, storageClassName: name } };
  };
  const change = (object: KubernetesObject): KubernetesObject => {
    if (isClaim(object)) return claimWithClass(object);
    if (sets.some((one) => isControlledBy(one, object))) {
      return classesIn(object).reduce((one, old) => withClass(one, old, name), object);
    }
    if (!isSet(object) || !object.spec?.volumeClaimTemplates?.length) return object;
    warn(
      `if ${titleOf(object)} is created, its claim templates get the storage class "${name}"; change your manifests too`,
    );
    const volumeClaimTemplates = object.spec.volumeClaimTemplates.map(claimWithClass);
    return { ...object, spec: { ...object.spec, volumeClaimTemplates } } as KubernetesObject;
  };
  return {
    ...backup,
    objects: backup.objects.map((one) => (chosen.includes(one) ? change(one) : one)),
  };
}

/** Sets and their operators' objects get the default class in place of one that does not exist. */
export async function withExistingClasses(
  client: Client,
  all: readonly Wanted[],
  { warn }: Work,
): Promise<Wanted[]> {
  const objects = all.map(({ object }) => object);
  const sets = objects.filter(isSet);
  const hasTemplates = (object: KubernetesObject) =>
    isSet(object) || (!isClaim(object) && sets.some((set) => isControlledBy(set, object)));
  const restored = objects
    .filter((one) => groupKindOf(one) === 'storage.k8s.io/StorageClass')
    .map(nameOf);
  const result: Wanted[] = [];
  for (const wanted of all) {
    let { object, earlier } = wanted;
    const names = !wanted.skipped && hasTemplates(object) ? classesIn(object) : [];
    for (const name of names.filter((one) => !restored.includes(one))) {
      if (await isUsable(client, name)) continue;
      const other = await defaultClassOf(client);
      object = withClass(object, name, other);
      earlier &&= withClass(earlier, name, other);
      warn(
        `the claim templates of ${titleOf(object)} get the default storage class${other ? ` "${other}"` : ''}, because "${name}" does not exist; change your manifests too`,
      );
    }
    result.push({ ...wanted, object, earlier });
  }
  return result;
}

const specText = (object: KubernetesObject) =>
  JSON.stringify((object as { spec?: unknown }).spec ?? {});

function classesIn(object: KubernetesObject): string[] {
  const found = specText(object).matchAll(/"storageClassName":"([a-z0-9.-]+)"/g);
  return [...new Set([...found].map(([, name = '']) => name))];
}

function withClass<T extends KubernetesObject>(
  object: T,
  old: string,
  name: string | undefined,
): T {
  const replace = (key: string, value: unknown) =>
    key === 'storageClassName' && value === old ? name : value;
  return { ...object, spec: JSON.parse(specText(object), replace) as unknown };
}

/** Volumes that were written by hand may name a class for which there is no object. */
async function isUsable(client: Client, name: string): Promise<boolean> {
  const reading = client.resource(storageClasses).get({ name });
  if (await reading.catch((error: unknown) => isForbidden(error) || ignoring(isNotFound)(error))) {
    return true;
  }
  const volumes = await listAll(client.resource(persistentVolumes), {}).catch(
    ignoring(isForbidden),
  );
  const isInUse = ({ spec, status }: PersistentVolume) =>
    spec?.storageClassName === name && ['Available', 'Bound'].includes(status?.phase ?? '');
  return volumes?.items.some(isInUse) ?? false;
}

/** Of several default classes, Kubernetes takes the newest. */
async function defaultClassOf(client: Client): Promise<string | undefined> {
  const list = await client.resource(storageClasses).list().catch(ignoring(isForbidden));
  const createdOf = ({ metadata }: KubernetesObject) => metadata.creationTimestamp ?? '';
  return list?.items
    .filter(
      ({ metadata }) =>
        metadata.annotations?.['storageclass.kubernetes.io/is-default-class'] === 'true',
    )
    .toSorted((one, other) => createdOf(one).localeCompare(createdOf(other)))
    .at(-1)?.metadata.name;
}
