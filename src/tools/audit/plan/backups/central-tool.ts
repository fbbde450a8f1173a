// Finds the namespace in which Velero or Longhorn really runs, because these tools act only on
// objects in their own namespace. Objects elsewhere prove nothing: anybody who can create one can
// also write its status, and anybody can name a Deployment after the tool. So the tool's namespace
// is identified by permissions that only an administrator can grant.
import { namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isAnyUnread, objectsOf, type Inventory } from '../inventory.ts';
import { CLUSTER_RBAC, clusterAccountsIn, permissionsOf } from './permissions.ts';
import type { DoubtfulBackup } from './source.ts';

export interface ClusterWideTool {
  readonly name: string;
  /** The tool's controller updates the objects of this resource. */
  readonly resource: string;
  /**
   * The namespaces that the tool's installers use by default. They count as the tool's own unless
   * RBAC shows that it runs elsewhere.
   */
  readonly usualNamespaces: readonly string[];
}

const unusualNamespaces = ({ resource, usualNamespaces }: ClusterWideTool, inventory: Inventory) =>
  [...new Set(objectsOf(inventory, resource).map(namespaceOf))].filter(
    (namespace) => !usualNamespaces.includes(namespace),
  );

export const resourcesToLocateTool = (tool: ClusterWideTool, inventory: Inventory) =>
  unusualNamespaces(tool, inventory).length > 0 ? CLUSTER_RBAC : [];

/**
 * Returns a function that explains why an object outside the tool's own namespace does not count as
 * a backup.
 */
export function toolNamespaceChecker(tool: ClusterWideTool, inventory: Inventory) {
  const needed = [
    ['update', tool.resource],
    ['update', 'persistentvolumeclaims'],
  ] as const;
  const unusual = unusualNamespaces(tool, inventory);
  const able = clusterAccountsIn(inventory)
    .filter(({ namespace }) => [...unusual, ...tool.usualNamespaces].includes(namespace))
    .filter((account) => permissionsOf(account, inventory)(needed))
    .map(({ namespace }) => namespace);
  const own = able.length > 0 ? able : tool.usualNamespaces;
  const isUnread = isAnyUnread(inventory, CLUSTER_RBAC);
  return (object: KubernetesObject): DoubtfulBackup | undefined => {
    const namespace = namespaceOf(object);
    if (own.includes(namespace)) return undefined;
    const claim = `An object in namespace ${namespace} reports a backup by ${tool.name}, but`;
    return isUnread
      ? { doubt: `${claim} it is unknown whether ${tool.name} runs there.`, proof: 'unread' }
      : { doubt: `${claim} no ServiceAccount there has the permissions of its controller.` };
  };
}
