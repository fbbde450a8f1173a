// Finds the resource path of a built-in or custom kind through discovery.
import { isJsonObject, type KubernetesObject } from '../api/meta/object.ts';
import { isNotFound } from '../api/meta/status-error.ts';
import { groupVersion } from '../api/resource-definition.ts';
import { builtinResources } from '../api/resources.ts';
import type { Client } from './client.ts';

export interface ServedKind {
  /** `/apis/apps/v1`. */
  readonly root: string;
  readonly name: string;
  readonly namespaced: boolean;
}

/** Asks each group version once for its resources. */
export class KindFinder {
  readonly #client: Client;
  readonly #resources = new Map<string, Promise<readonly unknown[]>>();

  constructor(client: Client) {
    this.#client = client;
  }

  async find({ apiVersion, kind }: KubernetesObject): Promise<ServedKind | undefined> {
    const root = rootOf(apiVersion);
    for (const entry of await this.#list(root)) {
      if (!isJsonObject(entry) || entry['kind'] !== kind) continue;
      const { name, namespaced } = entry;
      if (typeof name !== 'string' || name.includes('/')) continue;
      return { root, name, namespaced: namespaced === true };
    }
    // A client without a connection has no discovery.
    const known = builtinResources.find(
      (resource) => resource.kind === kind && groupVersion(resource) === apiVersion,
    );
    return known && { root, name: known.resource, namespaced: known.namespaced };
  }

  /** Empty if the API version is not served. */
  async kindsIn(apiVersion: string): Promise<string[]> {
    const entries = (await this.#list(rootOf(apiVersion))).filter(isJsonObject);
    return entries.flatMap(({ kind }) => (typeof kind === 'string' ? kind : []));
  }

  #list(root: string): Promise<readonly unknown[]> {
    const list = this.#resources.get(root) ?? this.#read(root);
    this.#resources.set(root, list);
    return list;
  }

  async #read(path: string): Promise<readonly unknown[]> {
    try {
      const answer = await this.#client.transport.request({ method: 'GET', path });
      const resources = isJsonObject(answer) ? answer['resources'] : undefined;
      return Array.isArray(resources) ? resources : [];
    } catch (error) {
      if (isNotFound(error)) return [];
      throw error;
    }
  }
}

function rootOf(apiVersion: string): string {
  const words = apiVersion.split('/').map(encodeURIComponent);
  return `/${words.length > 1 ? 'apis' : 'api'}/${words.join('/')}`;
}
