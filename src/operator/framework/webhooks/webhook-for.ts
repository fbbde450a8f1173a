// Admission as functions: what an operator says of an object before it is stored.
import type { UserInfo } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { Client } from '../../../core/client/client.ts';

export type Operation = 'CREATE' | 'UPDATE' | 'DELETE';

export interface Admission<T> {
  readonly operation: Operation;
  /** As it is stored; absent for a new one. */
  readonly old: T | undefined;
  readonly user: UserInfo;
  readonly dryRun: boolean;
  /** To read with: a write that is admitted may still fail, or be a dry run. */
  readonly client: Client;
  /** kubectl prints it; the write proceeds. */
  readonly warn: (text: string) => void;
}

type Eventually<T> = T | Promise<T>;

export interface WebhookOptions<T extends KubernetesObject> {
  /** The object as it shall be stored. */
  mutate?(object: T, admission: Admission<T>): Eventually<T>;
  /** Why the object is refused, or nothing. Of a deletion it is the object that would go. */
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

/** For `webhooks` of an operator, which serves and registers them. */
export function webhookFor<T extends KubernetesObject>(
  resource: ResourceDefinition<T>,
  options: WebhookOptions<T>,
): Webhook<T> {
  return { resource, ...options };
}
