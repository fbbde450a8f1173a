// Chooses the storage classes of restored PVCs and claim templates, so that they get volumes here.
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
} from '../../../../core/api/generated/types.ts';
import { groupKindOf, isClaim } from '../../../../core/api/meta/group-kind.ts';
import { matches, selectorFromObject } from '../../../../core/api/meta/labels.ts';
import {
  titleOf,
  isControlledBy,
  keyOf,
  nameOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../../../../core/api/meta/status-error.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { storageClasses } from '../../../../core/api/resources.ts';
import { NO_PROVISIONER } from '../../../../core/api/storage/has-driver.ts';
import { classOf } from '../../../../core/api/storage/match-volume.ts';
import { bytesOf } from '../../../../core/api/storage/volume-usage.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { quoted } from '../../../../core/base/pure/command.ts';
import type { Client } from '../../../../core/client/client.ts';
import { withoutLostVolumes } from '../../../../core/client/lost-volumes.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { listVolumes } from '../../../../core/volume-guard/guard.ts';
import { reserveCommand } from '../../../../core/volume-guard/plan/judge-emptiness.ts';
import { ownVolumeOf, namedVolumeOf } from '../../objects/plan/own-volume.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import { defaultAmong } from '../plan/cluster-storage.ts';
import { withUsableAttributesClasses } from './attributes-class.ts';

type ClaimSpec = NonNullable<PersistentVolumeClaim['spec']>;

/** Undefined if the user may not read the class. */
export async function provisionsVolumes(
  client: Client,
  name: string,
): Promise<boolean | undefined> {
  if (name === '') return false;
  try {
    return (await client.resource(storageClasses).get({ name })).provisioner !== NO_PROVISIONER;
  } catch (error) {
    return isNotFound(error) ? false : ignoring(isForbidden)(error);
  }
}

interface BindingContext extends OperationContext {
  /** For a dry run: the classes that the restore would have created by then. */
  readonly newClasses?: readonly StorageClass[];
  /** The claim template of the PVC's set, if that set exists. */
  readonly template?: Pick<PersistentVolumeClaim, 'spec'> | undefined;
}

export interface ClaimBinding {
  /** Has a `volumeName` if the PVC gets its own volume. */
  readonly spec: ClaimSpec;
  /** The PVC's own volume, if the user may read it. */
  readonly own?: PersistentVolume;
}

/**
 * A PVC gets its own volume if that is free. Otherwise its spec stays as it is if its class
 * provisions volumes, or if it names no volume and a matching one is available. Failing that, it
 * gets a new volume, of the default class if its own cannot provide one. A new volume is at least
 * as large as `template` asks.
 */
export async function bindingOf(
  client: Client,
  claim: PersistentVolumeClaim,
  context: BindingContext,
): Promise<ClaimBinding> {
  const binding = await chooseVolume(client, claim, context);
  const { spec } = await withUsableAttributesClasses(
    client,
    { ...claim, spec: binding.spec },
    context,
  );
  return { ...binding, spec };
}

async function chooseVolume(
  client: Client,
  claim: PersistentVolumeClaim,
  { warn, newClasses = [], template }: BindingContext,
): Promise<ClaimBinding> {
  const { spec = {} } = claim;
  const grown = withSizeOf(spec, template);
  const { storageClassName: name, selector: _selector, ...rest } = grown;
  const named = namedVolumeOf(claim);
  const volumes = await listVolumes(client);
  await refuseTwoReservations(client, claim, volumes);
  const candidates = (volumes ?? []).filter((volume) => ownVolumeOf(claim, [volume]));
  const own = ownVolumeOf(claim, await withoutLostVolumes(client, candidates));
  if (own) {
    return { own, spec: { ...spec, storageClassName: classOf(own), volumeName: nameOf(own) } };
  }
  if (name === undefined && !named) return { spec: grown };
  const newClass = newClasses.find((storageClass) => nameOf(storageClass) === name);
  const isDynamic = newClass
    ? newClass.provisioner !== NO_PROVISIONER
    : ((await provisionsVolumes(client, name ?? '')) ?? true);
  // If the user cannot list PersistentVolumes, assume that an administrator has prepared the named
  // volume.
  if (!volumes && named && !isDynamic) return { spec: { ...spec, volumeName: named } };
  const mayBind = volumes
    ? volumes.some((volume) => isOffered(volume, claim) && (!named || volume.spec?.claimRef))
    : !name || (await isUsable(client, name));
  if (mayBind) return { spec: !volumes && isDynamic ? grown : spec };
  if (isDynamic) return { spec: { ...rest, storageClassName: name } };
  const lack = named
    ? `its PersistentVolume ${named} is not available`
    : `no volume of class "${name}" is available`;
  if (
    named &&
    (await provisionsVolumes(client, (await readDefaultClassName(client)) ?? '')) === false
  ) {
    const action = `create that volume, or reserve another one with ${quoted(reserveCommand(claim))}`;
    throw new OrdinalError('ORD_RESTORE', `PVC ${keyOf(claim)} cannot be created: ${lack}`, {
      action,
    });
  }
  warn(`PVC ${keyOf(claim)} gets the default storage class: ${lack}`);
  return { spec: rest };
}

/**
 * Throws OrdinalError `ORD_RESTORE` if several volumes are reserved for the PVC. One of them may
 * have newer data, which the application would silently start without.
 */
export async function refuseTwoReservations(
  client: Client,
  claim: PersistentVolumeClaim,
  volumes: readonly PersistentVolume[] = [],
): Promise<void> {
  const reserved = await withoutLostVolumes(
    client,
    volumes.filter(
      (volume) =>
        volume.spec?.claimRef && !volume.spec.claimRef.uid && ownVolumeOf(claim, [volume]),
    ),
  );
  if (reserved.length < 2) return;
  const message = `the PersistentVolumes ${reserved.map(nameOf).join(', ')} are all reserved for PVC ${keyOf(claim)}`;
  const action = 'change spec.claimRef.name of those that the PVC must not get';
  throw new OrdinalError('ORD_RESTORE', message, { action });
}

/** A set may ask for more space than its PVC had at the time of the backup. */
function withSizeOf(spec: ClaimSpec, template: BindingContext['template']): ClaimSpec {
  const wanted = template?.spec?.resources;
  return bytesOf(wanted?.requests) > bytesOf(spec.resources?.requests)
    ? { ...spec, resources: wanted }
    : spec;
}

function isOffered({ metadata, spec, status }: PersistentVolume, claim: PersistentVolumeClaim) {
  const { storageClassName, selector } = claim.spec ?? {};
  if (status?.phase !== 'Available') return false;
  if (spec?.claimRef) return keyOf({ metadata: { ...spec.claimRef } }) === keyOf(claim);
  const isSelected = !selector || matches(selectorFromObject(selector), metadata.labels);
  return (spec?.storageClassName ?? '') === storageClassName && isSelected;
}

/**
 * Sets and their operators' objects get the default class in place of one that does not exist, and
 * lose a VolumeAttributesClass that they cannot use.
 */
export async function withExistingClasses(
  client: Client,
  all: readonly ObjectToRestore[],
  { warn }: OperationContext,
): Promise<ObjectToRestore[]> {
  const objects = all.map(({ object }) => object);
  const sets = objects.filter(isSet);
  const hasTemplates = (object: KubernetesObject) =>
    isSet(object) || (!isClaim(object) && sets.some((set) => isControlledBy(set, object)));
  const restored = objects
    .filter((object) => groupKindOf(object) === 'storage.k8s.io/StorageClass')
    .map(nameOf);
  const result: ObjectToRestore[] = [];
  for (const wanted of all) {
    let { object, earlier } = wanted;
    const names = !wanted.skipped && hasTemplates(object) ? classesIn(object) : [];
    for (const name of names.filter((candidate) => !restored.includes(candidate))) {
      if (await isUsable(client, name, object)) continue;
      const other = await readDefaultClassName(client);
      object = withClass(object, name, other);
      earlier = earlier?.map((set) => withClass(set, name, other));
      warn(
        `the claim templates of ${titleOf(object)} get the default storage class${other ? ` "${other}"` : ''}, because "${name}" does not exist`,
        `change your manifests too`,
      );
    }
    if (!wanted.skipped && hasTemplates(object)) {
      object = await withUsableAttributesClasses(client, object, { restored: objects, warn });
      const silently = { restored: objects, warn: () => {} };
      earlier &&= await Promise.all(
        earlier.map((set) => withUsableAttributesClasses(client, set, silently)),
      );
    }
    result.push({ ...wanted, object, earlier });
  }
  return result;
}

const specText = (object: KubernetesObject) =>
  JSON.stringify((object as { spec?: unknown }).spec ?? {});

export function classesIn(object: KubernetesObject): string[] {
  const found = specText(object).matchAll(/"storageClassName":"([a-z0-9.-]+)"/g);
  return [...new Set([...found].map(([, name = '']) => name))];
}

export function withClass<T extends KubernetesObject>(
  object: T,
  old: string,
  name: string | undefined,
): T {
  const replace = (key: string, value: unknown) =>
    key === 'storageClassName' && value === old ? name : value;
  return { ...object, spec: JSON.parse(specText(object), replace) as unknown };
}

/**
 * Whether the storage class can be used. It needs no StorageClass object if statically provisioned
 * volumes name it. A Released volume counts only if the set's claim template names that volume.
 */
async function isUsable(client: Client, name: string, set?: KubernetesObject): Promise<boolean> {
  const reading = client.resource(storageClasses).get({ name });
  if (await reading.catch((error: unknown) => isForbidden(error) || ignoring(isNotFound)(error))) {
    return true;
  }
  const templates = set ? specText(set) : '';
  const isInUse = ({ metadata, spec, status }: PersistentVolume) =>
    spec?.storageClassName === name &&
    (['Available', 'Bound'].includes(status?.phase ?? '') ||
      templates.includes(`"volumeName":"${metadata.name}"`));
  return (await listVolumes(client))?.some(isInUse) ?? false;
}

export async function readDefaultClassName(client: Client): Promise<string | undefined> {
  const list = await client.resource(storageClasses).list().catch(ignoring(isForbidden));
  return defaultAmong(list?.items ?? [])?.metadata.name;
}
