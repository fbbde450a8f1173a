// Finds the custom resources to which PVCs belong.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import {
  isDetached,
  operatorLinksOf,
  type OperatedKind,
  type OperatorLink,
} from '../../catalog/plan/operated-volumes.ts';
import type { FindObject, Reference } from '../../owners/plan/deleters.ts';
import { isAnyUnread, listOf, type Inventory } from './inventory.ts';

export interface OperatorResource extends OperatorLink {
  /** Undefined if the custom resource does not exist, or could not be read. */
  readonly object: KubernetesObject | undefined;
  readonly isUnread: boolean;
}

export const groupOfReference = ({ apiVersion = '' }: Partial<Reference>) =>
  apiVersion.split('/').at(-2) ?? '';

export const isCustom = (reference: Partial<Reference>) =>
  groupOfReference(reference).includes('.');

/** Finds custom resources and workloads. */
export function objectFinder({ objects }: Inventory): FindObject {
  const keyOf = (reference: Reference, namespace: string) =>
    `${groupOfReference(reference)}/${reference.kind}/${namespace}/${reference.name}`;
  const byKey = new Map<string, KubernetesObject>();
  for (const [resource, list] of objects) {
    for (const object of resource.includes('.') ? list : []) {
      const { apiVersion, kind } = object;
      byKey.set(keyOf({ apiVersion, kind, name: nameOf(object) }, namespaceOf(object)), object);
    }
  }
  return (reference, namespace) => byKey.get(keyOf(reference, namespace));
}

/**
 * Returns a function that finds the operator-managed databases to which a PVC or its set belongs.
 */
export function operatorFinder(inventory: Inventory) {
  const find = objectFinder(inventory);
  return (claim: KubernetesObject, set: KubernetesObject | undefined): OperatorResource[] => {
    const links = isDetached(claim) ? [] : [claim, ...(set ? [set] : [])].flatMap(operatorLinksOf);
    return [...new Map(links.map((link) => [link.of, link])).values()].map(({ of, name }) => ({
      of,
      name,
      object: find({ apiVersion: `${of.group}/`, kind: of.kind, name }, namespaceOf(claim)),
      isUnread: isAnyUnread(inventory, [of.resource]),
    }));
  };
}

export const operatorResourceOf = (
  kind: OperatedKind,
  { operators }: { operators: readonly OperatorResource[] },
) => operators.find(({ of }) => of === kind);

/**
 * Returns the catalog's custom resource kinds to which a PVC or a StatefulSet in the cluster
 * refers.
 */
export function operatedKindsIn(inventory: Inventory): Set<OperatedKind> {
  const links = listOf(inventory, 'persistentvolumeclaims', 'statefulsets.apps').flatMap(
    operatorLinksOf,
  );
  return new Set(links.map(({ of }) => of));
}
