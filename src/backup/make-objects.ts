// Makes objects of any kind that are not there yet, and gives them their owners, which have other
// uids than they had in the backup.
import type { OwnerReference } from '../api/generated/types.ts';
import { nameOf, namespaceOf, uidOf, type KubernetesObject } from '../api/meta/object.ts';
import { isAlreadyExists } from '../api/meta/status-error.ts';
import { OrdinalError } from '../base/errors.ts';
import type { Client } from '../client/client.ts';
import { KindFinder } from '../client/kind-finder.ts';
import { groupKindOf } from './kept-objects.ts';
import { untilSeen } from '../client/until-seen.ts';

/** From a definition to its resources. */
const KIND_MS_MAX = 30_000;

export function objectMaker(client: Client) {
  let kinds = new KindFinder(client);
  const uids = new Map<string, string>();
  const owned: { readonly object: KubernetesObject; readonly path: string }[] = [];
  const counts = { made: 0, kept: 0 };

  const collectionOf = async (object: KubernetesObject): Promise<string> => {
    const look = async () => {
      const found = await kinds.find(object);
      // What it has read is kept: definitions that were made since need another look.
      if (!found) kinds = new KindFinder(client);
      return found;
    };
    const what = `the server has ${object.kind} of ${object.apiVersion}`;
    const { root, name, namespaced } = await untilSeen(look, { timeoutMs: KIND_MS_MAX, what });
    const scope = namespaced ? `/namespaces/${encodeURIComponent(namespaceOf(object))}` : '';
    return `${root}${scope}/${name}`;
  };

  const makeOne = async (object: KubernetesObject): Promise<void> => {
    const path = await collectionOf(object);
    const { uid: _uid, ownerReferences = [], managedFields, ...metadata } = object.metadata;
    const body = { ...object, metadata };
    const { transport } = client;
    try {
      const answer = await transport.request({ method: 'POST', path, body });
      const uid = uidOf(answer as unknown as KubernetesObject);
      uids.set(uidOf(object), uid);
      counts.made++;
      // A list that comes with a new object is not taken as it is, so it follows on its own.
      if (managedFields) await change(`${path}/${nameOf(object)}`, { uid, managedFields });
      if (ownerReferences.length > 0) owned.push({ object, path });
    } catch (error) {
      if (!isAlreadyExists(error)) throw withObject(error, object);
      counts.kept++;
      const there = await transport.request({ method: 'GET', path: `${path}/${nameOf(object)}` });
      uids.set(uidOf(object), uidOf(there as unknown as KubernetesObject));
    }
  };

  const change = async (path: string, metadata: object) => {
    const contentType = 'application/merge-patch+json';
    await client.transport.request({ method: 'PATCH', path, contentType, body: { metadata } });
  };

  return {
    counts,
    async make(objects: readonly KubernetesObject[]): Promise<void> {
      for (const object of objects) await makeOne(object);
    },
    async giveOwners(): Promise<void> {
      for (const { object, path } of owned) {
        const ownerReferences = (object.metadata.ownerReferences ?? []).flatMap(
          (owner): OwnerReference[] => {
            const uid = uids.get(owner.uid);
            return uid === undefined ? [] : [{ ...owner, uid }];
          },
        );
        if (ownerReferences.length === 0) continue;
        await change(`${path}/${nameOf(object)}`, { ownerReferences });
      }
    },
  };
}

function withObject(error: unknown, object: KubernetesObject): OrdinalError {
  const name = `${groupKindOf(object).replace(/^.*\//, '')}/${nameOf(object)}`;
  const message = error instanceof Error ? error.message : String(error);
  return new OrdinalError('ORD_RESTORE', `${name}: ${message}`, { cause: error });
}
