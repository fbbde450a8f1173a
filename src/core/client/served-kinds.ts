// The kinds that an API server serves, according to its discovery.
import { defineBuiltinResource } from '../api/define-resource.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import { builtinResources } from '../api/resources.ts';
import type { Client } from './client.ts';
import { resourcesNamed, type NamedResource } from './object-words.ts';

interface GroupVersion {
  readonly groupVersion: string;
}

interface APIGroupList {
  readonly groups: readonly {
    readonly preferredVersion?: GroupVersion;
    readonly versions?: readonly GroupVersion[];
  }[];
}

interface APIResourceList {
  readonly resources: readonly {
    readonly name: string;
    readonly singularName?: string;
    readonly kind: string;
    readonly namespaced: boolean;
    readonly verbs: readonly string[];
    readonly shortNames?: readonly string[];
    readonly categories?: readonly string[];
  }[];
}

const read = async <T>(client: Client, path: string) =>
  (await client.transport.request({ method: 'GET', path })) as Partial<T>;

/** Every version of every group except the core one. A group's preferred version comes first. */
async function servedVersions(client: Client): Promise<string[]> {
  const { groups = [] } = await read<APIGroupList>(client, '/apis');
  const all = groups.flatMap(({ preferredVersion, versions = [] }) => [
    ...(preferredVersion ? [preferredVersion] : []),
    ...versions,
  ]);
  return [...new Set(all.map(({ groupVersion }) => groupVersion))];
}

/** The kinds of a group version that support all the `needed` verbs. */
async function kindsOfVersion(
  client: Client,
  version: string,
  needed: readonly string[],
): Promise<NamedResource[]> {
  const path = version === 'v1' ? '/api/v1' : `/apis/${version}`;
  const { resources = [] } = await read<APIResourceList>(client, path);
  return resources
    .filter(
      ({ name, verbs }) => !name.includes('/') && needed.every((verb) => verbs.includes(verb)),
    )
    .map(({ name, kind, namespaced, singularName, shortNames = [], categories = [] }) => ({
      ...defineBuiltinResource(version, [name, kind], {
        cluster: !namespaced,
        shortNames,
        categories,
      }),
      ...(singularName && singularName !== kind.toLowerCase() && { singularName }),
    }));
}

export interface Discovery {
  /** For each kind, the versions in which it is served, the best one first. */
  readonly kinds: readonly (readonly ResourceDefinition[])[];
  /** The group versions whose discovery failed, such as that of an APIService that is down. */
  readonly failures: ReadonlyMap<string, unknown>;
}

/**
 * Discovers the kinds of all group versions, because a kind may be missing from its group's
 * preferred version.
 */
export async function discoverKinds(
  client: Client,
  isWanted: (groupVersion: string) => boolean = () => true,
  verbs: readonly string[] = ['list', 'create'],
): Promise<Discovery> {
  const versions = ['v1', ...(await servedVersions(client))].filter(isWanted);
  const failures = new Map<string, unknown>();
  const lists = await Promise.all(
    versions.map((version) =>
      kindsOfVersion(client, version, verbs).catch((error: unknown) => {
        failures.set(version, error);
        return [];
      }),
    ),
  );
  const kinds = new Map<string, ResourceDefinition[]>();
  for (const kind of lists.flat()) {
    const key = `${kind.group}/${kind.resource}`;
    kinds.set(key, [...(kinds.get(key) ?? []), kind]);
  }
  return { kinds: [...kinds.values()], failures };
}

/**
 * Finds the namespaced custom kind that a kubectl type argument names, such as `cassandra` or
 * `caches.example.com`.
 */
export async function findCustomKind(
  client: Client,
  type: string,
): Promise<ResourceDefinition | undefined> {
  const isCustom = (version: string) =>
    version !== 'v1' && !builtinResources.some(({ group }) => version.startsWith(`${group}/`));
  const { kinds } = await discoverKinds(client, isCustom);
  const namespaced = kinds.flat().filter((kind) => kind.namespaced);
  return resourcesNamed(namespaced, type.toLowerCase())[0];
}
