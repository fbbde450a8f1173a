// The kinds that a server has, as its discovery tells.
import { define } from '../api/define-resource.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import { builtinResources } from '../api/resources.ts';
import type { Client } from './client.ts';
import { isNamed } from './object-words.ts';

interface APIGroupList {
  readonly groups: readonly { readonly preferredVersion?: { readonly groupVersion: string } }[];
}

interface APIResourceList {
  readonly resources: readonly {
    readonly name: string;
    readonly kind: string;
    readonly namespaced: boolean;
    readonly verbs: readonly string[];
    readonly shortNames?: readonly string[];
  }[];
}

const read = async <T>(client: Client, path: string) =>
  (await client.transport.request({ method: 'GET', path })) as Partial<T>;

/** Of each group but the core one, the version that the server prefers. */
export async function servedVersions(client: Client): Promise<string[]> {
  const { groups = [] } = await read<APIGroupList>(client, '/apis');
  return groups.flatMap(({ preferredVersion }) => preferredVersion?.groupVersion ?? []);
}

/** Those of a group version that can be listed and made. */
export async function servedKinds(client: Client, version: string): Promise<ResourceDefinition[]> {
  const path = version === 'v1' ? '/api/v1' : `/apis/${version}`;
  const { resources = [] } = await read<APIResourceList>(client, path);
  return resources
    .filter(
      ({ name, verbs }) =>
        !name.includes('/') && verbs.includes('list') && verbs.includes('create'),
    )
    .map(({ name, kind, namespaced, shortNames = [] }) =>
      define(version, [name, kind], { cluster: !namespaced, shortNames }),
    );
}

/** The namespaced custom kind that kubectl knows by a word: `cassandra`, `caches.example.com`. */
export async function findCustomKind(
  client: Client,
  type: string,
): Promise<ResourceDefinition | undefined> {
  const isCustom = (version: string) =>
    !builtinResources.some(({ group }) => version.startsWith(`${group}/`));
  const versions = (await servedVersions(client)).filter(isCustom);
  // A group whose server is away is no reason to fail for another.
  const kinds = await Promise.all(versions.map((one) => servedKinds(client, one).catch(() => [])));
  return kinds.flat().find((kind) => kind.namespaced && isNamed(kind, type.toLowerCase()));
}
