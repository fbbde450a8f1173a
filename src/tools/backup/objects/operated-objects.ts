// Finds the objects that belong to an operator's custom resource, such as a Cassandra, and decides
// which of them are restored. Pure.
import { groupKindOf, isClaim } from '../../../core/api/meta/group-kind.ts';
import {
  controllerOf,
  isControlledBy,
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { type AnySet, isSet } from '../../../core/api/ordinal/any-set.ts';
import { memberClaimParts } from '../../../core/api/ordinal/members.ts';
import { isCustom } from '../../catalog/plan/judge-recovery.ts';
import {
  withCopySelector,
  selectsPods,
  withCopyMetadata,
  withPodLabels,
} from './renamed-objects.ts';
import type { SetName } from './set-name.ts';
import { setObjects } from './set-objects.ts';

/**
 * Returns the named object and all objects that belong to it, or an empty list if it is missing. An
 * operator's object comes first in the list; a set need not.
 */
export function objectWithDependents(
  objects: readonly KubernetesObject[],
  named: SetName,
): KubernetesObject[] {
  const { custom, namespace, name } = named;
  if (!custom) return setObjects(objects, named);
  const kind = `${custom.group}/${custom.kind}`;
  const owner = objects.find(
    (object) => groupKindOf(object) === kind && keyOf(object) === `${namespace}/${name}`,
  );
  return owner ? operatedObjects(objects, owner) : [];
}

/** True for an operator's object that controls a set, or PVCs without a set. */
export const isDatabaseCustomResource = (
  objects: readonly KubernetesObject[],
  object: KubernetesObject,
) =>
  isCustom(object) &&
  !isSet(object) &&
  objects.some((other) => isControlledBy(other, object) && (isSet(other) || isClaim(other)));

/**
 * Returns the custom resource `owner`, the objects that it controls, its credentials, and the
 * objects that belong to its sets.
 */
export function operatedObjects(
  objects: readonly KubernetesObject[],
  owner: KubernetesObject,
): KubernetesObject[] {
  const near = objects.filter((object) => namespaceOf(object) === namespaceOf(owner));
  const own = [owner, ...near.filter((object) => isControlledBy(object, owner))];
  const sets = own.filter(isSet);
  const ofSets = sets.flatMap((set) => {
    return setObjects(near, { kind: set.kind, namespace: namespaceOf(set), name: nameOf(set) });
  });
  return [...new Set([...own, ...ofSets, ...near.filter(isReadByOperator(owner, sets))])];
}

/**
 * An operator also reads Secrets and ConfigMaps that it does not own and that no pod mounts: those
 * that the user has provided, and those that must outlive the object.
 */
function isReadByOperator(owner: KubernetesObject, sets: readonly AnySet[]) {
  const { spec } = owner as { spec?: { users?: unknown } };
  const users = (Array.isArray(spec?.users) ? spec.users : []) as ({ name?: string } | null)[];
  // Our MongoDB has the password of `shop_app` in the Secret `NAME-user-shop-app`.
  const passwords = users
    .map((user) => `${nameOf(owner)}-user-${user?.name}`)
    .flatMap((name) => [name, name.toLowerCase().replaceAll(/[_.]/g, '-')]);
  const selectors = sets.map((set) => set.spec?.selector?.matchLabels ?? {});
  const ownLabels = Object.keys(selectors[0] ?? {}).filter((key) =>
    selectors.every((selector) => selector[key] === nameOf(owner)),
  );
  return (object: KubernetesObject) => {
    if (!['/Secret', '/ConfigMap'].includes(groupKindOf(object))) return false;
    const hasLabel = ownLabels.some((key) => object.metadata.labels?.[key] === nameOf(owner));
    return hasLabel || passwords.includes(nameOf(object)) || isNamedInSpec(owner, object);
  };
}

const isNamedInSpec = (owner: KubernetesObject, object: KubernetesObject) =>
  JSON.stringify((owner as { spec?: unknown }).spec ?? {}).includes(`"${nameOf(object)}"`);

/**
 * Returns the common controller of all sets and pods, if they have one and it is among `objects`.
 */
export function ownerOfSets(objects: readonly KubernetesObject[]): KubernetesObject | undefined {
  const workloads = objects.filter((object) => isSet(object) || groupKindOf(object) === '/Pod');
  const [uid, ...others] = new Set(workloads.map((object) => controllerOf(object)?.uid));
  if (uid === undefined || others.length > 0) return undefined;
  return objects.find(({ metadata }) => metadata.uid === uid);
}

/**
 * True for PVCs, Secrets and ConfigMaps, which an operator cannot recreate with the same contents.
 */
export const isDataObject = (object: KubernetesObject) =>
  ['/PersistentVolumeClaim', '/Secret', '/ConfigMap'].includes(groupKindOf(object));

/**
 * True if the object is restored together with its owner. Of the objects that the owner controls,
 * only those with data are restored; the operator recreates the rest with the right names.
 */
export function isRestoredWithOwner(owner: KubernetesObject, object: KubernetesObject): boolean {
  return !isControlledBy(object, owner) || isDataObject(object);
}

/**
 * Replaces the owner's name in object names and label values that equal it, or that begin with it
 * and a dash. PVCs follow their sets. Objects that the owner's spec names are the user's, and keep
 * their names.
 */
export function renameOperated(
  objects: readonly KubernetesObject[],
  { owner, name }: { owner: KubernetesObject; name: string },
): KubernetesObject[] {
  const old = nameOf(owner);
  const rename = (text: string) =>
    `${text}-`.startsWith(`${old}-`) ? name + text.slice(old.length) : text;
  const newName = (object: KubernetesObject) => {
    for (const set of object.kind === 'PersistentVolumeClaim' ? objects.filter(isSet) : []) {
      const parts = memberClaimParts(nameOf(object), set);
      if (parts) return `${parts.template}-${rename(nameOf(set))}-${parts.ordinal}`;
    }
    const isUsers =
      object !== owner && !isControlledBy(object, owner) && isNamedInSpec(owner, object);
    return isUsers ? nameOf(object) : rename(nameOf(object));
  };
  const relabel = (labels: Record<string, string>) =>
    Object.fromEntries(Object.entries(labels).map(([key, value]) => [key, rename(value)]));
  return objects.map((object) => {
    const { labels, ownerReferences } = object.metadata;
    const owners = ownerReferences?.map((reference) => ({
      ...reference,
      name: rename(reference.name),
    }));
    // Sets are relabelled although the operator creates them, because the restore uses their pod
    // templates to place the volumes.
    const relabelled = isSet(object) ? withPodLabels(object, relabel) : object;
    const renamed = selectsPods(object)
      ? withCopySelector(object, relabel, { old, name })
      : withCopyMetadata(relabelled, { name: newName(object) });
    return withCopyMetadata(renamed, {
      ...(labels && { labels: relabel(labels) }),
      ...(owners && { ownerReferences: owners }),
    });
  });
}
