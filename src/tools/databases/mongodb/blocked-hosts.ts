// The data of a MongoDB names its members. When mongod starts and finds none of them to be itself,
// it connects to each one to ask. A copy therefore resolves the original's names to an address
// that cannot be reached. Pure.
import type { HostAlias, PodSpec } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { type AnySet, isSet } from '../../../core/api/ordinal/any-set.ts';
import { ordinalsOf, podNameOf } from '../../../core/api/ordinal/members.ts';
import { owningDatabaseOf } from '../../members/plan/databases-of-set.ts';
import { isBlockingAlias, NOWHERE } from '../blocking-alias.ts';

export interface MongoDB extends KubernetesObject {
  readonly spec?: {
    readonly clusterDomain?: string;
    readonly template?: { readonly spec?: Partial<PodSpec> };
  };
  readonly status?: { readonly highestTerm?: number };
}

/** The names of the members of a MongoDB in a backup. `objects` are those of that backup. */
export function hostsOfMongodb(name: string, objects: readonly KubernetesObject[]): string[] {
  const isOwn = (set: AnySet) => owningDatabaseOf(set)?.kind === 'MongoDB' && nameOf(set) === name;
  const owner = objects.find(
    (object): object is MongoDB => object.kind === 'MongoDB' && nameOf(object) === name,
  );
  const domain = owner?.spec?.clusterDomain ?? 'cluster.local';
  return objects
    .filter(isSet)
    .filter(isOwn)
    .flatMap((set) =>
      ordinalsOf(set).map(
        (ordinal) => `${podNameOf(set, ordinal)}.${name}.${namespaceOf(set)}.svc.${domain}`,
      ),
    );
}

export function blocksHosts(spec: Partial<PodSpec> | undefined, hosts: readonly string[]) {
  const blocked = spec?.hostAliases?.find(isBlockingAlias)?.hostnames ?? [];
  return hosts.every((host) => blocked.includes(host));
}

/**
 * The merge patch that blocks the hosts. It replaces those that were blocked before, because they
 * are the copy's own if the data returns to where it came from.
 */
export function blockingPatch({ spec }: Partial<MongoDB>, hostnames: readonly string[]) {
  const present: unknown = spec?.template?.spec?.hostAliases;
  const others = (Array.isArray(present) ? (present as HostAlias[]) : []).filter(
    (alias) => !isBlockingAlias(alias),
  );
  const hostAliases = [...others, { ip: NOWHERE, hostnames }];
  return { spec: { template: { spec: { hostAliases } } } };
}
