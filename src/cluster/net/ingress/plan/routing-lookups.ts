// The cluster state that the Ingress and Gateway planners read.
import type { ReferenceGrant } from '../../../../core/api/gateway/gateway-resources.ts';
import type { EndpointSlice, Service } from '../../../../core/api/generated/types.ts';
import { keyOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { KeyPair, UnusableSecret } from '../../../../core/api/networking/tls-secret.ts';

export interface NamespacedName {
  readonly namespace: string;
  readonly name: string;
}

export interface RoutingLookups {
  service(name: NamespacedName): Service | undefined;
  slices(service: NamespacedName): readonly EndpointSlice[];
  keyPair(secret: NamespacedName): KeyPair | UnusableSecret;
  namespaceLabels(name: string): Readonly<Record<string, string>> | undefined;
  grants(namespace: string): readonly ReferenceGrant[];
}

/** What is wrong with an object, for its status or an event. */
export interface RoutingProblem {
  readonly reason: string;
  readonly message: string;
}

/** Sorts by age, because the older object wins a conflict. */
export function oldestFirst<T extends KubernetesObject>(objects: readonly T[]): T[] {
  const rank = (object: T) => `${object.metadata.creationTimestamp} ${keyOf(object)}`;
  return objects.toSorted((one, other) => (rank(one) < rank(other) ? -1 : 1));
}
