// What belongs to an object of a custom kind whose operator keeps sets, such as a Cassandra, and
// what of that is restored. Pure.
import {
  controllerOf,
  isControlledBy,
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../api/meta/object.ts';
import { groupKindOf } from './kept-objects.ts';
import { withMetadata, withPodLabels } from './renamed-objects.ts';
import type { SetName } from './set-name.ts';
import { isSet, memberClaimParts, setObjects } from './set-objects.ts';

/** What is named with all that belongs to it, itself the first if it is no set; or nothing. */
export function namedObjects(
  objects: readonly KubernetesObject[],
  named: SetName,
): KubernetesObject[] {
  const { custom, namespace, name } = named;
  if (!custom) return setObjects(objects, named);
  const kind = `${custom.group}/${custom.kind}`;
  const owner = objects.find(
    (one) => groupKindOf(one) === kind && keyOf(one) === `${namespace}/${name}`,
  );
  return owner ? operatedObjects(objects, owner) : [];
}

/** It, what it controls, and what belongs to its sets. */
function operatedObjects(
  objects: readonly KubernetesObject[],
  owner: KubernetesObject,
): KubernetesObject[] {
  const own = [owner, ...objects.filter((object) => isControlledBy(object, owner))];
  const ofSets = own.filter(isSet).flatMap((set) => {
    return setObjects(objects, { kind: set.kind, namespace: namespaceOf(set), name: nameOf(set) });
  });
  return [...new Set([...own, ...ofSets])];
}

/** The object that all sets have as their controller, if it is there. */
export function ownerOfSets(objects: readonly KubernetesObject[]): KubernetesObject | undefined {
  const [uid, ...others] = new Set(objects.filter(isSet).map((set) => controllerOf(set)?.uid));
  if (uid === undefined || others.length > 0) return undefined;
  return objects.find(({ metadata }) => metadata.uid === uid);
}

const DATA_KINDS = ['/PersistentVolumeClaim', '/Secret', '/ConfigMap'];

/** Its operator makes the others again, and knows best what names have to be in them. */
export function isRestoredWith(owner: KubernetesObject, object: KubernetesObject): boolean {
  return !isControlledBy(object, owner) || DATA_KINDS.includes(groupKindOf(object));
}

/**
 * Names and values of labels that are the owner's name, or begin with it and a dash, get the other
 * one; claims follow their sets. What the owner's spec names is the user's, and stays.
 */
export function renameOperated(
  objects: readonly KubernetesObject[],
  { owner, name }: { owner: KubernetesObject; name: string },
): KubernetesObject[] {
  const old = nameOf(owner);
  const rename = (text: string) =>
    `${text}-`.startsWith(`${old}-`) ? name + text.slice(old.length) : text;
  const spec = JSON.stringify((owner as { spec?: unknown }).spec ?? {});
  const newName = (object: KubernetesObject) => {
    for (const set of object.kind === 'PersistentVolumeClaim' ? objects.filter(isSet) : []) {
      const parts = memberClaimParts(nameOf(object), set);
      if (parts) return `${parts.template}-${rename(nameOf(set))}-${parts.ordinal}`;
    }
    const isUsers =
      object !== owner && !isControlledBy(object, owner) && spec.includes(`"${nameOf(object)}"`);
    return isUsers ? nameOf(object) : rename(nameOf(object));
  };
  const relabel = (labels: Record<string, string>) =>
    Object.fromEntries(Object.entries(labels).map(([key, value]) => [key, rename(value)]));
  return objects.map((object) => {
    const { labels, ownerReferences } = object.metadata;
    const owners = ownerReferences?.map((one) => ({ ...one, name: rename(one.name) }));
    // The operator creates the sets, but their templates decide where the volumes are placed.
    return withMetadata(isSet(object) ? withPodLabels(object, relabel) : object, {
      name: newName(object),
      ...(labels && { labels: relabel(labels) }),
      ...(owners && { ownerReferences: owners }),
    });
  });
}
