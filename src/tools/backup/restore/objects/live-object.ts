// Reads the object in the cluster that has the kind and the name of a stored one.
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFound, StatusError } from '../../../../core/api/meta/status-error.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import { KindFinder } from '../../../../core/client/kind-finder.ts';
import { collectionOf } from './create-objects.ts';

/** The function returns undefined if the object is missing, or if its kind is not served. */
export function liveObjectReader(client: Client) {
  const kinds = new KindFinder(client);
  return async (object: KubernetesObject): Promise<KubernetesObject | undefined> => {
    const kind = await kinds.find(object);
    if (!kind) return undefined;
    const path = `${collectionOf(object, kind)}/${encodeURIComponent(nameOf(object))}`;
    const reply = client.transport.request({ method: 'GET', path });
    return (await reply.catch(ignoring(isNotFound))) as unknown as KubernetesObject | undefined;
  };
}

/** The function returns undefined if the user may not find out. */
export function existenceIn(client: Client) {
  const readLive = liveObjectReader(client);
  return async (object: KubernetesObject): Promise<boolean | undefined> => {
    try {
      return !!(await readLive(object));
    } catch (error) {
      // The restore itself reports an object that it cannot read or that is malformed.
      if (!(error instanceof StatusError || error instanceof OrdinalError)) throw error;
      return undefined;
    }
  };
}
