// All objects of a control plane that are worth keeping, whatever their kinds.
import {
  configMaps,
  persistentVolumeClaims,
  podDisruptionBudgets,
  roleBindings,
  roles,
  secrets,
  serviceAccounts,
  services,
  statefulSets,
} from '../api/resources.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import { nameOf, type KubernetesObject } from '../api/meta/object.ts';
import { isForbidden, isNotFound } from '../api/meta/status-error.ts';
import { ordinalSets } from '../api/ordinal/any-set.ts';
import { OrdinalError } from '../base/errors.ts';
import type { Client } from '../client/client.ts';
import { listAll } from '../client/list-all.ts';
import { servedKinds, servedVersions } from '../client/served-kinds.ts';
import { isKept } from './kept-objects.ts';
import type { SetName } from './set-name.ts';
import { isSet, variantsOf } from './set-objects.ts';

/** What may belong to a set. */
const SET_KINDS = [
  services,
  configMaps,
  secrets,
  serviceAccounts,
  persistentVolumeClaims,
  podDisruptionBudgets,
  roles,
  roleBindings,
] as readonly ResourceDefinition[];

/** What may belong to the set, of its namespace; without one, everything. */
export async function readObjects(client: Client, set?: SetName): Promise<KubernetesObject[]> {
  const sets = [statefulSets, ordinalSets].filter(({ kind }) => set?.custom ?? kind === set?.kind);
  const own = [...(set?.custom ? [set.custom] : []), ...sets, ...SET_KINDS];
  const kinds = set === undefined ? await allKinds(client) : own;
  const selection = set === undefined ? {} : { namespace: set.namespace };
  const objects: KubernetesObject[] = [];
  for (const kind of kinds) {
    // The sets of an operator may be in a cluster without OrdinalSets.
    const isSpared = (error: unknown) => !!set?.custom && kind === ordinalSets && isNotFound(error);
    const list = await listAll(client.resource(kind), selection).catch((error: unknown) => {
      const isOfAccount = kind.group === roles.group && isForbidden(error);
      if (set && isOfAccount) refuseOwnAccount(objects, set, error);
      else if (!isSpared(error)) throw error;
    });
    objects.push(...(list?.items.filter(isKept) ?? []));
  }
  return objects;
}

/** The role `edit` cannot list Roles. They matter only to a set with its own ServiceAccount. */
function refuseOwnAccount(objects: readonly KubernetesObject[], set: SetName, cause: unknown) {
  const account = objects
    .filter(isSet)
    .filter((one) => set.custom !== undefined || nameOf(one) === set.name)
    .flatMap(variantsOf)
    .map(({ spec }) => spec?.template.spec?.serviceAccountName ?? 'default')
    .find((name) => name !== 'default');
  if (account === undefined) return;
  const message = `cannot read the Roles of the ServiceAccount ${account}, which the set needs`;
  const action = 'ask for permission to list Roles and RoleBindings; the role `admin` has it';
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action, cause });
}

async function allKinds(client: Client): Promise<ResourceDefinition[]> {
  const kinds: ResourceDefinition[] = [];
  for (const version of ['v1', ...(await servedVersions(client))]) {
    kinds.push(...(await servedKinds(client, version)));
  }
  return kinds;
}
