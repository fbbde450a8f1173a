// Secrets and ConfigMaps that an operator cannot regenerate, such as passwords. They are read from
// the API server instead of a cache, are updated only at the version that was read, and may outlive
// their owner.
import type { ConfigMap, ObjectMeta, Secret } from '../../core/api/generated/types.ts';
import { jsonEqual } from '../../core/api/meta/json-equal.ts';
import {
  controllerReference,
  namespaceOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import type { Client } from '../../core/client/client.ts';

type Texts = Record<string, string>;

export interface StoredDataOptions {
  readonly client: Client;
  readonly owner: KubernetesObject;
  /** Whether the object is deleted with its owner. */
  readonly goesWithOwner: boolean;
  readonly labels: Texts;
}

export interface StoredData {
  /** The data as text, also for a Secret. Empty if the object does not exist. */
  readonly data: Readonly<Texts>;
  /** The object exists without the labels, so somebody else has created it. */
  readonly isForeign: boolean;
  /**
   * Writes the data if it differs, and returns it. Throws a conflict if the object has changed
   * since it was read.
   */
  readonly write: <T extends Texts>(data: T) => Promise<T>;
}

/**
 * Reads a Secret or ConfigMap from the API server, and returns its data with a function to write
 * it. It needs `may(resource, 'get', 'create', 'update')`.
 */
export async function storedData(
  resource: ResourceDefinition<Secret> | ResourceDefinition<ConfigMap>,
  name: string,
  { client, owner, goesWithOwner, labels }: StoredDataOptions,
): Promise<StoredData> {
  const api = client.resource<Secret | ConfigMap>(resource);
  const coding = resource.kind === 'Secret' ? 'base64' : 'utf8';
  const place = { namespace: namespaceOf(owner), name };
  let stored = await api.get(place).catch(ignoring(isNotFound));
  const had = stored?.metadata.labels ?? {};
  return {
    data: recoded(stored?.data ?? {}, coding, 'utf8'),
    isForeign: stored !== undefined && Object.keys(labels).some((key) => had[key] !== labels[key]),
    async write(data) {
      const { ownerReferences: owners = [], ...rest }: ObjectMeta = stored?.metadata ?? place;
      const ownerReferences = owners.filter(({ kind }) => kind !== owner.kind);
      // An object that has another controller is not adopted.
      const isFree = !ownerReferences.some(({ controller }) => controller === true);
      if (goesWithOwner && isFree) ownerReferences.push(controllerReference(owner));
      const metadata = {
        ...rest,
        labels: { ...rest.labels, ...labels },
        ...(ownerReferences.length > 0 && { ownerReferences }),
      };
      const next = {
        ...stored,
        apiVersion: 'v1',
        kind: resource.kind,
        metadata,
        data: recoded(data, 'utf8', coding),
      };
      if (!jsonEqual(next, stored)) stored = await (stored ? api.update(next) : api.create(next));
      return data;
    },
  };
}

function recoded(data: Texts, from: BufferEncoding, to: BufferEncoding): Texts {
  const entries = Object.entries(data);
  return Object.fromEntries(
    entries.map(([key, text]) => [key, Buffer.from(text, from).toString(to)]),
  );
}
