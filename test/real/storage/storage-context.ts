// What the parts of the real cluster's storage controller share.
import type { KubernetesObject } from '../../../src/core/api/meta/object.ts';
import { parseQuantity, quantityToNumber } from '../../../src/core/api/meta/quantity.ts';
import type { ResourceDefinition } from '../../../src/core/api/resource-definition.ts';
import type { Client, ObjectName } from '../../../src/core/client/client.ts';
import type { EventRecorder } from '../../../src/core/client/controller-context.ts';
import type { Disks } from './disks.ts';

export interface StorageContext {
  readonly client: Client;
  readonly disks: Disks;
  readonly recorder: EventRecorder;
  /** Calls back for each object of a resource when it changes, and again until that succeeds. */
  control<T extends KubernetesObject>(
    resource: ResourceDefinition<T>,
    reconcile: (object: T) => Promise<{ requeueAfterMs: number } | void>,
  ): void;
}

export const RETRY = { requeueAfterMs: 1000 };

export function bytesOf(quantity: string | number | undefined): number {
  return quantityToNumber(parseQuantity(quantity ?? 0));
}

export function objectName({ metadata }: KubernetesObject): ObjectName {
  const { namespace, name = '' } = metadata ?? {};
  return namespace ? { namespace, name } : { name };
}

export function mergePatch(body: object) {
  return { type: 'merge', body } as const;
}
