// Waits in a test until an object meets a condition, and explains a timeout.
import type { Condition } from '../../core/api/generated/types.ts';
import { isControlledBy, keyOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { events, statefulSets } from '../../core/api/resources.ts';
import { systemClock } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { Client } from '../../core/client/client.ts';
import { poll } from '../../core/client/poll.ts';
import { explanationText } from './explanation-text.ts';
import { why, type WhyOptions } from './why.ts';

export interface AwaitedObject<T extends KubernetesObject> {
  readonly resource: ResourceDefinition<T>;
  readonly name: string;
  /** Defaults to `default` for namespaced resources. */
  readonly namespace?: string;
  /** Called whenever the object may have changed, with undefined if it does not exist. */
  readonly until: (object: T | undefined) => boolean;
  /** Default: 30 s. */
  readonly timeoutMs?: number;
}

const POLL_MS = 50;
const TIMEOUT_MS = 30_000;
const EVENTS_MAX = 5;

/**
 * Resolves with the object once `until` holds. Throws OrdinalError `ORD_TIMEOUT`, which describes
 * the actual state.
 */
export async function waitForObject<T extends KubernetesObject>(
  client: Client,
  { resource, name, until, timeoutMs = TIMEOUT_MS, ...rest }: AwaitedObject<T>,
  complaints: () => readonly string[] = () => [],
): Promise<T | undefined> {
  const place = resource.namespaced ? { namespace: rest.namespace ?? 'default' } : {};
  const api = client.resource(resource);
  const look = () => api.get({ ...place, name }).catch(ignoring(isNotFound));
  const { last, timedOut } = await poll(look, until, { timeoutMs, intervalMs: POLL_MS });
  if (!timedOut) return last;
  const what = `${resource.kind} ${keyOf({ metadata: { ...place, name } })}`;
  const how = last ? await describe(client, last, resource) : 'it does not exist';
  const message = `${what} has not reached the expected state after ${timeoutMs / 1000} s: ${how}`;
  throw new OrdinalError('ORD_TIMEOUT', [message, ...complaints()].join('\n  '));
}

const EXPLAINED = new Set(['StatefulSet', 'OrdinalSet', 'Pod', 'PersistentVolumeClaim']);

async function describe(
  client: Client,
  object: KubernetesObject,
  { kind }: ResourceDefinition,
): Promise<string> {
  const { name = '', namespace = '' } = object.metadata;
  if (EXPLAINED.has(kind)) {
    const named = { kind, name } as NonNullable<WhyOptions['object']>;
    const explained = await why(client, {
      clock: systemClock,
      namespace,
      object: named,
      isOverdue: true,
    });
    return explanationText(explained, systemClock.now()).trimEnd();
  }
  const { status } = object as { status?: { conditions?: Condition[] } };
  const conditions = (status?.conditions ?? []).map(
    ({ type, status: state, reason, message }) => `${type}=${state} (${reason}: ${message})`,
  );
  const { items } = await client
    .resource(events)
    .list({ fieldSelector: `involvedObject.uid=${object.metadata.uid},type=Warning` });
  const warnings = items.slice(-EVENTS_MAX).map(({ reason, message }) => `${reason}: ${message}`);
  const lines = [...conditions, ...warnings, ...(await describeOwnedSets(client, object))];
  return lines.length > 0 ? lines.join('\n  ') : 'no condition or event explains why';
}

/** Describes the sets that a custom resource owns, because those are usually what it waits for. */
async function describeOwnedSets(client: Client, owner: KubernetesObject): Promise<string[]> {
  const { namespace = '' } = owner.metadata;
  const texts: string[] = [];
  for (const resource of [statefulSets, ordinalSets] as ResourceDefinition[]) {
    const list = await client.resource(resource).list({ namespace }).catch(ignoring(isNotFound));
    const owned = (list?.items ?? []).filter((set) => isControlledBy(set, owner));
    for (const set of owned) texts.push(await describe(client, set, resource));
  }
  return texts;
}
