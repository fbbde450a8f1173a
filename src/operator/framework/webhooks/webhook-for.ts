// Defines admission webhooks as functions that mutate or validate an object.
import type { UserInfo } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { Client } from '../../../core/client/client.ts';

export type Operation = 'CREATE' | 'UPDATE' | 'DELETE';

export interface Admission<T> {
  readonly operation: Operation;
  /** The stored object. Absent on creation. */
  readonly old: T | undefined;
  readonly user: UserInfo;
  readonly dryRun: boolean;
  /** Use it only to read: an admitted write may still fail, or be a dry run. */
  readonly client: Client;
  /** kubectl prints it; the write proceeds. */
  readonly warn: (text: string) => void;
}

type Eventually<T> = T | Promise<T>;

export interface WebhookOptions<T extends KubernetesObject> {
  /** Returns the object to store. */
  mutate?(object: T, admission: Admission<T>): Eventually<T>;
  /**
   * Returns the reasons for refusing the object, if any. For a deletion, it gets the stored object.
   */
  validate?(object: T, admission: Admission<T>): Eventually<string | readonly string[] | void>;
  /** Default: `CREATE` and `UPDATE`. Deletions are only validated. */
  readonly operations?: readonly Operation[];
  /** Only objects with these labels. */
  readonly matchLabels?: Readonly<Record<string, string>>;
  /** What becomes of a write while the operator is down or the function throws; default `Fail`. */
  readonly failurePolicy?: 'Fail' | 'Ignore';
}

export interface Webhook<T extends KubernetesObject = KubernetesObject> extends WebhookOptions<T> {
  readonly resource: ResourceDefinition<T>;
}

/**
 * Defines an admission webhook. List it in the `webhooks` of an operator, which serves and
 * registers it.
 */
export function webhookFor<T extends KubernetesObject>(
  resource: ResourceDefinition<T>,
  options: WebhookOptions<T>,
): Webhook<T> {
  return { resource, ...options };
}
