// The types of objects that come from the API server, which always have a name.
import type { KubernetesList, KubernetesObject } from '../api/meta/object.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import type { Client, ResourceClient } from './client.ts';

/** An object as the API server returns it. One that you write may have `generateName` instead. */
export type Named<T extends KubernetesObject> = T & { metadata: { name: string } };

type Reply = 'get' | 'create' | 'update' | 'updateStatus' | 'patch' | 'apply';

type NamedReplies<T extends KubernetesObject> = {
  [Verb in Reply]: (...args: Parameters<ResourceClient<T>[Verb]>) => Promise<Named<T>>;
} & {
  list(...args: Parameters<ResourceClient<T>['list']>): Promise<KubernetesList<Named<T>>>;
};

/** `Client` itself promises no names, because programs implement it, for example as a fake. */
export interface NamedClient extends Client {
  resource<T extends KubernetesObject>(
    definition: ResourceDefinition<T>,
  ): NamedReplies<T> & ResourceClient<T>;
}
